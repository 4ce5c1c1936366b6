// Steps in which clients harm a MySQL group: with locks on replicas, with writes on a replica, and with large transactions.
import type { Connection } from "mysql2/promise";
import { expect, onTestFinished } from "vitest";
import { IS_SOAK } from "../../harness/depth.js";
import { showsVerdict, status } from "../../harness/pods/command.js";
import type { FaultSubject } from "../../harness/pods/faults.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually, restartsOf, signalPod } from "../../harness/pods/kubernetes.js";
import { openConnection } from "../../harness/pods/mysql-client.js";
import { podOf, rejoined } from "./short-faults.js";

const READ_LOCK = "FLUSH TABLES WITH READ LOCK";

/** A session of the application on a member. It runs these statements, and stays open. */
async function sessionOn(journey: Journey, member: string, ...statements: string[]) {
    const { podIP } = (await podOf(journey, member)).status;
    const connection = await openConnection(podIP!, await journey.password());
    connection.on("error", () => undefined);
    onTestFinished(() => connection.destroy());
    for (const statement of statements) await connection.query(statement);
    return connection;
}

export const lockedReplicas: Step<FaultSubject> = {
    title: "the status names the sessions that stop replicas, with a command that ends them",
    run: async (journey) => {
        const { namespace } = journey;
        const [one, other] = (await journey.followers()) as [string, string];
        const creation = "CREATE TABLE locked (n INT PRIMARY KEY)";
        const primary = await sessionOn(journey, await journey.leader(), creation);
        // The replicas have the table when they have a later write.
        await journey.acceptsWrites();
        await journey.check();
        const sessions = new Map<string, Connection>([
            [one, await sessionOn(journey, one, READ_LOCK)],
            [other, await sessionOn(journey, other, "BEGIN", "SELECT * FROM locked")],
        ]);
        await primary.query("DROP TABLE locked");
        let text = "";
        await eventually("the status to name the sessions", 90, async () => {
            text = await status(namespace);
            return [...sessions.values()].every(({ threadId }) =>
                text.includes(`(connection ${threadId})`),
            );
        });
        for (const [member, { threadId }] of sessions) {
            const kill = `KILL ${threadId}`;
            const remedy = new RegExp(`exec ${member}-0 --container mysql -- (.*) ['"]${kill}['"]`);
            await journey.inside(member, ...remedy.exec(text)![1]!.split(" "), kill);
        }
        await showsVerdict(namespace, "healthy", 90);
    },
};

export const lockedSuccessor: Step<FaultSubject> = {
    title: "after a crash of the primary, only the new primary ends the session that locks it",
    run: async (journey) => {
        const [old, replicas] = [await journey.leader(), await journey.followers()];
        const dumps = await Promise.all(replicas.map((at) => sessionOn(journey, at, READ_LOCK)));
        await journey.acceptsWrites();
        await signalPod(await podOf(journey, old), journey.subject.process, "KILL");
        await eventually("another primary", 60, async () =>
            replicas.includes(await journey.leader()),
        );
        expect((await journey.acceptsWrites()).longestGap).toBeLessThan(20_000);
        const answers = await Promise.allSettled(dumps.map((dump) => dump.query("UNLOCK TABLES")));
        const ended = replicas.filter((_, at) => answers[at]!.status === "rejected");
        expect(ended).toEqual([await journey.leader()]);
        await rejoined(journey);
    },
};

export const errantTransactions: Step<FaultSubject> = {
    title: "the status names transactions that only a replica has, and copy-anew replaces its data, also if that is broken",
    isCalm: true,
    run: async (journey) => {
        const { namespace } = journey;
        const member = (await journey.followers()).at(-1)!;
        const asRoot = (statements: string) =>
            journey.admin(
                member,
                "--root",
                "--execute",
                `SET transaction_read_only = OFF; ${statements}`,
            );
        const copyAnew = (name: string) =>
            namespace.inside(name, "agent", "node", "/quorum/program/agent.js", "copy-anew");
        await asRoot(
            "STOP GROUP_REPLICATION; SET GLOBAL super_read_only=OFF; CREATE DATABASE errant; SET GLOBAL super_read_only=ON",
        );
        const errant = `${member} has transactions that the primary does not have`;
        await showsVerdict(namespace, "warning", 240, errant);
        await expect(copyAnew(await journey.leader())).rejects.toThrow(/REFUSED: .* leads/);
        const breaking = "head -c 65536 /dev/urandom >/var/lib/mysql/data/ibdata1";
        await namespace.inside(member, "agent", "sh", "-c", breaking);
        expect(await copyAnew(member)).toContain(`delete pod ${member}-0`);
        await namespace.kubectl("delete", "pod", `${member}-0`);
        await showsVerdict(namespace, "healthy", 240);
        expect(await asRoot("SHOW DATABASES")).not.toContain("errant");
    },
};

/** The numbers of transactions of 2.6 MB and of 10 MB. The soak writes more than a member's memory. */
const [SMALL, LARGE] = IS_SOAK ? [400, 8] : [10, 2];

/** One statement that writes `rows` rows of about 330 bytes. */
const insert = (rows: number): string =>
    `INSERT INTO big (k, pad) WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < ${rows}) ` +
    "SELECT SHA2(CONCAT(i, RAND()), 256), LEFT(REPEAT(SHA2(RAND(), 256), 4), 255) FROM s";

export const largeTransactions: Step<FaultSubject> = {
    title: "transactions of 10 MB and an index fit into the default memory, and one of 50 MB is refused",
    run: async (journey) => {
        const restarts = async () =>
            [...(await journey.namespace.members()).values()].map(restartsOf);
        const before = await restarts();
        const session = await sessionOn(
            journey,
            await journey.leader(),
            "SET SESSION cte_max_recursion_depth = 1000000",
            "CREATE TABLE big (n BIGINT AUTO_INCREMENT PRIMARY KEY, k CHAR(64), pad VARCHAR(255))",
            ...Array<string>(SMALL).fill(insert(8000)),
            ...Array<string>(LARGE).fill(insert(30_000)),
        );
        await expect(session.query(insert(150_000))).rejects.toThrow("before_commit");
        await session.query("ALTER TABLE big ADD INDEX (k)");
        await session.query("DROP TABLE big");
        await rejoined(journey);
        expect(await restarts()).toEqual(before);
    },
};
