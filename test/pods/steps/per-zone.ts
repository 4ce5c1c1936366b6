// Steps for the layout cluster-per-zone. The Kubernetes cluster of zone a is the home, and the writer is in that of zone b.
import { expect } from "vitest";
import { zoneDown, zoneUp } from "../../../sandbox/index.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually, hasStartedSince } from "../../harness/pods/kubernetes.js";
import { namespaceIn } from "../../harness/pods/per-zone.js";
import { sleep } from "../../harness/pods/workload.js";

export const clientsInEachZone: Step = {
    title: "clients in each Kubernetes cluster write through its own Service",
    run: async (journey) => {
        for (const letter of ["a", "c"]) {
            const host = await namespaceIn(letter).serviceIp(journey.name);
            const writer = await journey.client.start({ write: host, read: host });
            await sleep(1000);
            const report = await writer.lap().finally(() => writer.stop());
            expect(report.failures, `zone ${letter}`).toEqual([]);
            journey.acknowledged.push(...report.ids);
        }
    },
};

/** Runs `work` while a Kubernetes cluster has no power, also not its control plane and its load balancers. */
async function withoutCluster(journey: Journey, letter: string, work: () => Promise<unknown>) {
    const { namespace, place, subject } = journey;
    const zone = place.zones.find((each) => each.endsWith(letter))!;
    if ((await journey.leader()) !== journey.member("a")) {
        await journey.up({ primary: journey.member("a") });
        await journey.check();
    }
    const began = Date.now();
    await zoneDown(zone);
    await work().finally(() => zoneUp(zone));
    await eventually(`the member in ${zone} to start again`, 180, async () => {
        const pod = (await namespace.members()).get(journey.member(letter));
        return hasStartedSince(pod, subject.container, began);
    });
}

export const lostHome: Step = {
    title: "no acknowledged write is lost when the Kubernetes cluster with the primary and the record loses power",
    run: (journey) =>
        withoutCluster(journey, "a", async () => {
            if (!journey.subject.failsOver) return sleep(5000);
            // Long enough for the other members to become unready, if they needed the record.
            await sleep(30_000);
            await journey.acceptsWrites();
            for (const letter of ["b", "c"]) await namespaceIn(letter).ready(1, 1);
        }),
};

export const lostReplicaCluster: Step = {
    title: "no write fails when the Kubernetes cluster of a replica loses power",
    run: async (journey) => {
        await withoutCluster(journey, "c", () => sleep(5000));
        expect((await journey.acceptsWrites()).failures).toEqual([]);
    },
};

export const remoteMemberReturns: Step = {
    title: "a member outside the home leaves with its claim, and joins again with an empty disk",
    run: async (journey) => {
        await journey.scale(2);
        expect(await namespaceIn("c").names("persistentvolumeclaims")).toEqual([]);
        await journey.scale(3);
    },
};
