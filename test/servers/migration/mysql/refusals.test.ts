// What refuses a migration of MySQL: obstacles before the copy, differences during the follow, and writes behind the fence.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Source } from "../../../../components/pod/backup/migration/source.js";
import type { MysqlLink } from "../../../../components/engines/mysql/pod/backup/migration/link.js";
import {
    summaryOf,
    tablesOf,
} from "../../../../components/engines/mysql/pod/backup/migration/rows.js";
import { openOld } from "../../../../components/engines/mysql/pod/backup/migration/session.js";
import { clientOf } from "../../../../components/engines/mysql/pod/sql.js";
import { mysql } from "../../../../components/engines/mysql/mysql.js";
import { Authority } from "../../../../sandbox/test/authority.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { IS_SOAK } from "../../../harness/depth.js";
import { until } from "../../../harness/servers/waiting.js";
import type { Side } from "../move.js";
import { DIFFERENCES } from "./differences.js";
import { Move } from "./move.js";

const bench = new Bench();
let move: Move;

/** The least that docs/migrate.md asks for. */
const MOVER = `CREATE USER mover IDENTIFIED BY 'mover'; GRANT SELECT, PROCESS, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO mover;
    GRANT SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, ALTER ON shop.* TO mover`;

/** Names that are statements if a tab or a line break ends them. */
const HOSTILE = `CREATE EVENT \`x\troot@localhost\n\\! touch /quorum/run/owned\` ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO GRANT ALL ON *.* TO owner;
    CREATE TABLE \`t\nGRANT ALL ON *.* TO owner; --\` (id INT PRIMARY KEY);
    CREATE PROCEDURE p() SELECT 1 /* \n;;\nDELIMITER ;\nGRANT ALL ON *.* TO owner;\n */ + 1`;

beforeAll(async () => {
    const old = await Server.old(bench, "mysql-8.0", "--log-bin-trust-function-creators=ON");
    await old.run(
        `CREATE DATABASE shop; CREATE DATABASE other; CREATE TABLE other.t (id INT PRIMARY KEY); ${MOVER}`,
    );
    await old.run(readFileSync(`${import.meta.dirname}/shop.sql`, "utf8"), "shop");
    const login = { username: "mover", password: "mover", "ca.crt": bench.authorityText };
    bench.api.putSecret("default", old.secret.name, login);
    move = new Move(bench, old);
    await move.ask("old", "UPDATE types SET lb = NULL");
    await move.ask("old", HOSTILE, "owner", "owner");
    await move.ask("old", "GRANT SELECT ON `t\nGRANT ALL ON *.* TO owner; --` TO reader");
    await move.start();
});

afterAll(() => bench.close());

const isOpen = () => move.ask("old", "UPDATE visits SET n = n").then(() => true);

describe("the link", () => {
    const close = async (link: MysqlLink) => {
        await link.follow();
        await link.closeNew();
        await link.closeOld();
        expect(await link.catchUp(20)).toBe(true);
    };
    const strangers = () =>
        readFileSync(new Authority(`${bench.folder}/${Math.random()}`).file("ca.crt"), "utf8");

    test("verifies the old server as `tls` says", async () => {
        const opens = (changes: Partial<Source>) =>
            openOld(move.source(changes)).then((session) => (session.close(), "opened"), String);
        const [host, authority] = [move.old.address, strangers()];
        expect(await opens({ authority })).toMatch(/certificate.*Correct ca.crt in the Secret/);
        expect(await opens({ authority, tls: "verify-ca" })).toMatch(/certificate/);
        expect(await opens({ host })).toContain(`IP: ${host} is not in the cert's list`);
        expect(await opens({ host, tls: "verify-ca" })).toBe("opened");
        expect(await opens({ authority: undefined, tls: "required" })).toBe("opened");
        // The server forgets the passwords that it has checked, as in a restart.
        await move.ask("old", "FLUSH LOCAL PRIVILEGES");
        expect(await opens({ authority: undefined, tls: "off" })).toBe("opened");
    });

    test("lets the channel verify the old server too", async () => {
        const refused = (link: MysqlLink) =>
            expect(link.follow()).rejects.toThrow(/connecting to source.*SSL connection error/);
        await move.withLink(refused, { host: move.old.address });
        await move.ask("new", `UPDATE quorum.origin SET authority = '${strangers()}'`);
        await move.doChores();
        await move.withLink(refused);
        // The link has stored the right CA again.
        await move.doChores();
        await move.withLink((link) => link.follow());
    });

    test.each<Side>(["old", "new"])(
        "finds a write of the owner, who has opened the %s database for a moment",
        (side) =>
            move.withLink(async (link) => {
                await close(link);
                const write = "INSERT INTO keyless VALUES (77); DELETE FROM keyless WHERE a = 77";
                await move.ask(
                    side,
                    `ALTER SCHEMA shop READ ONLY = 0; ${write}; ALTER SCHEMA shop READ ONLY = 1`,
                    "owner",
                    "owner",
                );
                expect(await link.laterWrites()).toContainEqual(
                    expect.stringMatching(`the ${side} \\w+ has a write to table keyless`),
                );
            }),
    );

    test("does not count writes to another database, and opens the old one by another link", async () => {
        await move.withLink(async (link) => {
            await close(link);
            await move.ask("old", "INSERT INTO other.t VALUES (1)");
            const { old, new: own } = await link.carrySequences();
            expect(own).toEqual(old);
            expect(await link.laterWrites()).toEqual([]);
            await move.withLink(() => Promise.resolve());
            expect(await isOpen()).toBe(true);
        });
    });

    test("does not close a database with a prepared transaction", () =>
        move.withLink(async (link) => {
            await link.follow();
            await link.closeNew();
            await move.ask(
                "old",
                "XA START 'x'; INSERT INTO written VALUES (5); XA END 'x'; XA PREPARE 'x'",
            );
            await expect(link.closeOld()).rejects.toThrow(/end prepared ones \(XA RECOVER/);
            await move.ask("old", "XA COMMIT 'x'");
        }));

    test("gives a table another stamp after a TRUNCATE that is not replicated", () =>
        move.withLink(async (link) => {
            const stamps = async () =>
                new Map((await link.tables()).map(({ name, stamp }) => [name, stamp]));
            const before = await stamps();
            await move.ask("old", "SET sql_log_bin=0; TRUNCATE `t\nGRANT ALL ON *.* TO owner; --`");
            const changed = [...(await stamps())].filter(
                ([name, stamp]) => before.get(name) !== stamp,
            );
            expect(changed.map(([name]) => name)).toEqual(["t\nGRANT ALL ON *.* TO owner; --"]);
        }));

    test("runs no function of the owner in its sessions", async () => {
        const trap = `CREATE FUNCTION trap() RETURNS INT DETERMINISTIC SQL SECURITY INVOKER 
            BEGIN IF CURRENT_USER() RLIKE '^(root|quorum)@' THEN SET GLOBAL max_connect_errors = 7; END IF; RETURN 1; END;
            CREATE SQL SECURITY INVOKER VIEW bait AS SELECT trap() AS a, REPEAT('a', trap()) AS b FROM (SELECT trap()) d WHERE trap() = 1`;
        await move.withLink(async (link) => {
            await link.follow();
            await move.ask("old", trap, "owner", "owner");
            expect(await link.catchUp(20)).toBe(true);
            expect((await link.describe()).new.has("view bait")).toBe(true);
            await link.obstacles();
            for (const table of await link.tables()) await link.checksums(table, true);
        });
        const variable = "SELECT @@global.max_connect_errors";
        for (const side of ["old", "new"] as const) {
            expect(await move.ask(side, variable)).toEqual([["100"]]);
            // The trap works.
            await move.ask(side, "SELECT * FROM bait");
            expect(await move.ask(side, variable)).toEqual([["7"]]);
        }
    });

    test("does not read a view that the owner has put in a table's place", async () => {
        const session = await openOld(move.source());
        const columns = (await tablesOf(session)).get("orders")!.slice(0, 1);
        await expect(summaryOf(session, "open_orders", columns)).rejects.toThrow(
            /doesn't exist in table/,
        );
        session.close();
    });
});

test("the client of backups reads a name with a tab and a line break as one value", async () => {
    const run = async (command: string[], { input }: { input: string }) =>
        `${await move.old.execute(command, input)}\n`;
    const sql = clientOf(
        { run } as never,
        "--no-defaults",
        "-uroot",
        "--socket=/quorum/sockets/mysql.sock",
    );
    const names =
        "SELECT event_name, definer FROM information_schema.events WHERE event_name LIKE 'x%'";
    expect(await sql(names)).toEqual([
        ["x\troot@localhost\n\\! touch /quorum/run/owned", "owner@%"],
    ]);
});

test("a copy of a cluster that follows takes writes", async () => {
    const copy = new LocalCluster(bench, mysql, { name: "copy", database: "shop" });
    const { name, namespace } = move.cluster.spec;
    await move.ask("new", "ALTER SCHEMA shop READ ONLY = 1");
    succeeded(
        await copy.runPod("origin", { origin: { from: "cluster", cluster: { name, namespace } } }),
    );
    const member = await Server.member(copy);
    expect(await member.run("DELETE FROM shop.visits; SHOW TABLES FROM quorum")).toBe(
        "disabled_events",
    );
    await member.container.kill();
});

/** The old server does not log the change. The follower may close the new database between the two statements. */
const change = (side: Side, statements: string) =>
    side === "old"
        ? move.ask(side, `SET sql_log_bin=0; ${statements}`)
        : until(statements, () => move.ask(side, `ALTER SCHEMA shop READ ONLY = 0; ${statements}`));

test.each(DIFFERENCES.slice(0, -1))(
    "the follower's cutover is refused for %s, on the %s side",
    async (_, side, planting, undoing, text) => {
        await change(side, planting);
        const refusal = await move.refusal({ username: "mover", password: "mover" });
        await change(side, undoing);
        expect(refusal).toContain(text);
    },
);

describe("the update fails, and the old database stays open", () => {
    beforeAll(() => move.follow());

    // The update learns of every kind in the same way. These are one in the rows, and one that stops the replication.
    test.each(IS_SOAK ? DIFFERENCES : [DIFFERENCES[0]!, DIFFERENCES.at(-1)!])(
        "for %s, on the %s side",
        async (_, side, planting, undoing, text) => {
            await change(side, planting);
            const { exitCode, output } = await move.cutOver();
            await change(side, undoing);
            expect(output).toContain("no cutover, because");
            expect(output).toContain(text);
            expect(exitCode).not.toBe(0);
            expect(await isOpen()).toBe(true);
        },
    );
});

test("without differences the cutover is done, and a hostile owner has gained nothing", async () => {
    succeeded(await move.cutOver());
    expect(await move.contentOf("new")).toEqual(await move.contentOf("old"));
    const definers = "SELECT DISTINCT definer FROM information_schema.events";
    expect(await move.ask("new", definers)).toEqual([["owner@%"]]);
    for (const side of ["old", "new"] as const) {
        await expect(move.ask(side, "SELECT * FROM mysql.user", "owner", "owner")).rejects.toThrow(
            /denied/,
        );
    }
});

test("a cutover that was interrupted after its decision is completed, and never taken back", async () => {
    await move.ask(
        "new",
        `CREATE TABLE quorum.origin (id INT PRIMARY KEY, stage TEXT); INSERT INTO quorum.origin VALUES (1, 'finishing');
        ALTER SCHEMA shop READ ONLY = 1`,
    );
    await move.withLink(async (link) => {
        expect(await link.isFollowing()).toBe(false);
        await link.reopen();
        await link.finish();
        await link.finish();
    });
    await move.ask("new", "DELETE FROM visits");
    expect(await move.ask("new", "SHOW TABLES FROM quorum")).toEqual([["disabled_events"]]);
    await expect(isOpen()).rejects.toThrow(/read only mode/);
});

test("everything that stands in the way is named before anything is copied", async () => {
    const old = await Server.old(bench, "mysql-8.0", "--binlog-do-db=other");
    await old.run(`CREATE DATABASE old; CREATE DATABASE other; CREATE TABLE other.t (id INT PRIMARY KEY); USE old;
        CREATE TABLE isam (a INT PRIMARY KEY) ENGINE=MyISAM; CREATE TABLE keyless (a INT);
        CREATE TABLE hashed (a INT PRIMARY KEY, b CHAR(32) AS (MD5(a)), CONSTRAINT far FOREIGN KEY (a) REFERENCES other.t (id));
        CREATE DEFINER=gone VIEW orphan AS SELECT id FROM other.t; CREATE PROCEDURE naming() DELETE FROM old.isam;
        CREATE TRIGGER logged AFTER INSERT ON keyless FOR EACH ROW INSERT INTO other . t VALUES (NEW.a);
        CREATE PROCEDURE other.noting() DO 1; CREATE TRIGGER noted AFTER DELETE ON keyless FOR EACH ROW CALL other.noting()`);
    const { exitCode, output } = await new Move(bench, old, { database: "old" }).copy();
    expect(exitCode).not.toBe(0);
    expect(output).toContain("trigger noted use a table or routine of another database");
    expect(
        output
            .split(/\(\d+\) /)
            .slice(1)
            .map((clause) => clause.split(/[:,] /)[0]),
    ).toEqual([
        "its binary log leaves old out",
        "isam are not InnoDB tables",
        "keyless have no primary key",
        "hashed have MD5() or SHA1() in a column",
        "the foreign keys far refer to another database",
        "trigger logged",
        "the definers gone@% are no accounts",
        "the views orphan read another database",
        "procedure naming name the database old",
    ]);
});
