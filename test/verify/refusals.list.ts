// The tests of refusals on a cluster of the user. Only `make verify` runs them, and it asks first.
import type { EngineName } from "../../components/specification/spec.js";
import { usePlace } from "../harness/pods/place.js";
import type { ClusterTrial } from "./cluster.js";
import { trialOfEnvironment } from "./list.js";
import { clusterPlace } from "./place.js";

/** Engines with refusal tests of their own. The others use refusals-of-all.ts. */
const FILES: Readonly<Partial<Record<EngineName, () => Promise<unknown>>>> = {
    cockroachdb: () => import("../pods/engines/cockroachdb-refusals.test.js"),
    kaiwudb: () => import("../pods/engines/cockroachdb-refusals.test.js"),
    mongodb: () => import("../pods/engines/mongodb-refusals.test.js"),
    yugabytedb: () => import("../pods/engines/yugabytedb-refusals.test.js"),
};

const trial = trialOfEnvironment() as ClusterTrial;
usePlace(clusterPlace(trial));
await (FILES[trial.engine] ?? (() => import("./refusals-of-all.js")))();
