// A client holds a lock on a replica of a MySQL group, as mysqldump does. The status names the session, and writes do not wait for it when
// the primary stops. Asynchronous replication and the membership job have only unit tests (test/unit/engines/mysql/locks.test.ts).
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ensureSandbox, kubeconfigPath } from "../../../sandbox/index.js";
import { quorum, status } from "../../harness/pods/command.js";
import { eventually, Namespace, signalPod } from "../../harness/pods/kubernetes.js";
import { missingRows } from "../../harness/pods/missing-rows.js";
import { openConnection } from "../../harness/pods/mysql-client.js";
import { clear, discard, LOCAL_STORAGE, Stack, succeeded } from "../../harness/pods/stack.js";
import { mysqlGroup as subject } from "../../harness/pods/subjects.js";
import { compare, type Hosts, Workload } from "../../harness/pods/workload.js";

const name = "my-locked";
const [A, B, C] = [`${name}-a-0`, `${name}-b-0`, `${name}-c-0`];
const READ_LOCK = "FLUSH TABLES WITH READ LOCK";
const namespace = new Namespace(name);
let stack: Stack;
let password: string;
let hosts: Hosts;

beforeAll(async () => {
    await ensureSandbox([subject.engine]);
    stack = await Stack.open(`test-${name}`, kubeconfigPath());
    await clear(stack, namespace);
    const { engine, image, config } = subject;
    const layout = { zones: ["a", "b", "c"], replicas: 3, storage: LOCAL_STORAGE };
    succeeded(await stack.up({ name, engine, image, ...layout, ...config }));
    await namespace.ready(3);
    password = await namespace.secret(`${name}-credentials`, "app-password");
    hosts = {
        write: await namespace.serviceIp(name),
        read: await namespace.serviceIp(`${name}-read`),
    };
    await subject.client(password).prepare(hosts.write);
    await allIn();
});

afterAll(() => discard(stack, namespace));

const podOf = async (member: string) => (await namespace.members()).get(member)!;
const allIn = () =>
    eventually("every member to have joined", 120, () => subject.allIn(namespace, 3));

/** A session of the application on a member. It runs these statements, and stays open. */
async function sessionOn(member: string, ...statements: string[]): Promise<Connection> {
    const connection = await openConnection((await podOf(member)).status.podIP!, password);
    connection.on("error", () => undefined);
    onTestFinished(() => connection.destroy());
    for (const statement of statements) await connection.query(statement);
    return connection;
}

/** Ends the primary's term under load. Resolves to the longest time without a write, in seconds. */
async function gapOf(end: (primary: string) => Promise<unknown>): Promise<number> {
    const [client, old] = [subject.client(password), await subject.leader(namespace)];
    const load = Workload.start(client, hosts);
    try {
        await load.resumed(10);
        await end(old);
        await eventually(
            "another primary",
            60,
            async () => (await subject.leader(namespace)) !== old,
        );
        const before = load.count();
        await eventually("writes", 60, () => Promise.resolve(load.count() > before + 10));
    } finally {
        await load.stop();
    }
    const { ids, longestGap } = await load.stop();
    const primary = await subject.leader(namespace);
    const { podIP } = (await podOf(primary)).status;
    const { lost } = await missingRows(primary, 10, () => compare(client, podIP!, ids));
    console.log(
        `${old} to ${primary}: ${ids.length} writes, ${lost.length} lost, longest gap ${Math.round(longestGap)} ms`,
    );
    expect(lost).toEqual([]);
    return longestGap / 1000;
}

test("the status names the sessions that stop a replica, with a command that ends them", async () => {
    const primary = await sessionOn(
        A,
        "CREATE TABLE t (n INT PRIMARY KEY)",
        "INSERT INTO t VALUES (1)",
    );
    const blocks = async (change: string, locks: Record<string, string[]>) => {
        const sessions = new Map<string, number>();
        for (const [member, statements] of Object.entries(locks)) {
            sessions.set(member, (await sessionOn(member, ...statements)).threadId);
        }
        await primary.query(change);
        let text = "";
        await eventually("the status to name the sessions", 60, async () => {
            text = await status(namespace);
            return [...sessions.values()].every((id) => text.includes(`(connection ${id})`));
        });
        console.log(text);
        for (const [member, id] of sessions) {
            const remedy = new RegExp(
                `exec ${member}-0 --container mysql -- (.*) ['"]KILL ${id}['"]`,
            );
            const client = remedy.exec(text)![1]!.split(" ");
            await namespace.inside(member, "mysql", ...client, `KILL ${id}`);
        }
        await eventually(
            "replication to go on",
            30,
            async () => !(await status(namespace)).includes("waits for a lock"),
        );
    };
    await blocks("INSERT INTO t VALUES (2)", { [B]: [READ_LOCK], [C]: ["LOCK TABLES t READ"] });
    await blocks("DROP TABLE t", { [B]: ["BEGIN", "SELECT * FROM t"] });
});

test("a primary that restarts passes over the preferred member while a client locks it", async () => {
    const restart = async (member: string) => {
        const { exitCode, all } = await quorum(["restart", member, "--namespace", name]);
        expect(exitCode, all).toBe(0);
    };
    await restart(A);
    await allIn();
    const dump = await sessionOn(A, READ_LOCK);
    let restarted!: Promise<void>;
    const gap = await gapOf((primary) => Promise.resolve(void (restarted = restart(primary))));
    expect(await subject.leader(namespace)).not.toBe(A);
    expect(gap).toBeLessThan(5);
    // The session is still there.
    await dump.query("UNLOCK TABLES");
    await restarted;
});

test("after a crash of the primary, only the new primary ends the session that locks it", async () => {
    await allIn();
    const old = await subject.leader(namespace);
    const replicas = [A, B, C].filter((member) => member !== old);
    const dumps = await Promise.all(replicas.map((member) => sessionOn(member, READ_LOCK)));
    const gap = await gapOf(async () => signalPod(await podOf(old), subject.process, "KILL"));
    expect(gap).toBeLessThan(20);
    const primary = await subject.leader(namespace);
    const answers = await Promise.allSettled(dumps.map((dump) => dump.query("UNLOCK TABLES")));
    expect(replicas.filter((_, at) => answers[at]!.status === "rejected")).toEqual([primary]);
});
