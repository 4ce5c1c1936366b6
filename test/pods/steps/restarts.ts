// Steps in which members stop and start: as planned by an update, as told by kubectl, or killed.
import { expect } from "vitest";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually, type Pod, watchReadiness } from "../../harness/pods/kubernetes.js";
import { skip } from "../../harness/pods/skipped.js";
import { sleep } from "../../harness/pods/workload.js";

/** Limit for the time without writes during a planned handover, in milliseconds. A restart of all members at once would take longer. */
export const LONGEST_HAND_OVER = 10_000;

/** The member that the configuration wants as the primary. */
const preferred = (journey: Journey): string =>
    (journey.config["primary"] as string | undefined) ?? journey.member("a");

/** Resolves to the members in the order in which their pods got this image while `work` ran. */
async function orderOfImages(journey: Journey, wanted: string, work: Promise<unknown>) {
    const order = new Set<string>();
    const ended = work.then(() => true);
    do {
        for (const [name, { spec }] of await journey.namespace.members().catch(() => [])) {
            const container = spec.containers.find(
                ({ name }) => name === journey.subject.container,
            );
            if (container?.image === wanted) order.add(name);
        }
    } while (!(await Promise.race([ended, sleep(300)])));
    return [...order];
}

export const newImage: Step = {
    title: "a new image is rolled out one member at a time, the preferred primary last",
    run: async (journey, context) => {
        const { subject, place } = journey;
        const wanted = subject.upgrade?.image ?? (await place.newImage(subject));
        if (wanted === undefined) {
            skip(context, "there is neither a second image nor a digest of this one");
        }
        const update = journey.up(subject.upgrade?.config ?? { image: wanted });
        const order = await orderOfImages(journey, wanted, update);
        expect(order).toHaveLength(3);
        expect(order.at(-1)).toBe(preferred(journey));
    },
};

export const switchover: Step = {
    title: "a switchover by configuration loses no transaction",
    run: async (journey) => {
        const primary = (await journey.followers()).find((each) => each !== preferred(journey))!;
        await journey.up({ primary });
        expect(await journey.leader()).toBe(primary);
    },
};

/** Waits until these members have other pods than before. */
const replaced = ({ namespace }: Journey, before: ReadonlyMap<string, Pod>, names: string[]) =>
    eventually(`${names.join(", ")} to have another pod`, 400, async () => {
        const pods = await namespace.members();
        return names.every(
            (name) => pods.get(name)!.metadata.uid !== before.get(name)!.metadata.uid,
        );
    });

export const deletedPods: Step = {
    title: "writes continue after the pod of a replica was deleted, and then that of the primary",
    run: async (journey) => {
        for (const name of [(await journey.followers())[0]!, await journey.leader()]) {
            const before = await journey.namespace.members();
            await journey.namespace.deletePod(name);
            await replaced(journey, before, [name]);
            await journey.ready();
        }
    },
};

export const killedPrimary: Step = {
    title: "writes continue after the primary's processes were killed",
    isShort: true,
    unless: ({ isFirstProcess }, { isOnThisMachine }) =>
        isFirstProcess && !isOnThisMachine
            ? "only its node can kill the first process of a container"
            : undefined,
    run: async (journey) => {
        const { namespace, subject } = journey;
        const kill = subject.isFirstProcess ? "killFromOutside" : "killContainer";
        expect(await namespace[kill](await journey.leader(), subject.container)).toBe(true);
        // Until then Kubernetes may report the member as ready.
        await sleep(3000);
    },
};

export const restartOfAll: Step = {
    title: "members restart one at a time, even if all are told to restart at once",
    run: async (journey) => {
        const { namespace, subject } = journey;
        const before = await namespace.members();
        const watch = watchReadiness(namespace, ({ status }) =>
            (status.containerStatuses ?? []).some(
                ({ name, state }) => name === subject.container && state?.running !== undefined,
            ),
        );
        await namespace.restartAll();
        await replaced(journey, before, [...before.keys()]);
        await journey.ready();
        expect(await watch.fewestReady()).toBeGreaterThanOrEqual(before.size - 1);
        expect((await journey.check()).longestGap).toBeLessThan(LONGEST_HAND_OVER);
    },
};
