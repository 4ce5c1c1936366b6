// Asynchronous MySQL from 8.4 to the default version, and the handovers of its primary. A client writes all the time.
// The tests prove nothing about large databases, whose replicas may lag.
import { expect } from "vitest";
import { PREVIOUS_MYSQL } from "../../../sandbox/images/mysql.js";
import { eventually, signalPod } from "../../harness/pods/kubernetes.js";
import { missingRows } from "../../harness/pods/missing-rows.js";
import { mysqlClient, openConnection, primaryOfRecord } from "../../harness/pods/mysql-client.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { mysqlAsync } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";
import { Workload, countingHere, differenceOf, sleep } from "../../harness/pods/workload.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";

/** The promise of docs/engines/mysql.md, in milliseconds. */
const LONGEST_GAP = 3000;

const test = testUnless(NO_MICROMAMBA);
const { engine, image, container, config } = mysqlAsync;
const REMOVED = { mysql_native_password: "ON", innodb_log_files_in_group: "2" };
const NEXT = { image, version: config["version"] };
const trial = openTrial({
    cluster: "my-series",
    images: [engine, PREVIOUS_MYSQL.image],
    container,
    config: {
        ...{ ...config, engine, ...PREVIOUS_MYSQL, settings: REMOVED },
        allowChanges: Object.keys(REMOVED).map((name) => `setting:${name}`),
    },
});
const { name, namespace } = trial;
const [A, B] = [trial.member("a"), trial.member("b")];
const sql = async (member: string, statements: string) =>
    (await trial.admin(member, "--batch", "--skip-column-names", "--execute", statements)).trim();

const leads = (member: string) =>
    eventually(`${member} to lead`, 120, async () => (await primaryOfRecord(namespace)) === member);

/** The agent takes the replica with the least lag, and the next one if an attempt fails. */
const aReplicaLeads = () =>
    eventually("a replica to lead", 120, async () => {
        const primary = await primaryOfRecord(namespace);
        if (primary !== A) console.log(`${primary} leads`);
        return primary === B || primary === trial.member("c");
    });

let acknowledged: readonly number[] = [];
/** Resolves to the longest time without writes, until the preferred member leads again. Every member must have every acknowledged write. */
async function gapOf(work: () => Promise<unknown>): Promise<number> {
    const password = await namespace.secret(`${name}-credentials`, "app-password");
    const client = countingHere(mysqlClient(password));
    const host = await namespace.serviceIp(name);
    await client.prepare(host);
    const { ids, failed, longestGap } = await Workload.during(
        client.engine,
        { write: host, read: host },
        async () => {
            await work();
            await namespace.ready(3);
            await leads(A);
            await sleep(3000);
        },
    );
    console.log(`${ids.length} writes, ${failed} failed, longest gap ${Math.round(longestGap)} ms`);
    acknowledged = [...acknowledged, ...ids];
    for (const [member, pod] of await namespace.members()) {
        const read = async () => differenceOf(await client.ids(pod.status.podIP!), acknowledged);
        expect(await missingRows(member, 30, read)).toEqual({ lost: [], doubled: [] });
    }
    return longestGap;
}

const OLD_CODE = String.raw`USE app;
CREATE USER legacy IDENTIFIED WITH mysql_native_password BY 'secret';
CREATE TABLE old (id INT PRIMARY KEY, a CHAR(40), b CHAR(40) AS (CONCAT('it''s \\', MD5(a))), c CHAR(40) DEFAULT (SHA1(a)),
    CONSTRAINT digest CHECK (MD5(a) <> ''), INDEX hashed ((SHA(a))));
CREATE VIEW hashes AS SELECT MD5(a) FROM old;
CREATE TRIGGER hashing BEFORE INSERT ON old FOR EACH ROW SET NEW.a = md5 (NEW.a);
CREATE FUNCTION hashed(a TEXT) RETURNS TEXT RETURN SHA1(a);
CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO DO MD5('a');
CREATE VIEW quoted AS SELECT 'it''s MD5(a)' AS a;
CREATE FUNCTION twice(a INT) RETURNS INT RETURN 2 * a;
CREATE TABLE fine (id INT PRIMARY KEY, a CHAR(80) AS (CONCAT('it''s MD5(', SHA2(id, 256))));
CREATE PROCEDURE keeps() INSERT INTO fine (id) SELECT twice(LENGTH('it''s MD5(a)'))`;

test("one refusal names everything that the next series has removed", async () => {
    await trial.up();
    await sql(A, OLD_CODE);
    await sql(B, "SET PERSIST temptable_use_mmap = OFF");
    const before = await trial.everything();
    const { exitCode, output } = await trial.attempt(NEXT);
    expect(exitCode).not.toBe(0);
    const [refusal] = /REFUSED: .*No member was touched/.exec(output) ?? [output];
    console.log(refusal);
    for (const words of [
        ...Object.entries(REMOVED).map((pair) => `unknown variable '${pair.join("=")}'`),
        `SET PERSIST has set on ${B}: temptable_use_mmap. Run RESET PERSIST`,
        "accounts: 'legacy'@'%' (mysql_native_password). Run ALTER USER",
        "calls: MD5() in check app.digest, MD5() in column app.old.b, MD5() in event app.nightly, MD5() in trigger app.hashing, " +
            "MD5() in view app.hashes, SHA() in default of app.old.c, SHA() in index app.old.hashed, SHA1() in function app.hashed. Change",
    ]) {
        expect(refusal).toContain(words);
    }
    expect(await trial.everything()).toEqual(before);
});

test("after the remedies, the upgrade stops writes for at most 3 s", async () => {
    await sql(B, "RESET PERSIST temptable_use_mmap");
    await sql(
        A,
        `USE app; ALTER USER legacy IDENTIFIED WITH caching_sha2_password BY 'secret';
        DROP TABLE old; DROP VIEW hashes; DROP FUNCTION hashed; DROP EVENT nightly`,
    );
    const gap = await gapOf(() => trial.up({ ...NEXT, settings: {}, allowChanges: [] }));
    expect(await sql(A, "CALL app.keeps(); SELECT @@version")).toMatch(/^9\./);
    expect(gap).toBeLessThan(LONGEST_GAP);
});

test("the primary hands over when its pod is deleted, also while a client holds a lock", async () => {
    const gap = await gapOf(async () => {
        const password = await namespace.secret(`${name}-credentials`, "app-password");
        const client = await openConnection(await namespace.serviceIp(name), password);
        client.on("error", () => undefined);
        await client.query("LOCK TABLES fine WRITE");
        await Promise.all([namespace.deletePod(A), aReplicaLeads()]);
    });
    expect(gap).toBeLessThan(LONGEST_GAP);
});

test("an XA transaction that the closed primary acknowledges reaches every member", async () => {
    await gapOf(async () => {
        const password = await namespace.secret(`${name}-credentials`, "app-password");
        const client = await openConnection(await namespace.serviceIp(name), password);
        client.on("error", () => undefined);
        for (const step of ["XA START 'x'", "INSERT INTO fine (id) VALUES (4711)", "XA END 'x'"])
            await client.query(step);
        const deleting = namespace.deletePod(A);
        const isClosed = async () =>
            JSON.stringify((await client.query("SELECT @@read_only AS closed"))[0]).includes("1");
        while (!(await isClosed())) await sleep(20);
        // Without this transaction, the successor would lead by then.
        await sleep(500);
        for (const step of ["XA PREPARE 'x'", "XA COMMIT 'x'"]) await client.query(step);
        await Promise.all([deleting, aReplicaLeads()]);
    });
    for (const member of (await namespace.members()).keys()) {
        expect(await sql(member, "SELECT COUNT(*) FROM app.fine WHERE id = 4711")).toBe("1");
    }
});

// Node.js names its process in one of two ways, depending on its release.
for (const [part, process] of Object.entries({ agent: "node|MainThread", server: "mysqld" })) {
    test(`no acknowledged write is lost when the primary's ${part} is killed in a handover`, async () => {
        await gapOf(async () => {
            const pod = (await namespace.members()).get(A)!;
            const deleting = namespace.deletePod(A);
            await namespace.kubectl(
                ...["wait", `endpointslice/${name}-write`, "--timeout=60s"],
                String.raw`--for=jsonpath={.metadata.annotations.quorum\.dev/handover}=${A}`,
            );
            await signalPod(pod, process, "KILL");
            await deleting;
            await eventually(`${A} to have another pod`, 120, async () => {
                const { metadata } = (await namespace.members()).get(A) ?? pod;
                return metadata.uid !== pod.metadata.uid;
            });
        });
    });
}
