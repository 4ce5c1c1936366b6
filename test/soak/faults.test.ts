// Every short fault and every fault of the agents on every engine, in random order. The journeys have each kind once.
import { describe } from "vitest";
import { SEED } from "../harness/depth.js";
import type { FaultSubject } from "../harness/pods/faults.js";
import { allFeatures } from "../harness/pods/features.js";
import { journey, type Step } from "../harness/pods/journey.js";
import { mongodb, mysqlAsync, mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { sleep } from "../harness/pods/workload.js";
import {
    deadAgents,
    deletedWhileAgentStarts,
    deletedWhileServerStarts,
    hangingAgents,
} from "../pods/steps/dead-agents.js";
import { largeTransactions } from "../pods/steps/group-faults.js";
import { interruptedDestroy } from "../pods/steps/interruptions.js";
import { rejoined, shortFaults } from "../pods/steps/short-faults.js";
import { shuffled } from "./order.js";

const leaderLostLast: Step<FaultSubject> = {
    title: "the replicas take over by themselves from a leader that lost its disk after they lost power",
    run: async (cluster) => {
        const { namespace, place } = cluster;
        const [leader, replicas] = [await cluster.leader(), await cluster.followers()];
        for (const each of replicas) await place.power!.off(namespace, each);
        // Long enough for the leader to notice.
        await sleep(6000);
        await namespace.loseDisk(leader);
        for (const each of replicas) await place.power!.on(namespace, each);
        await rejoined(cluster);
    },
};

const SHARED = [
    ...shortFaults,
    ...[deadAgents, hangingAgents, deletedWhileAgentStarts, deletedWhileServerStarts],
];
const ROUTES: [FaultSubject, Step<FaultSubject>[]][] = [
    [postgresql, [...SHARED, leaderLostLast]],
    [mysqlGroup, [...SHARED, interruptedDestroy, largeTransactions]],
    [mysqlAsync, SHARED],
    [mongodb, SHARED],
];

describe.each(ROUTES)(`seed ${SEED}`, async (subject, steps) => {
    journey(subject, { features: allFeatures(subject), steps: await shuffled(steps) });
});
