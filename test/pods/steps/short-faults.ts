// Steps with faults that last for seconds: a frozen database, a network that is cut, one-way or slow, and an API server or DNS that does not
// answer. The journeys have each kind once. The soak has all of them for every engine.
//
// They prove nothing about a network with high latency and full bandwidth, which the sandbox cannot imitate.
import { expect } from "vitest";
import { disturbNetwork, healNetwork, type NetworkFault } from "../../../sandbox/index.js";
import { haveReportedSince } from "../../harness/pods/command.js";
import type { FaultSubject } from "../../harness/pods/faults.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import {
    eventually,
    type Pod,
    signalControlPlane,
    signalPod,
} from "../../harness/pods/kubernetes.js";
import { sleep } from "../../harness/pods/workload.js";

/** Duration of a fault. */
const FAULT_SECONDS = 15;
/** Limit for the time from the end of a fault to the next acknowledged write: 10 s, after the 2 s for which a write may hang. */
const BACK_SECONDS = 12;

export const podOf = async ({ namespace }: Journey, member: string): Promise<Pod> =>
    (await namespace.members()).get(member)!;

/** Waits until every member has joined. Reports from before this call do not count, because they may describe the time before a fault. */
export function rejoined({ namespace, subject }: Journey<FaultSubject>): Promise<void> {
    const since = Date.now();
    return eventually(
        "every member to have joined",
        180,
        async () => (await haveReportedSince(namespace, since)) && subject.allIn(namespace, 3),
    );
}

interface Fault {
    readonly begin: () => Promise<unknown>;
    readonly end: () => Promise<unknown>;
}

type Pods = Readonly<Record<"leader" | "follower", Pod>>;

function shortFault(what: string, faultOf: (pods: Pods, process: string) => Fault) {
    return {
        title: `writes continue and every member joins again after ${FAULT_SECONDS} s of ${what}`,
        run: async (journey) => {
            const { process } = journey.subject;
            const [leader, [follower]] = [await journey.leader(), await journey.followers()];
            const { begin, end } = faultOf(
                { leader: await podOf(journey, leader), follower: await podOf(journey, follower!) },
                process,
            );
            await begin()
                .then(() => sleep(FAULT_SECONDS * 1000))
                .finally(end);
            const ended = performance.now();
            // The first write may have begun during the fault.
            await journey.acceptsWrites();
            await journey.acceptsWrites();
            const back = (performance.now() - ended) / 1000;
            await rejoined(journey);
            expect(back).toBeLessThan(BACK_SECONDS);
        },
    } satisfies Step<FaultSubject>;
}

const frozen = (who: keyof Pods) =>
    shortFault(`a frozen ${who}`, (pods, process) => ({
        begin: () => signalPod(pods[who], process, "STOP"),
        end: () => signalPod(pods[who], process, "CONT"),
    }));

const network = (what: string, fault: NetworkFault, where: "everywhere" | "leader") =>
    shortFault(what, ({ leader }) => ({
        begin: () => disturbNetwork(fault, where === "leader" ? [leader.spec.nodeName] : undefined),
        end: healNetwork,
    }));

const leaderKilledWithout = (what: string, program: "kube-apiserver" | "coredns") =>
    shortFault(`${what} that does not answer while the leader is killed`, (pods, process) => ({
        begin: async () => {
            await signalControlPlane(program, "STOP");
            await signalPod(pods.leader, process, "KILL");
        },
        end: () => signalControlPlane(program, "CONT"),
    }));

export const frozenLeader = frozen("leader");
export const leaderCutOff = network("a leader's node without a network", "cut", "leader");
export const noApiServer = leaderKilledWithout("an API server", "kube-apiserver");

export const shortFaults: readonly Step<FaultSubject>[] = [
    frozenLeader,
    frozen("follower"),
    leaderCutOff,
    network("nodes that cannot reach each other", "cut", "everywhere"),
    network("a leader's node that sends but does not receive", "deaf", "leader"),
    network("a network of 2 Mbit/s", "slow", "everywhere"),
    noApiServer,
    leaderKilledWithout("a DNS", "coredns"),
];
