// Steps in which zones lose power.
import { expect } from "vitest";
import { recordOf } from "../../../components/pod/record.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually, hasStartedSince, isReady } from "../../harness/pods/kubernetes.js";
import type { Place } from "../../harness/pods/place.js";
import type { Subject } from "../../harness/pods/subject.js";
import { sleep } from "../../harness/pods/workload.js";

export const noPowerSwitch = (_: Subject, { power }: Place): string | undefined =>
    power ? undefined : "it cuts the power of machines, or wipes the disk of a running database";

/** After a short outage Kubernetes still reports a pod as ready. So this waits for the new containers. */
async function outage(journey: Journey, members: readonly string[], work: () => Promise<unknown>) {
    const { namespace, place, subject } = journey;
    const began = Date.now();
    for (const each of members) await place.power!.off(namespace, each);
    await work();
    await Promise.all(members.map((each) => place.power!.on(namespace, each)));
    await eventually(`${members.join(", ")} to start again`, 300, async () => {
        const pods = await namespace.members();
        return members.every((each) => hasStartedSince(pods.get(each), subject.container, began));
    });
}

export const lostZone: Step = {
    title: "no acknowledged write is lost when a zone loses power",
    unless: noPowerSwitch,
    run: async (journey) => {
        // Without failover, writes would only wait until the primary has power again. So a replica's zone loses power instead.
        const lost = journey.subject.failsOver
            ? await journey.leader()
            : (await journey.followers())[0]!;
        await outage(journey, [lost], async () => {
            // The write that was under way may have been acknowledged before the power went.
            await sleep(3000);
            await journey.acceptsWrites();
        });
    },
};

export const outageOfAll: Step = {
    title: "the cluster recovers by itself after all members lost power",
    unless: noPowerSwitch,
    run: (journey) =>
        outage(
            journey,
            ["a", "b", "c"].map((zone) => journey.member(zone)),
            () => sleep(5000),
        ),
};

export const olderCopy: Step = {
    title: "each disk has a stamp, and a replica whose disk is not its last one copies the data again",
    run: async (journey) => {
        const { namespace, name } = journey;
        const replica = (await journey.followers())[0]!;
        const read = async () => recordOf(await namespace.get("endpointslice", `${name}-write`));
        await eventually("the stamps of all disks", 30, async () => {
            const record = await read();
            return record.members.every((each) => record.disks[each]?.stamp?.epoch.isSettled);
        });
        const { volumes } = await read();
        // The record says this after the member has run on another node.
        const moved = JSON.stringify({ ...volumes, [replica]: "another volume" });
        await namespace.kubectl(
            "annotate",
            "--overwrite",
            "endpointslice",
            `${name}-write`,
            `quorum.dev/volumes=${moved}`,
        );
        await eventually(`the disk of ${replica} to count again`, 180, async () => {
            return (await read()).volumes[replica] === volumes[replica];
        });
        expect(await namespace.kubectl("logs", `${replica}-0`, "--container=agent")).toContain(
            "its data is replaced by that of the primary",
        );
        await journey.ready();
    },
};

export const lostDisk: Step = {
    title: "a first member that lost its disk forms no second cluster while the others cannot be reached",
    unless: noPowerSwitch,
    run: async (journey) => {
        const { namespace, subject, client, hosts } = journey;
        const [first, last] = [journey.member("b"), journey.member("c")];
        // The disk of the leader is the most dangerous one to lose.
        if (subject.leader) await journey.up({ primary: subject.failsOver ? first : last });
        await outage(journey, [journey.member("a"), last], async () => {
            await namespace.loseDisk(first);
            await eventually(`${first} to run again`, 60, async () => {
                const { containerStatuses = [] } = (await namespace.members()).get(first)!.status;
                return containerStatuses.some(({ name }) => name === subject.container);
            });
            // Long enough for a second cluster to form, if the member would form one.
            const until = Date.now() + 20_000;
            while (Date.now() < until) {
                await expect(client.write(hosts.write, 0)).rejects.toThrow();
                expect(isReady((await namespace.members()).get(first)!)).toBe(false);
                await sleep(1000);
            }
        });
    },
};
