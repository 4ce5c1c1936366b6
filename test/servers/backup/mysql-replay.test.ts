// What a restore of MySQL makes of its log, after a base backup without the applier's account, as earlier releases have taken it. The
// tests add to one archive, and each restores what it has added.
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { isAmbiguous, readingsOf } from "../../../components/engines/mysql/pod/backup/ambiguous.js";
import { eventsOf, statementOf } from "../../../components/engines/mysql/pod/backup/binlog.js";
import { Session } from "../../../components/engines/mysql/pod/backup/migration/session.js";
import { type Manifest, piecesIn } from "../../../components/pod/backup/catalogue.js";
import { Archived, startStore } from "../../harness/servers/archives.js";
import { Bench } from "../../harness/servers/pods.js";
import { instant } from "../../harness/servers/waiting.js";
import {
    DELETIONS,
    LENIENT,
    optionsOf,
    ORDERS,
    SEARCH,
    SEARCHES,
    TABLES,
} from "../mysql/stored.js";
import { ATTACKS, LONG_ATTACK, ORDINARY } from "./mysql-statements.js";

const SETTINGS = { ...SEARCH, default_time_zone: "+02:00", partial_revokes: "ON" };

const bench = new Bench();
let archived: Archived;
/** When each row of `numbered` was acknowledged. They were written during the base backup. */
const acknowledged: number[] = [];

const loginOf = (user: string) => ({
    socketPath: `${archived.member.sockets}/mysql.sock`,
    user,
    password: archived.cluster.password(user),
});
const connect = (user: string) =>
    createConnection({ ...loginOf(user), database: "app", multipleStatements: true });

async function runAs(user: string, statements: string): Promise<void> {
    const connection = await connect(user);
    await connection.query(statements).finally(() => connection.end());
}

beforeAll(async () => {
    const setup = { settings: SETTINGS, options: optionsOf({ ...SETTINGS, ...LENIENT }) };
    archived = await Archived.start(bench, await startStore(bench), mysql, undefined, setup);
    await runAs(
        "root",
        `SET GLOBAL binlog_transaction_compression = ON, GLOBAL log_bin_trust_function_creators = ON;
        CREATE DATABASE other_team; CREATE TABLE other_team.secrets (id INT PRIMARY KEY); INSERT INTO other_team.secrets VALUES (4711);
        CREATE VIEW other_team.report AS SELECT 1; CREATE TABLE \`é\` (id INT PRIMARY KEY);
        CREATE TABLE computed (id INT PRIMARY KEY, at TIMESTAMP, KEY day ((DATE(at))))`,
    );
    const base = { isTaken: false };
    const write = async () => {
        while (!base.isTaken) {
            await runAs(
                "root",
                `DO SLEEP(0.05); INSERT INTO numbered VALUES (${acknowledged.length})`,
            );
            acknowledged.push(Date.now());
        }
    };
    await Promise.all([write(), archived.takeBase().finally(() => (base.isTaken = true))]);
    await archived.catchUp();
});
afterAll(() => bench.close());

test("the time that a refusal offers has every acknowledged write", async () => {
    const paths = archived.objects();
    const { time } = JSON.parse(archived.read(paths[1]!).toString()) as Manifest;
    const passing = piecesIn(paths.map((path) => ({ path }))).find(({ until }) => until >= time)!;
    await archived.with({ [passing.path]: undefined }, async () => {
        const [, offered] = /to a time in (\S+Z)/.exec((await archived.restore()).output)!;
        const wanted = acknowledged.filter((each) => each < Date.parse(offered!)).length;
        const query = `SELECT COUNT(*) FROM numbered WHERE id < ${wanted}`;
        const { output, answer } = await archived.restore({ time: offered! }, query);
        expect(wanted).toBeGreaterThan(0);
        expect(answer, output).toBe(`${wanted}`);
    });
});

test("ordinary statements with backslashes and other alphabets are restored, and indexes have the original's entries", async () => {
    await runAs(
        "root",
        `INSERT INTO computed (id, at) VALUES (1, '2030-01-02 01:00'); ${TABLES};
        CREATE USER reader; GRANT SELECT ON *.* TO reader; REVOKE SELECT ON mysql.* FROM reader; ${ORDINARY}`,
    );
    await archived.catchUp();
    // The log has the time zone for the index on DATE(at).
    const byDay = "SELECT COUNT(*) FROM computed FORCE INDEX (day) WHERE DATE(at) = '2030-01-02'";
    const query = `${SEARCHES}; ${byDay}; SELECT table_schema, table_name, table_comment FROM information_schema.tables
            WHERE table_schema IN ('app', 'archive') OR table_name = 'noté' ORDER BY 1, 2;
        SELECT * FROM archive.vué, archive.名前, archive.parts; SELECT user FROM mysql.user ORDER BY 1; SELECT @@gtid_executed`;
    const original = (await archived.member.run(query, "app")).replaceAll("\n", ",");
    expect(original).toMatch(/^1\t1\t1,1,/);
    const settings = { ...SETTINGS, innodb_ft_enable_stopword: "0" };
    const { output, answer } = await archived.restore({ settings }, `${query}; EXPLAIN ${byDay}`);
    expect(answer?.slice(0, original.length), output).toBe(original);
    expect(answer).toContain("lookup on computed using day");
});

test("a cluster with other settings for its indexes is refused", async () => {
    const settings = { ...SETTINGS, ngram_token_size: "2", innodb_ft_max_token_size: "20" };
    expect((await archived.restore({ settings })).output).toContain(
        "does not fit; it needs quorum:settings.innodb_ft_max_token_size 84; it needs quorum:settings.ngram_token_size 1.",
    );
});

test("an ambiguous statement is refused", async () => {
    await runAs("app", LONG_ATTACK);
    await archived.catchUp();
    expect((await archived.restore()).output).toMatch(
        /REFUSED: transaction .* another meaning .* quorum:origin.time 20\S+, .* quorum:origin.trustOwners true/,
    );
});

test("trustOwners replays it. REPLACE is replayed, and a DELETE of a parent and its child unless a row could stay", async () => {
    const replacing = Array.from(
        { length: 500 },
        (_, at) => `REPLACE INTO uniques VALUES (${at}, ${at % 20})`,
    );
    await runAs(
        "root",
        `CREATE TABLE uniques (id INT PRIMARY KEY, u INT UNIQUE); ${replacing.join(";")}; CREATE TABLE later (n INT); ALTER /* a comment */ TABLE later MODIFY n INT AUTO_INCREMENT PRIMARY KEY; ALTER TABLE later AUTO_INCREMENT = 9;
        ${ORDERS}; ${DELETIONS}; INSERT INTO numbered VALUES (-7)`,
    );
    const time = await instant();
    await runAs(
        "root",
        `CREATE TABLE keyless (id INT, o INT, FOREIGN KEY (o) REFERENCES orders (id) ON DELETE SET NULL); INSERT INTO keyless VALUES (1, 3);
        DELETE o, k FROM orders o STRAIGHT_JOIN keyless k ON k.o = o.id WHERE o.id = 3; ALTER TABLE keyless ADD PRIMARY KEY (id)`,
    );
    await archived.catchUp();
    await archived.receiver!.kill();
    const { output, answer } = await archived.restore(
        { time, trustOwners: true },
        "TABLE late; SELECT id FROM items; TABLE orders; SELECT MIN(id) FROM numbered",
    );
    expect(answer, output).toBe("4711,4,3,-7");
    expect(output.match(/NOTE: an ALTER TABLE at \S+ may have numbered rows/g)).toHaveLength(1);
    expect((await archived.restore({ trustOwners: true })).output).toMatch(
        /FAILED: the log cannot be replayed: .*without a primary key/,
    );
});

// These ask the check of a restore about the member's own log.
describe("the last statement is ambiguous in the log of", () => {
    test.each(Object.entries(ATTACKS))("%s", async (_, statements) => {
        const status = await archived.member.run("FLUSH BINARY LOGS; SHOW BINARY LOG STATUS");
        await runAs("app", statements);
        const logged = eventsOf(`${archived.member.disk}/data/${status.split("\t")[0]!}`);
        const last = logged.map(statementOf).filter(Boolean).toArray().at(-1)!;
        const session = await Session.open({ ...loginOf("root"), database: "mysql" }, "mysql");
        onTestFinished(() => session.close());
        expect(await isAmbiguous(session, readingsOf(last)), last).toBe(true);
    });
});
