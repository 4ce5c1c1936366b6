// The promises on a cluster of the user. Only `make verify` runs them, and it asks first.
import { journey } from "../harness/pods/journey.js";
import { promises } from "../pods/steps/promises.js";
import { subjectOf, type ClusterTrial } from "./cluster.js";
import { trialOfEnvironment } from "./list.js";
import { clusterPlace } from "./place.js";

const trial = trialOfEnvironment() as ClusterTrial;
const [subject, place] = [subjectOf(trial), clusterPlace(trial)];
const steps = promises(subject, place).filter(({ title }) => title.includes(trial.only ?? ""));
journey(subject, { place, steps });
