// Steps in which agents die or hang, and in which a pod is deleted while its programs start.
import { expect, vi } from "vitest";
import type { FaultSubject } from "../../harness/pods/faults.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import {
    eventually,
    type Pod,
    processesOf,
    restartsOf,
    signalPod,
} from "../../harness/pods/kubernetes.js";
import { sleep } from "../../harness/pods/workload.js";
import { rejoined } from "./short-faults.js";

/** The name that Node.js gives its process. */
export const AGENT = "node-MainThread";

const withoutAgents = (what: string, signal: "STOP" | "KILL"): Step<FaultSubject> => ({
    title: `no write fails and no server restarts while all agents ${what}`,
    run: async (journey) => {
        const pods = async () => [...(await journey.namespace.members()).values()];
        const wanted = (await pods())
            .map(restartsOf)
            .map((restarts) => ({ ...restarts, agent: restarts["agent"]! + 1 }));
        await journey.acceptsWrites();
        for (const pod of await pods()) await signalPod(pod, AGENT, signal);
        await eventually("new agents", 180, async () =>
            (await pods()).every((pod, at) => restartsOf(pod)["agent"] === wanted[at]!.agent),
        );
        await rejoined(journey);
        expect((await pods()).map(restartsOf)).toEqual(wanted);
        expect((await journey.acceptsWrites()).failures).toEqual([]);
    },
});

export const deadAgents = withoutAgents("die", "KILL");
export const hangingAgents = withoutAgents("hang", "STOP");

/** Deletes a member's next pod while a program starts in it. The program is held for a moment, as on a starved node. */
async function deleteDuringStart(
    { namespace }: Journey,
    member: string,
    program: string,
    restart: () => Promise<unknown>,
    undo?: () => Promise<unknown>,
): Promise<void> {
    const podNow = async () => (await namespace.members()).get(member);
    const successorOf = ({ metadata }: Pod) =>
        vi.waitUntil(() => podNow().then((pod) => pod?.metadata.uid !== metadata.uid && pod), {
            timeout: 60_000,
            interval: 100,
        });
    const old = (await podNow())!;
    await restart();
    const pod = await successorOf(old);
    const pid = await vi.waitUntil(async () => (await processesOf(pod, program))[0], {
        timeout: 60_000,
        interval: 5,
    });
    process.kill(pid, "SIGSTOP");
    await undo?.();
    await namespace.deletePod(member);
    await sleep(3000);
    await signalPod(pod, program, "CONT");
    await successorOf(pod);
}

export const deletedWhileAgentStarts: Step<FaultSubject> = {
    title: "a pod ends within a minute if it is deleted while its agent starts, and its database has no image yet",
    run: async (journey) => {
        const { namespace, subject, config } = journey;
        const member = (await journey.followers())[0]!;
        const setImage = (to: string) => () =>
            namespace.kubectl(
                "set",
                "image",
                `statefulset/${member}`,
                `${subject.container}=${to}`,
            );
        const undo = setImage(config["image"] as string);
        await deleteDuringStart(journey, member, AGENT, setImage("localhost/absent:1"), undo);
    },
};

export const deletedWhileServerStarts: Step<FaultSubject> = {
    title: "a pod ends within a minute if it is deleted while its server starts",
    run: async (journey) => {
        const member = (await journey.followers())[0]!;
        await deleteDuringStart(journey, member, journey.subject.process, () =>
            journey.namespace.deletePod(member),
        );
    },
};
