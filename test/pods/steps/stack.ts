// Steps about the stack as a whole: its creation, an update without a change, larger machines and disks, and its destruction.
import { expect } from "vitest";
import type { Step } from "../../harness/pods/journey.js";
import { watchReadiness } from "../../harness/pods/kubernetes.js";
import { sleep } from "../../harness/pods/workload.js";

/** The first step of a journey. */
export const formed: Step = {
    title: "a cluster is formed; what is written through `write` is read through `read` and on every member",
    isShort: true,
    run: async (journey) => {
        await sleep(2000);
        expect(await journey.leader()).toBe(journey.member("a"));
        await journey.check();
        const [first] = journey.acknowledged;
        expect(await journey.client.ids(journey.hosts.read)).toContain(first);
    },
};

export const unchanged: Step = {
    title: "an update without a change changes nothing, and a refresh finds no drift",
    isCalm: true,
    run: async (journey) => {
        expect((await journey.up()).output).toMatch(/Resources:\n +\d+ unchanged\n/);
        const refreshed = await journey.stack.refresh("--expect-no-changes");
        expect(refreshed.output).toMatch(/Resources:\n +\d+ unchanged\n/);
        expect(refreshed.exitCode).toBe(0);
    },
};

export const largerDisks: Step = {
    title: "disks grow while the database runs, and the update ends when every file system has grown",
    run: async (journey) => {
        const before = await journey.namespace.diskSizes();
        await journey.up(journey.place.machines!.largerDisks);
        const after = await journey.namespace.diskSizes();
        expect(after.size).toBe(3);
        for (const [name, size] of after) expect(size).toBeGreaterThan(before.get(name)! * 1.8);
    },
};

export const largerMachines: Step = {
    title: "larger machines replace the old ones, with at most one member down at a time",
    run: async (journey) => {
        const watch = watchReadiness(journey.namespace);
        await journey.up(journey.place.machines!.larger);
        expect(await watch.fewestReady()).toBeGreaterThanOrEqual(2);
    },
};

export const adopted: Step = {
    title: "`pulumi destroy` keeps the data, and a new stack adopts it",
    run: (journey) =>
        journey.withoutWriter(async () => {
            const { place, stack, subject } = journey;
            await place.destroyKeepingData(stack, subject, (change) => journey.up(change));
            await journey.up({ adopt: true });
        }),
};
