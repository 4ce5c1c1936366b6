// A migration builds FULLTEXT indexes again. They have the words that the old server's have, or the migration is refused.
import { afterAll, expect, test } from "vitest";
import { STORED } from "../../../../components/engines/mysql/pod/stored.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { found, optionsOf, SEARCH, SEARCHES, TABLES } from "../../mysql/stored.js";
import { Move } from "./move.js";

const bench = new Bench();
afterAll(() => bench.close());

test("the listed defaults are the server's", async () => {
    const server = await Server.old(bench, "mysql");
    for (const [name, value] of Object.entries(STORED)) {
        const query = `SELECT variable_value FROM performance_schema.global_variables
            WHERE variable_name = '${name}'`;
        expect(await server.run(query), name).toBe(value);
    }
    await server.remove();
});

const table = (name: string, setting: string) =>
    `SET innodb_ft_${setting}; CREATE TABLE ${name} (id INT PRIMARY KEY, t TEXT, FULLTEXT (t)); INSERT INTO ${name} VALUES (1, 'about cats');`;

let old: Server;

test("other settings, and stopword tables of the server and of a session, are refused", async () => {
    old = await Server.old(bench, "mysql-8.0", ...optionsOf(SEARCH), "--innodb-strict-mode=OFF");
    await old.run(`CREATE DATABASE shop; USE shop; ${TABLES}; ${table("`статьи-1`", "enable_stopword = OFF")} ${table("`товары-1`", "enable_stopword = ON")}
        CREATE TABLE stop (value VARCHAR(30) PRIMARY KEY); INSERT INTO stop VALUES ('cats'); ${table("own", "user_stopword_table = 'shop/stop'")}
        SET GLOBAL innodb_ft_server_stopword_table = 'shop/stop'`);
    const { output } = await new Move(bench, old).copy();
    for (const reason of [
        "its FULLTEXT indexes depend on innodb_ft_min_token_size, which is 2: set the same in quorum:settings",
        "its innodb_ft_server_stopword_table is set, and the copy would build FULLTEXT indexes without that table",
        "the FULLTEXT indexes of own use a stopword table",
    ])
        expect(output).toContain(reason);
});

test("an index has the old server's entries, and the stopwords of the session that has built it", async () => {
    await old.run(
        "SET GLOBAL innodb_ft_server_stopword_table = NULL, GLOBAL innodb_ft_aux_table = 'shop/own'; DROP TABLE own",
        "shop",
    );
    const move = new Move(bench, old, {}, SEARCH);
    await move.start();
    await move.member.run("SET GLOBAL restrict_fk_on_non_standard_key = OFF");
    await move.follow();
    await old.run(table("later", "enable_stopword = ON"), "shop");
    await move.arrives("TABLE later").toHaveLength(1);
    expect((await move.cutOver()).output).toContain(
        "the FULLTEXT indexes of later have other stopwords in the new cluster",
    );
    await old.run("ALTER TABLE later DROP INDEX t", "shop");
    expect(succeeded(await move.cutOver())).not.toContain("stopwords");
    const searches = `${SEARCHES}, ${found("`статьи-1`", "about")}, ${found("`товары-1`", "about")}`;
    for (const server of [old, move.member])
        expect(await server.run(searches, "shop")).toBe("1\t1\t1\t1\t0");
    expect(await old.run("SELECT @@global.innodb_ft_aux_table IS NULL")).toBe("1");
});
