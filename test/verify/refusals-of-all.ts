// The tests of refusals for engines that have none of their own.
import { test } from "vitest";
import { changedByHand } from "../harness/pods/by-hand.js";
import { openTrial } from "../harness/pods/trial.js";
import { subjectOf, type ClusterTrial } from "./cluster.js";
import { trialOfEnvironment } from "./list.js";

const { cluster, engine, image, container, config } = subjectOf(
    trialOfEnvironment() as ClusterTrial,
);
const trial = openTrial({
    cluster,
    images: [engine],
    container,
    config: { ...config, engine, image },
});

test("a cluster is created", async () => {
    await trial.up();
    await trial.namespace.ready(3);
});

changedByHand(trial);
