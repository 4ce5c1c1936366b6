// PostgreSQL after two faults, after many in a row, and at full load. Each step ends with the check that every member has every acknowledged write.
import { availableParallelism } from "node:os";
import { describe, expect } from "vitest";
import { leadershipOf } from "../../components/engines/postgresql/pod/leadership/record.js";
import { recordOf } from "../../components/pod/record.js";
import { disturbNetwork, healNetwork } from "../../sandbox/index.js";
import { SEED } from "../harness/depth.js";
import type { FaultSubject } from "../harness/pods/faults.js";
import { type Journey, journey, type Step } from "../harness/pods/journey.js";
import { eventually, signalControlPlane, signalPod } from "../harness/pods/kubernetes.js";
import { postgresqlClient } from "../harness/pods/postgresql-client.js";
import { postgresql } from "../harness/pods/subjects.js";
import { sleep, Workload } from "../harness/pods/workload.js";
import { AGENT } from "../pods/steps/dead-agents.js";
import { podOf, rejoined } from "../pods/steps/short-faults.js";
import { Random } from "../simulation/driver/random.js";

type Cluster = Journey<FaultSubject>;

const recordIn = async ({ namespace, name }: Cluster) =>
    recordOf(await namespace.get("endpointslice", `${name}-write`));

async function power({ place, namespace }: Cluster, state: "off" | "on", ...members: string[]) {
    for (const member of members) await place.power![state](namespace, member);
}

async function signal(
    cluster: Cluster,
    name: "STOP" | "CONT" | "KILL",
    members: readonly string[],
    program = "postgres",
) {
    for (const member of members) await signalPod(await podOf(cluster, member), program, name);
}

/** Resolves when a write that has begun after this call is acknowledged. */
const writes = (cluster: Cluster) => cluster.acceptsWrites().then(() => cluster.acceptsWrites());

/** Three attempts outlast a failover. */
async function expectNoWrites({ client, hosts }: Cluster): Promise<void> {
    for (const end = Date.now() + 12_000; Date.now() < end;) {
        await expect(client.write(hosts.write, -Date.now())).rejects.toThrow();
        await sleep(1000);
    }
}

/** Its processes end, and no new pod starts until `bringBack`. Unlike a power cut, that spares the other members of its zone. */
async function takeAway(cluster: Cluster, ...members: string[]): Promise<void> {
    for (const member of members) {
        await signal(cluster, "STOP", [member], `postgres|${AGENT}`);
        await cluster.namespace.kubectl("scale", "statefulset", member, "--replicas=0");
        await cluster.namespace.kubectl(
            "delete",
            "pod",
            `${member}-0`,
            "--force",
            "--grace-period=0",
            "--ignore-not-found",
        );
    }
}

const members = async (cluster: Cluster) =>
    [await cluster.leader(), ...(await cluster.followers())] as [string, string, string];

/** Cuts the power of all members, so that one replica lacks acknowledged writes. */
async function powerOffInTurn(cluster: Cluster) {
    const [primary, confirming, lagging] = await members(cluster);
    await power(cluster, "off", lagging);
    await writes(cluster);
    await power(cluster, "off", primary, confirming);
    return { primary, confirming, lagging };
}

const DOUBLE_FAULTS: Step<FaultSubject>[] = [
    {
        title: "a new primary is lost after its first writes, and the former one returns first",
        run: async (cluster) => {
            const former = await cluster.leader();
            await power(cluster, "off", former);
            await writes(cluster);
            const next = await cluster.leader();
            await power(cluster, "off", next);
            await power(cluster, "on", former);
            await writes(cluster);
            expect([former, next]).not.toContain(await cluster.leader());
            await power(cluster, "on", next);
            await rejoined(cluster);
        },
    },
    {
        title: "the primary is lost with the only replica that has its last writes",
        run: async (cluster) => {
            const { primary, confirming, lagging } = await powerOffInTurn(cluster);
            await power(cluster, "on", lagging);
            await sleep(10_000);
            await expectNoWrites(cluster);
            await power(cluster, "on", confirming);
            await writes(cluster);
            await power(cluster, "on", primary);
            await rejoined(cluster);
        },
    },
    {
        title: "a client of logical decoding confirms no write",
        run: async (cluster) => {
            const [primary, ...replicas] = await members(cluster);
            const reader =
                "timeout 25 pg_recvlogical -h /run/postgresql -U postgres -d app -S audit --start -F 1 -s 1 -f /dev/null; true";
            const reading = cluster.inside(primary, "bash", "-c", reader);
            const readers =
                "SELECT count(*) FROM pg_stat_replication WHERE application_name = 'pg_recvlogical'";
            await eventually(
                "the reader",
                20,
                async () => (await cluster.admin(primary, "-Atc", readers)).trim() === "1",
            );
            await signal(cluster, "STOP", replicas);
            await expectNoWrites(cluster).finally(() => signal(cluster, "CONT", replicas));
            await reading;
        },
    },
    {
        title: "the record is lost while all members are down, and the one with the oldest data starts first",
        run: async (cluster) => {
            const { primary, confirming, lagging } = await powerOffInTurn(cluster);
            await cluster.namespace.kubectl("delete", "endpointslice", `${cluster.name}-write`);
            await power(cluster, "on", lagging);
            const update = cluster.up();
            await sleep(20_000);
            await expectNoWrites(cluster);
            await power(cluster, "on", confirming, primary);
            await update;
        },
    },
    {
        title: "a leaving member confirms nothing while the other replicas are away, and then the primary is lost",
        members: () => 4,
        run: async (cluster) => {
            const update = cluster.scale(3);
            await eventually("the new rule", 120, async () => {
                const record = await recordIn(cluster);
                return (
                    record.draining.length > 0 &&
                    leadershipOf(record).rules.at(-1)!.confirmers.length === 2
                );
            });
            const { primary, rules } = leadershipOf(await recordIn(cluster));
            await signal(cluster, "STOP", rules.at(-1)!.confirmers);
            await expectNoWrites(cluster);
            await signal(cluster, "KILL", [primary]);
            await signal(cluster, "CONT", rules.at(-1)!.confirmers);
            await update;
        },
    },
    {
        title: "five members acknowledge nothing with two copies",
        members: () => 5,
        run: async (cluster) => {
            const [first, ...others] = (await cluster.followers()).slice(1);
            await signal(cluster, "STOP", others);
            await writes(cluster);
            await signal(cluster, "STOP", [first!]);
            await expectNoWrites(cluster).finally(() =>
                signal(cluster, "CONT", [first!, ...others]),
            );
        },
    },
    {
        title: "after failover: the newer term wins over a former primary with more WAL",
        members: () => 5,
        run: async (cluster) => {
            const [former, ...replicas] = await members(cluster);
            await signal(cluster, "STOP", replicas);
            await cluster.admin(
                former,
                "-c",
                "SELECT pg_logical_emit_message(false, '', repeat('x', 60000000), true)",
            );
            await takeAway(cluster, former);
            await signal(cluster, "CONT", replicas);
            await writes(cluster);
            const next = await cluster.leader();
            const [left, ...lost] = replicas.filter((each) => each !== next);
            await cluster.withoutWriter(async () => {
                // The member that is left gets all writes, so none is given up.
                await sleep(2000);
                await takeAway(cluster, next, ...lost);
                await cluster.namespace.kubectl("scale", "statefulset", former, "--replicas=1");
                const update = cluster.up({ allowChanges: [`failover:${[next, ...lost].join()}`] });
                await eventually("a primary", 180, async () => (await cluster.leader()) !== next);
                expect(await cluster.leader()).toBe(left);
                await cluster.namespace.kubectl(
                    "scale",
                    "statefulset",
                    next,
                    ...lost,
                    "--replicas=1",
                );
                await update;
            });
            await cluster.up({ allowChanges: undefined });
        },
    },
];

const twoMembers: Step<FaultSubject> = {
    title: "two members go on without their replica, and do not fail over to it then",
    members: () => 2,
    run: async (cluster) => {
        const [primary, replica] = await members(cluster);
        await power(cluster, "off", replica);
        await writes(cluster);
        await power(cluster, "off", primary);
        await power(cluster, "on", replica);
        await sleep(10_000);
        await expectNoWrites(cluster);
        await power(cluster, "on", primary);
        await writes(cluster);
    },
};

/** Fault -> begins it on a member, and resolves to what ends it. */
const FAULTS: Readonly<
    Record<
        string,
        (cluster: Cluster, member: string) => Promise<(() => Promise<unknown>) | undefined>
    >
> = {
    "a killed server": (cluster, member) => signal(cluster, "KILL", [member]).then(() => undefined),
    "a frozen server": async (cluster, member) => {
        await signal(cluster, "STOP", [member]);
        return () => signal(cluster, "CONT", [member]);
    },
    "a frozen agent": async (cluster, member) => {
        await signal(cluster, "STOP", [member], AGENT);
        return () => signal(cluster, "CONT", [member], AGENT);
    },
    "a deleted pod": (cluster, member) => cluster.namespace.deletePod(member).then(() => undefined),
    "a node without a network": async (cluster, member) => {
        await disturbNetwork("cut", [(await podOf(cluster, member)).spec.nodeName]);
        return healNetwork;
    },
    "a node that does not receive": async (cluster, member) => {
        await disturbNetwork("deaf", [(await podOf(cluster, member)).spec.nodeName]);
        return healNetwork;
    },
    "a frozen API server": async () => {
        await signalControlPlane("kube-apiserver", "STOP");
        return () => signalControlPlane("kube-apiserver", "CONT");
    },
    "a request for a handover": async ({ namespace, name }, member) => {
        await namespace.kubectl(
            "annotate",
            "--overwrite",
            "endpointslice",
            `${name}-write`,
            `quorum.dev/successor=${member}`,
        );
        return undefined;
    },
};

/** Runs three more writers beside the journey's own. */
async function underFourWriters(cluster: Cluster, work: () => Promise<unknown>): Promise<void> {
    const client = postgresqlClient(await cluster.password());
    const workloads = Array.from({ length: 3 }, () => Workload.start(client, cluster.hosts));
    try {
        await work();
    } finally {
        for (const { ids } of await Promise.all(workloads.map((each) => each.stop())))
            for (const id of ids) cluster.acknowledged.push(id);
    }
    await rejoined(cluster);
}

/** Faults come in pairs. The second one falls into the failover of the first, and the next pair begins with the first write. */
const seededFaults = (round: number, count: number): Step<FaultSubject> => ({
    title: `${count} faults under four writers (seed ${SEED}, round ${round})`,
    run: async (cluster) => {
        const random = new Random(SEED * 1000 + round);
        const all = (await members(cluster)).toSorted();
        await underFourWriters(cluster, async () => {
            for (let begun = 0; begun < count;) {
                const [primary, endings] = [
                    await cluster.leader(),
                    [] as (() => Promise<unknown>)[],
                ];
                for (const member of [primary, random.oneOf(all)!]) {
                    const [what, begin] = random.oneOf(Object.entries(FAULTS))!;
                    // A fault cannot begin where a pod or a process is missing, or without the API server.
                    await begin(cluster, member).then(
                        (end) => (
                            begun++,
                            console.log(`${what}: ${member}`),
                            end && endings.push(end)
                        ),
                        () => undefined,
                    );
                    await sleep(random.between(0, 5000));
                    if (what.includes("API")) break;
                }
                for (const end of endings.toReversed()) await end().catch(() => undefined);
                await writes(cluster);
            }
        });
    },
});

/** Takes a processor for a minute, and writes nothing. */
const SPIN =
    "DO $$ BEGIN WHILE clock_timestamp() < now() + interval '1 minute' LOOP END LOOP; END $$";

const fullLoad: Step<FaultSubject> = {
    title: "an hour in which every member has two endless queries for each processor",
    run: async (cluster) => {
        const termNow = async () => leadershipOf(await recordIn(cluster)).term;
        const [before, end] = [await termNow(), Date.now() + 3_600_000];
        let completed = 0;
        const spin = async (member: string) => {
            // A failover ends the queries of the former primary.
            while (Date.now() < end)
                await cluster.admin(member, "-c", SPIN).then(
                    () => completed++,
                    () => sleep(1000),
                );
        };
        const sessions = (await members(cluster)).flatMap((member) =>
            Array.from({ length: 2 * availableParallelism() }, () => member),
        );
        await underFourWriters(cluster, () => Promise.all(sessions.map(spin)));
        expect(completed).toBeGreaterThan(50 * sessions.length);
        console.log(`needless failovers: ${(await termNow()) - before}`);
    },
};

describe("two faults", () => {
    const slots = { audit: { database: "app", plugin: "test_decoding" } };
    journey(postgresql, {
        features: { images: [], config: { logicalDecoding: { slots } } },
        steps: DOUBLE_FAULTS,
    });
    journey(
        { ...postgresql, title: "PostgreSQL, two members" },
        { features: { images: [], config: { replicas: 2 } }, steps: [twoMembers] },
    );
});

describe("full load", () => journey(postgresql, { steps: [fullLoad] }));

describe("many faults", () => {
    journey(postgresql, {
        steps: Array.from({ length: 5 }, (_, round) => seededFaults(round, 40)),
    });
});
