// The start of the server's container: forming, the first marker of a disk, and the wait while Patroni may still run.
import { existsSync, readdirSync, readFileSync, statSync, chmodSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { awaitStart } from "../../../../components/pod/agent/main.js";
import { A, B, C } from "../../pod/scene.js";
import { Agents } from "./agents.js";
import { FORMED, IDENTITY } from "./imitation.js";

const WITHOUT_TERM = { ...FORMED, leadership: undefined };

const markerOf = (disk: string): unknown =>
    existsSync(`${disk}/pgdata.json`)
        ? (JSON.parse(readFileSync(`${disk}/pgdata.json`, "utf8")) as { marker: unknown }).marker
        : undefined;

/** Begins the start, and lets time pass. Resolves to whether the container may start by then. */
async function starts(
    cluster: Agents,
    { member, verbs }: ReturnType<Agents["agent"]>,
    seconds = 10,
): Promise<() => boolean> {
    let hasStarted = false;
    void awaitStart(member, verbs).then(() => (hasStarted = true));
    await cluster.pass(seconds);
    return () => hasStarted;
}

describe("the member that forms the cluster", () => {
    test("runs initdb once, and starts when the job has entered it", async () => {
        const cluster = new Agents({ forming: A, planned: [A, B, C], durability: "quorum" });
        const agent = cluster.agent(A);
        const hasStarted = await starts(cluster, agent);
        expect([hasStarted(), cluster.scene.api.record.clusterId]).toEqual([false, IDENTITY]);
        cluster.scene.api.setRecord({ forming: "", members: [A] });
        await cluster.pass(2);
        expect([hasStarted(), cluster.commands]).toEqual([true, ["rm", "initdb", "--single"]]);
        expect(markerOf(agent.disk)).toEqual({
            history: [{ number: 1, start: 0 }],
            isPrimary: false,
        });
    });

    test("begins again if it was killed before the record got the identity", async () => {
        const cluster = new Agents({ forming: A, planned: [A, B, C], durability: "quorum" });
        const agent = cluster.agent(A, {});
        agent.member.disk.write("quorum-forming", "");
        await starts(cluster, agent);
        expect(cluster.commands).toEqual(["rm", "initdb", "--single"]);
    });

    test("runs no initdb after the loss of its disk", async () => {
        const cluster = new Agents();
        expect([(await starts(cluster, cluster.agent(A)))(), cluster.commands]).toEqual([true, []]);
    });
});

describe("data without a marker", () => {
    test("counts each timeline as a term, but not one of which it has only heard", async () => {
        const cluster = new Agents(WITHOUT_TERM);
        const agent = cluster.agent(B, { timeline: 2 });
        cluster.write(B, { "pg_wal/00000003.history": "1\t0/10\tx\n2\t0/20\tx\n" });
        await starts(cluster, agent);
        expect(markerOf(agent.disk)).toMatchObject({
            history: [
                { number: 1, start: 0 },
                { number: 2, start: 16 },
            ],
        });
        expect(readdirSync(`${agent.disk}/pgdata/pg_wal`)).not.toContain("00000003.history");
    });

    test("gets none in a cluster that has a history, so it cannot vote with a wrong term", async () => {
        const cluster = new Agents();
        const agent = cluster.agent(B, { timeline: 2 });
        expect([(await starts(cluster, agent))(), markerOf(agent.disk)]).toEqual([true, undefined]);
    });
});

test("a disk of Patroni's is untouched until the record has a durability, and keeps what people have set", async () => {
    const cluster = new Agents({
        ...WITHOUT_TERM,
        durability: "",
        addresses: {},
        settings: "0123,work_mem",
    });
    const agent = cluster.agent(B, {});
    const parameters = {
        max_connections: 100,
        max_wal_senders: 20,
        work_mem: "8MB",
        max_wal_size: "1GB",
        ssl: "off",
    };
    cluster.write(B, {
        "patroni.dynamic.json": JSON.stringify({ postgresql: { parameters } }),
        "postgresql.auto.conf": "jit = 'off'\n",
        "pg_replslot/orders_a_0_0/state": "",
        "pg_replslot/changes/state": "",
    });
    const files = () => readdirSync(agent.disk, { recursive: true }).sort();
    const before = files();
    const hasStarted = await starts(cluster, agent);
    expect([hasStarted(), files(), cluster.scene.api.record.addresses]).toEqual([
        false,
        before,
        { [B]: "10.0.0.1" },
    ]);

    cluster.scene.api.setRecord({ durability: "quorum", parameters: { max_wal_size: "204MB" } });
    await cluster.pass(2);
    expect(hasStarted()).toBe(true);
    expect(readFileSync(`${agent.disk}/pgdata/postgresql.auto.conf`, "utf8")).toBe(
        "max_wal_senders = '20'\njit = 'off'\n",
    );
    expect(readdirSync(`${agent.disk}/pgdata/pg_replslot`)).toEqual(["changes"]);
    expect(files()).not.toContain("pgdata/patroni.dynamic.json");
});

test.each([
    [{ PG_VERSION: "17\n" }, "needs PostgreSQL 17, and the image has postgres (PostgreSQL) 18.6"],
    [{ PG_VERSION: "" }, "its data is damaged: PG_VERSION is empty or missing"],
])("a member with %j stays closed", async (files, reason) => {
    const cluster = new Agents();
    const agent = cluster.agent(B, {});
    cluster.write(B, files);
    expect([(await starts(cluster, agent))(), cluster.commands]).toEqual([false, []]);
    expect(agent.member.waiting!.reason).toContain(reason);
});

test("the lock file of the previous container is removed, and the group loses its rights", async () => {
    const cluster = new Agents();
    const agent = cluster.agent(B, {});
    cluster.write(B, { "postmaster.pid": "7\n" });
    chmodSync(`${agent.disk}/pgdata`, 0o2770);
    await starts(cluster, agent);
    agent.context.data.prepareStart();
    expect(existsSync(`${agent.disk}/pgdata/postmaster.pid`)).toBe(false);
    expect(statSync(`${agent.disk}/pgdata`).mode & 0o777).toBe(0o700);
});
