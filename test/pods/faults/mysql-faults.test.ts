// MySQL group replication: faults that last for seconds, three times each; repair of a deleted record and of a member with broken data; and
// a large load that must fit into the default memory.
import { expect, test } from "vitest";
import { kubectl } from "../../../sandbox/index.js";
import { faults, type FaultStory } from "../../harness/pods/faults.js";
import { interruptedDestroy } from "../../harness/pods/interrupted-destroy.js";
import { eventually, type Namespace, restartsOf } from "../../harness/pods/kubernetes.js";
import { openConnection } from "../../harness/pods/mysql-client.js";
import { mysqlGroup } from "../../harness/pods/subjects.js";
import { compare, Workload } from "../../harness/pods/workload.js";

const ROUNDS = Number(process.env["QUORUM_FAULT_ROUNDS"] ?? 3);
/** Size of all small transactions in MiB. Each of them has 2.6 MB. */
const SMALL_LOAD = Number(process.env["QUORUM_FAULT_LOAD"] ?? 1024);

faults(mysqlGroup, ROUNDS, (story) => {
    interruptedDestroy(story);

    test("the next update restores a deleted cluster record, and writes continue", async () => {
        const { namespace } = story;
        await kubectl(["-n", namespace.name, "delete", "endpointslice", `${namespace.name}-write`]);
        await story.refreshed();
        const report = await Workload.during(story.client(), story.hosts(), () =>
            story.up().then(() => undefined),
        );
        expect(report.acknowledged).toBeGreaterThan(0);
        const pod = (await namespace.members()).get(await story.leading())!;
        expect((await compare(story.client(), pod.status.podIP!, report.ids)).lost).toEqual([]);
    });

    test("copy-anew replaces the broken data of a member with a copy from another one", async () => {
        const { namespace } = story;
        const leader = await story.leading();
        const names = [...(await namespace.members()).keys()];
        const member = names.find((name) => name !== leader)!;
        const agent = (name: string, ...command: string[]) =>
            namespace.inside(name, "agent", ...command);
        const copyAnew = ["node", "/quorum/program/agent.js", "copy-anew"];
        await expect(agent(leader, ...copyAnew)).rejects.toThrow(/REFUSED: .* leads/);
        await agent(member, "sh", "-c", "head -c 65536 /dev/urandom >/var/lib/mysql/data/ibdata1");
        expect(await agent(member, ...copyAnew)).toContain(`delete pod ${member}-0`);
        await kubectl(["-n", namespace.name, "delete", "pod", `${member}-0`]);
        await eventually("every member to have joined", 180, () => mysqlGroup.allIn(namespace, 3));
        await namespace.ready(3);
    });

    test(`${SMALL_LOAD} MiB in small transactions, larger ones and an index fit into the default memory`, async () => {
        await load(story);
    });
});

/** One statement that writes `rows` rows of about 330 bytes. */
const insert = (rows: number): string =>
    `INSERT INTO big (k, pad) WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < ${rows}) ` +
    "SELECT SHA2(CONCAT(i, RAND()), 256), LEFT(REPEAT(SHA2(RAND(), 256), 4), 255) FROM s";

async function load({ namespace, hosts, password }: FaultStory): Promise<void> {
    const before = await restarts(namespace);
    const connection = await openConnection(hosts().write, password());
    const refused: string[] = [];
    await connection.query("SET SESSION cte_max_recursion_depth = 1000000");
    await connection.query(
        "CREATE TABLE big (n BIGINT AUTO_INCREMENT PRIMARY KEY, k CHAR(64), pad VARCHAR(255))",
    );
    for (let written = 0; written < SMALL_LOAD; written += 2.6)
        await connection.query(insert(8000));
    console.log(`small transactions: ${await memory(namespace)}`);
    for (let count = 0; count < 8; count++) await connection.query(insert(30_000));
    console.log(`10 MB transactions: ${await memory(namespace)}`);
    for (let count = 0; count < 4; count++) {
        // Too large for the default memory: the server refuses the transaction, and keeps running.
        await connection
            .query(insert(150_000))
            .catch((error: unknown) => refused.push(String(error)));
    }
    console.log(`50 MB transactions: ${await memory(namespace)}; ${refused[0] ?? "not refused"}`);
    await connection.query("ALTER TABLE big ADD INDEX (k)");
    await connection.end();
    await namespace.ready(3);
    console.log(`index: ${await memory(namespace)}`);
    expect(refused).toHaveLength(4);
    expect(await restarts(namespace)).toEqual(before);
    await eventually("every member to have joined", 120, () => mysqlGroup.allIn(namespace, 3));
}

/** Numbers of restarts of each member's containers. */
async function restarts(namespace: Namespace): Promise<object> {
    const members = [...(await namespace.members())];
    return Object.fromEntries(members.map(([name, pod]) => [name, restartsOf(pod)]));
}

/** Resident memory of each member's server. */
async function memory(namespace: Namespace): Promise<string> {
    const lines: string[] = [];
    for (const member of (await namespace.members()).keys()) {
        const text = await kubectl([
            ...["-n", namespace.name, "exec", `${member}-0`, "-c", "mysql", "--"],
            ...["bash", "-c", "grep -h VmRSS /proc/$(</run/mysqld/mysqld.pid)/status"],
        ]);
        lines.push(`${member} ${text.replace(/\s+/g, " ").trim()}`);
    }
    return lines.join(", ");
}
