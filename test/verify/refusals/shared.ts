// What the refusals of several engines have in common.
import { expect, test } from "vitest";
import { eventually } from "../../harness/pods/kubernetes.js";
import type { Config } from "../../harness/pods/stack.js";
import type { Subject } from "../../harness/pods/subject.js";
import { inOrder, openTrial, type Trial } from "../../harness/pods/trial.js";

/** Opens a trial, and registers its first test. */
export function created({ cluster, engine, container }: Subject, config: Config): Trial {
    const resources = { cpu: "50m", memory: "1Gi" };
    const all = { engine, replicas: 3, resources, ...config };
    const trial = openTrial({ cluster, images: [engine], container, config: all });
    test("a cluster is created", async () => {
        await trial.up();
        await trial.namespace.ready(all.replicas);
    });
    return trial;
}

/** Begins a scale-in to three members, and kills its job when `hasBegun` resolves to true. No member may be deleted or restarted. */
export async function abortScaleIn(trial: Trial, hasBegun: () => Promise<boolean>): Promise<void> {
    const before = await trial.everything();
    const running = trial.attempt({ replicas: 3 });
    await eventually("the retirement to begin", 180, hasBegun);
    await trial.killJob();
    expect((await running).exitCode).not.toBe(0);
    expect(await trial.everything()).toEqual(before);
}

/** Registers the test of a scale-in to three members, whose job logs these words in this order. */
export function scalesIn(trial: Trial, words: readonly string[]): void {
    test("scaling in logs each step, and removes a member only when the others have its data", async () => {
        await trial.up({ replicas: 3 });
        inOrder(await trial.jobLog(), [`retire ${trial.member("a", 1)}`, ...words]);
        await trial.namespace.ready(3);
    });
}
