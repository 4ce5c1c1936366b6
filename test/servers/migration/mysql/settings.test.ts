// MySQL's private servers store and index what the original has, and accept what the original has accepted.
import { afterAll, expect, test } from "vitest";
import { mysql } from "../../../../components/engines/mysql/mysql.js";
import { STORED } from "../../../../components/engines/mysql/pod/stored.js";
import { eventually } from "../../../harness/pods/kubernetes.js";
import { accountsOf, Archived, startStore } from "../../../harness/servers/archives.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { IS_LONG } from "../../../harness/depth.js";
import { Move } from "./move.js";

const bench = new Bench();
afterAll(() => bench.close());

const SEARCH = {
    innodb_ft_min_token_size: "2",
    ngram_token_size: "1",
    innodb_ft_enable_stopword: "OFF",
};
const LENIENT = { innodb_strict_mode: "OFF", restrict_fk_on_non_standard_key: "OFF" };
const optionsOf = (settings: Record<string, string>) =>
    Object.entries(settings).map(([name, value]) => `--${name}=${value}`);

const specOf = (settings: object) => ({
    settings,
    allowChanges: Object.keys(settings).map((name) => `setting:${name}`),
});

const TABLES = `CREATE TABLE words (id INT PRIMARY KEY, t TEXT, FULLTEXT (t)); INSERT INTO words VALUES (1, 'about a tv');
    CREATE TABLE grams (id INT PRIMARY KEY, t TEXT, FULLTEXT (t) WITH PARSER ngram); INSERT INTO grams VALUES (1, '数据库');
    CREATE TABLE wide (id INT PRIMARY KEY, ${Array.from({ length: 220 }, (_, at) => `c${at} TEXT`).join()});
    CREATE TABLE parent (id INT PRIMARY KEY, code INT, KEY (code));
    CREATE TABLE child (id INT PRIMARY KEY, code INT, FOREIGN KEY (code) REFERENCES parent (code))`;
const found = (table: string, word: string) =>
    `(SELECT COUNT(*) FROM ${table} WHERE MATCH (t) AGAINST ('${word}' IN BOOLEAN MODE))`;
const SEARCHES = `SELECT ${found("words", "tv")}, ${found("words", "about")}, ${found("grams", "数据")}`;

test.runIf(IS_LONG)(
    "a restored cluster has the original's index entries, and one with other settings is refused",
    async ({ onTestFinished }) => {
        const store = await startStore(bench);
        onTestFinished(() => void store.stop());
        const settings = {
            ...SEARCH,
            default_time_zone: "+02:00",
            partial_revokes: "ON",
        };
        const options = [
            "--plugin-load-add=mysql_clone.so",
            ...optionsOf({ ...settings, ...LENIENT }),
        ];
        const clusterOf = (name: string, settings: object) =>
            new LocalCluster(bench, mysql, { name, namespace: name, ...specOf(settings) });
        const archived = new Archived(clusterOf("original", settings), store);
        const member = await Server.empty(
            archived.cluster,
            accountsOf(archived.cluster),
            ...options,
        );
        archived.member = member;
        await member.run(
            `CREATE TABLE numbered (id INT PRIMARY KEY);
        CREATE TABLE computed (id INT PRIMARY KEY, at TIMESTAMP, KEY day ((DATE(at))))`,
            "app",
        );
        await archived.startReceiver();
        await archived.takeBase();
        await member.run(
            `INSERT INTO computed (id, at) VALUES (1, '2030-01-02 01:00'); ${TABLES};
        CREATE USER reader; GRANT SELECT ON *.* TO reader; REVOKE SELECT ON mysql.* FROM reader`,
            "app",
        );
        await archived.write(1);
        const query = `${SEARCHES}; SELECT COUNT(*) FROM computed FORCE INDEX (day) WHERE DATE(at) = '2030-01-02'`;
        const answer = "1\t1\t1\n1";
        expect(await member.run(query, "app")).toBe(answer);
        await Promise.all([archived.receiver!.kill(), member.container.kill()]);

        const origin = {
            from: "archive",
            store: archived.backup.store,
            archive: "original",
        } as const;
        const restored = clusterOf("restored", { ...settings, innodb_ft_enable_stopword: "0" });
        succeeded(await restored.runPod("origin", { origin }));
        const server = await Server.member(restored, ...options);
        expect(await server.run(query, "app")).toBe(answer);
        // The log has the time zone for the index on DATE(at).
        expect(await server.run(`EXPLAIN ${query.split(";")[1]!}`, "app")).toMatch(
            /lookup on computed using day/,
        );
        await server.container.kill();
        const other = clusterOf("other", {
            ...settings,
            ngram_token_size: "2",
            innodb_ft_max_token_size: "20",
        });
        expect((await other.runPod("origin", { origin })).output).toContain(
            "does not fit; it needs quorum:settings.innodb_ft_max_token_size 84; it needs quorum:settings.ngram_token_size 1.",
        );
    },
);

test.runIf(IS_LONG)("the listed defaults are the server's", async () => {
    const server = await Server.old(bench, "mysql");
    for (const [name, value] of Object.entries(STORED)) {
        const query = `SELECT variable_value FROM performance_schema.global_variables
            WHERE variable_name = '${name}'`;
        expect(await server.run(query), name).toBe(value);
    }
    await server.container.kill();
});

test.runIf(IS_LONG)(
    "a migration's copy has the old server's index entries, or is refused",
    async () => {
        const old = await Server.old(
            bench,
            "mysql-8.0",
            ...optionsOf(SEARCH),
            "--innodb-strict-mode=OFF",
        );
        await old.run(`CREATE DATABASE shop; USE shop; ${TABLES}`);
        expect((await new Move(bench, old).copy()).output).toContain(
            "its FULLTEXT indexes depend on innodb_ft_min_token_size, which is 2: set the same in quorum:settings",
        );
        const move = new Move(bench, old, {}, specOf(SEARCH));
        succeeded(await move.copy());
        const member = await Server.member(move.cluster, ...optionsOf(SEARCH));
        expect(await member.run(SEARCHES, "shop")).toBe("1\t1\t1");
        await member.container.kill();
        await old.run(
            "CREATE TABLE stop (value VARCHAR(30) PRIMARY KEY); SET GLOBAL innodb_ft_server_stopword_table = 'shop/stop'",
            "shop",
        );
        expect((await new Move(bench, old, {}, specOf(SEARCH)).copy()).output).toContain(
            "its innodb_ft_server_stopword_table is set, and the copy would build FULLTEXT indexes without that table",
        );
        await old.container.kill();
    },
);

test("an index keeps the stopwords of the session that has built it, or the migration is refused", async () => {
    const old = await Server.old(bench, "mysql");
    const table = (name: string, setting: string) =>
        `SET innodb_ft_${setting}; CREATE TABLE ${name} (id INT PRIMARY KEY, t TEXT, FULLTEXT (t)); INSERT INTO ${name} VALUES (1, 'about cats');`;
    await old.run(`CREATE DATABASE shop; USE shop; ${table("`статьи-1`", "enable_stopword = OFF")} ${table("`товары-1`", "enable_stopword = ON")}
        CREATE TABLE stop (value VARCHAR(30) PRIMARY KEY); INSERT INTO stop VALUES ('cats'); ${table("own", "user_stopword_table = 'shop/stop'")}`);
    const move = new Move(bench, old);
    expect((await move.copy()).output).toContain(
        "the FULLTEXT indexes of own use a stopword table",
    );
    await old.run("SET GLOBAL innodb_ft_aux_table = 'shop/own'; DROP TABLE own", "shop");
    await move.start();
    await move.follow();
    await old.run(table("later", "enable_stopword = OFF"), "shop");
    await eventually(
        "the table",
        30,
        async () => (await move.ask("new", "TABLE later")).length === 1,
    );
    expect((await move.cutOver()).output).toContain(
        "the FULLTEXT indexes of later have other stopwords in the new cluster",
    );
    await old.run("ALTER TABLE later DROP INDEX t", "shop");
    expect(succeeded(await move.cutOver())).not.toContain("stopwords");
    const searches = `SELECT ${found("`статьи-1`", "about")}, ${found("`товары-1`", "about")}`;
    expect([await old.run(searches, "shop"), await move.member.run(searches, "shop")]).toEqual([
        "1\t0",
        "1\t0",
    ]);
    expect(await old.run("SELECT @@global.innodb_ft_aux_table IS NULL")).toBe("1");
    await Promise.all([move.stop(), old.container.kill()]);
});

test.runIf(IS_LONG)(
    "a quotient that the new release computes differently after its table was compared refuses the cutover, or the result names the table",
    async () => {
        const old = await Server.old(bench, "mysql-8.0");
        // The table is too large to be read again by chance.
        await old.run(`CREATE DATABASE shop; USE shop; CREATE TABLE large (id INT PRIMARY KEY, a INT, q DOUBLE AS (a / 7) STORED);
        CREATE TABLE n (i INT PRIMARY KEY); INSERT INTO n WITH RECURSIVE r (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r WHERE i < 899) TABLE r;
        INSERT INTO large (id) SELECT 2 + a.i * 900 + b.i FROM n a, n b; CREATE TABLE zz (id INT PRIMARY KEY)`);
        const move = new Move(bench, old);
        await move.start();
        await move.follow();
        const writer = await move.connect("old");
        await writer.query("BEGIN; INSERT INTO zz VALUES (1)");
        const cutover = move.cutOver();
        const waiting =
            "SELECT 1 FROM performance_schema.metadata_locks WHERE object_name = 'zz' AND lock_status = 'PENDING'";
        while ((await move.ask("old", waiting)).length === 0);
        await writer.query(
            "SET div_precision_increment = 20; INSERT INTO large (id, a) VALUES (1, 1); COMMIT",
        );
        expect((await cutover).output).toMatch(
            /REFUSED.*large|the last writes to large were NOT compared/,
        );
        await Promise.all([move.stop(), old.container.kill()]);
    },
);
