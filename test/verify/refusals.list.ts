// The tests of refusals on a cluster of the user. Only `make verify` runs them, and it asks first.
import { usePlace } from "../harness/pods/place.js";
import { subjectOf, type ClusterTrial } from "./cluster.js";
import { trialOfEnvironment } from "./list.js";
import { clusterPlace } from "./place.js";
import { REFUSALS } from "./refusals/index.js";

const trial = trialOfEnvironment() as ClusterTrial;
usePlace(clusterPlace(trial));
REFUSALS[trial.engine](subjectOf(trial));
