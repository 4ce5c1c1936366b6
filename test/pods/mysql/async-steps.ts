// The steps that only MySQL's asynchronous replication has: handovers and a failover. They prove nothing about replicas that lag.
import type { Connection } from "mysql2/promise";
import { expect } from "vitest";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually, signalPod } from "../../harness/pods/kubernetes.js";
import { openConnection } from "../../harness/pods/mysql-client.js";
import { sleep } from "../../harness/pods/workload.js";
import { LONGEST_HAND_OVER } from "../steps/restarts.js";
import { answers, sql } from "./steps.js";

/** Waits until no stand-in leads, and the clients of the last one are disconnected. Resolves to the primary. */
export async function primaryAtRest(journey: Journey): Promise<string> {
    const wanted = (journey.config["primary"] as string | undefined) ?? journey.member("a");
    await journey.ready();
    await eventually(`${wanted} to lead`, 120, async () => {
        const { metadata } = await journey.namespace.get<{
            metadata: { annotations: Record<string, string | undefined> };
        }>("endpointslice", `${journey.name}-write`);
        const { "quorum.dev/primary": primary, "quorum.dev/handover": handover } =
            metadata.annotations;
        return primary === wanted && !handover;
    });
    return wanted;
}

/**
 * Deletes the pod of the primary while a client has run these statements there, and waits until that member leads again. The table
 * `app.held` exists meanwhile. Resolves to the rows that the primary has in it at the end.
 */
async function handOver(
    journey: Journey,
    statements: readonly string[],
    meanwhile?: (client: Connection) => Promise<void>,
): Promise<string> {
    const primary = await primaryAtRest(journey);
    await sql(journey, primary, "CREATE TABLE app.held (id INT PRIMARY KEY)");
    const client = await openConnection(journey.hosts.write, await journey.password());
    client.on("error", () => undefined);
    for (const statement of statements) await client.query(statement);
    await Promise.all([journey.namespace.deletePod(primary), meanwhile?.(client)]);
    await eventually("a stand-in", 120, async () => (await journey.leader()) !== primary);
    await primaryAtRest(journey);
    client.destroy();
    const rows = new Set<string>();
    for (const member of (await journey.namespace.members()).keys()) {
        rows.add(await sql(journey, member, "SELECT id FROM app.held"));
    }
    expect(rows.size, "different contents among the members").toBe(1);
    await sql(journey, primary, "DROP TABLE app.held");
    return [...rows][0]!;
}

export const handoverWithLock: Step = {
    title: "the primary hands over when its pod is deleted, also while a client holds a lock",
    run: async (journey) => {
        await handOver(journey, ["LOCK TABLES held WRITE"]);
        expect((await journey.check()).longestGap).toBeLessThan(LONGEST_HAND_OVER);
    },
};

export const handoverWithXa: Step = {
    title: "an XA transaction that the closed primary acknowledges reaches every member",
    run: async (journey) => {
        const begin = ["XA START 'x'", "INSERT INTO held VALUES (4711)", "XA END 'x'"];
        const rows = await handOver(journey, begin, async (client) => {
            const isClosed = async () =>
                JSON.stringify((await client.query("SELECT @@read_only"))[0]).includes("1");
            while (!(await isClosed())) await sleep(20);
            // Without this transaction, the successor would lead by then.
            await sleep(500);
            for (const step of ["XA PREPARE 'x'", "XA COMMIT 'x'"]) await client.query(step);
        });
        expect(rows).toBe("4711");
    },
};

export const failover: Step = {
    title: "in a failover, a replica that has restarted applies its relay log, and the lost primary gets its own rows back",
    run: async (journey) => {
        const { namespace } = journey;
        const primary = await primaryAtRest(journey);
        const replica = (await journey.followers()).at(-1)!;
        const count = "SELECT COUNT(*) FROM app.relayed";
        const isState = (state: string) =>
            `SELECT COUNT(*) > 0 FROM information_schema.processlist WHERE state = '${state}'`;
        // A failover may lose the writes that no replica has received.
        await journey.withoutWriter(async () => {
            await sql(journey, primary, "CREATE TABLE app.relayed (id INT PRIMARY KEY)");
            await answers(journey, replica, count, "0");
            // The lock blocks the applier until the server is killed.
            const lock = "LOCK TABLES app.relayed READ; DO SLEEP(600)";
            const locking = sql(journey, replica, lock).catch(String);
            await answers(journey, replica, isState("User sleep"), "1");
            await sql(journey, primary, "INSERT INTO app.relayed VALUES (1)");
            await answers(journey, replica, isState("Waiting for table metadata lock"), "1");
            await namespace.loseDisk(primary);
            await signalPod((await namespace.members()).get(replica)!, "mysqld", "KILL");
            await locking;
            const applier =
                "SELECT service_state FROM performance_schema.replication_applier_status";
            await answers(journey, replica, applier, "OFF");
            await answers(journey, replica, count, "0");

            const { allowChanges } = journey.config;
            await journey.up({
                primary: replica,
                allowChanges: [...((allowChanges ?? []) as string[]), `failover:${primary}`],
            });
            journey.config = { ...journey.config, allowChanges };
        });
        for (const member of (await namespace.members()).keys()) {
            await answers(journey, member, count, "1");
        }
        await sql(journey, replica, "DROP TABLE app.relayed");
    },
};
