// Disturbed updates: each step changes a database through the real CLI, and something fails in the middle. The next `pulumi up` must continue
// from there. Afterwards it is the same cluster on the same claims, its record lists exactly its members, and no write is lost.
import * as fc from "fast-check";
import { describe, expect } from "vitest";
import { zoneDown, zoneUp } from "../../sandbox/index.js";
import { SEED } from "../harness/depth.js";
import { allFeatures } from "../harness/pods/features.js";
import { journey, type Journey, type Step } from "../harness/pods/journey.js";
import { eventually, signalControlPlane } from "../harness/pods/kubernetes.js";
import type { Config } from "../harness/pods/stack.js";
import { mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { sleep } from "../harness/pods/workload.js";
import { anotherJob } from "../pods/steps/interruptions.js";
import { shuffled } from "./order.js";

/** How often each engine gets each fault. A round takes about a quarter of an hour. */
const ROUNDS = 2;
/** Two updates are enough after a fault, one that continues and one without a change, unless one asks for a refresh. */
const MOST_UPDATES = 4;
const ZONES = ["a", "b", "c"];

/** The kinds of updates, each with the time that it takes on the sandbox, in seconds. */
const CHANGES = {
    job: { seconds: 15, of: anotherJob },
    primary: {
        seconds: 25,
        of: (cluster) => {
            const members = ZONES.map((zone) => cluster.member(zone));
            const present = Math.max(0, members.indexOf(cluster.config["primary"] as string));
            return { primary: members[(present + 1) % members.length] };
        },
    },
    members: { seconds: 50, of: ({ config }) => ({ replicas: config["replicas"] === 3 ? 5 : 3 }) },
    restart: {
        seconds: 70,
        of: ({ config }) => {
            const { cpu, memory } = config["resources"] as Record<string, string>;
            return { resources: { cpu: cpu === "100m" ? "101m" : "100m", memory } };
        },
    },
    image: {
        seconds: 70,
        of: ({ config, subject: { image } }) => ({
            image: config["image"] === image ? `${image}-r1` : image,
        }),
    },
} satisfies Record<string, { seconds: number; of: (cluster: Journey) => Config }>;

async function withoutPower(zones: readonly string[], work: () => Promise<void>): Promise<void> {
    for (const zone of zones) await zoneDown(zone);
    try {
        await work();
    } finally {
        for (const zone of zones) await zoneUp(zone);
    }
}

const KILLED_CLI = "the CLI is killed";
const FAULTS: Readonly<Record<string, (cluster: Journey, zone: string) => Promise<unknown>>> = {
    "the membership job is killed": (cluster) => cluster.killJob(),
    "a pod is deleted": (cluster, zone) => cluster.namespace.deletePod(cluster.member(zone)),
    "a member's processes are killed": (cluster, zone) =>
        cluster.namespace.killContainer(cluster.member(zone), cluster.subject.container),
    "the API server is killed": () => signalControlPlane("kube-apiserver", "KILL"),
    "a zone loses power": (_, zone) => withoutPower([zone], () => sleep(5000)),
    "all zones lose power": () => withoutPower(ZONES, () => sleep(5000)),
    "a disk is lost while the other zones have no power": (cluster, zone) =>
        withoutPower(
            ZONES.filter((other) => other !== zone),
            // Long enough for another cluster to form, if the member would form one.
            () => cluster.namespace.loseDisk(cluster.member(zone)).then(() => sleep(10_000)),
        ),
};

const RUN = fc.record({
    // Quick updates are more frequent, because the faults disturb the same mechanisms in all updates.
    change: fc.constantFrom("job", "job", "primary", "primary", "members", "restart", "image"),
    /** The change after a killed CLI. A restart or a new image is taken back instead, because two risky changes are refused. */
    afterwards: fc.constantFrom("members", "primary"),
    /** The number of members before a change of it. */
    members: fc.constantFrom(3, 5),
    zone: fc.constantFrom(...ZONES),
    /** When the fault happens, in percent of the time that the update takes. */
    moment: fc.integer({ min: 10, max: 100 }),
});
type Run = typeof RUN extends fc.Arbitrary<infer T> ? T : never;

/** Runs the update with the fault in its middle. The update may succeed or fail. */
async function disturb(cluster: Journey, fault: string, run: Run, pause: number): Promise<void> {
    const plan = (kind: Run["change"]) =>
        (cluster.config = { ...cluster.config, ...CHANGES[kind].of(cluster) });
    plan(run.change);
    if (fault === KILLED_CLI) {
        const end = Date.now() + pause;
        await cluster.killed({}, () => Promise.resolve(Date.now() > end));
        plan(["restart", "image"].includes(run.change) ? run.change : run.afterwards);
        return;
    }
    const update = cluster.attempt({});
    await sleep(pause);
    // The update may be replacing the pod that the fault hits.
    await eventually(fault, 60, () => FAULTS[fault]!(cluster, run.zone).then(() => true));
    await update;
}

/** Runs updates until there is nothing to do. */
async function converge({ namespace, stack, config }: Journey): Promise<void> {
    let output = "";
    for (let attempt = 0; attempt < MOST_UPDATES; attempt++) {
        // Members that are down recover by themselves. Until then, no update may restart another member.
        await namespace.settled();
        // A killed update has changed a member without storing that, and its change was taken back.
        const options = output.includes("another pod than Pulumi's state") ? ["--refresh"] : [];
        const result = await stack.up(config, ...options);
        ({ output } = result);
        if (result.exitCode === 0 && /Resources:\s+\d+ unchanged/.test(output)) return;
    }
    throw new Error(`after ${MOST_UPDATES} updates there is still something to do\n${output}`);
}

/** The cluster's ID, the claims of the members that always stay, and the members that the record lists. */
async function identityOf(cluster: Journey) {
    const { metadata } = await cluster.namespace.get<{
        metadata: { annotations: Record<string, string> };
    }>("endpointslice", `${cluster.name}-write`);
    const claims = await cluster.namespace.uids("persistentvolumeclaims");
    return {
        id: metadata.annotations["quorum.dev/cluster-id"],
        claims: ZONES.map((zone) => claims.get(cluster.member(zone))),
        members: metadata.annotations["quorum.dev/members"]!.split(",").sort(),
    };
}

function disturbedUpdate(fault: string, run: Run): Step {
    const seconds = Math.round((CHANGES[run.change].seconds * run.moment) / 100);
    return {
        title: `an update continues after ${fault} in second ${seconds}: ${JSON.stringify(run)}`,
        members: () => (run.change === "members" ? run.members : 3),
        run: async (cluster) => {
            const before = await identityOf(cluster);
            await disturb(cluster, fault, run, seconds * 1000);
            await converge(cluster);
            await cluster.ready();
            const members = [...(await cluster.namespace.members()).keys()].sort();
            expect(await identityOf(cluster)).toEqual({ ...before, members });
        },
    };
}

describe.each([mysqlGroup, postgresql])(`seed ${SEED}`, async (subject) => {
    const faults = await shuffled([KILLED_CLI, ...Object.keys(FAULTS)], ROUNDS);
    const runs = await fc.sample(RUN, { seed: SEED, numRuns: faults.length });
    const steps = faults.map((fault, at) => disturbedUpdate(fault, runs[at]!));
    journey(subject, { features: allFeatures(subject), steps });
});
