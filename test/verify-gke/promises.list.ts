// The promises on Google Cloud. Only `make verify-gke` runs them, and it asks first.
import { journey } from "../harness/pods/journey.js";
import { promises } from "../pods/steps/promises.js";
import { trialOfEnvironment } from "../verify/list.js";
import { googlePlace } from "./place.js";
import { cloudOf, type Trial } from "./trial.js";

const trial = trialOfEnvironment() as Trial;
const [subject, place] = [cloudOf(trial).subjectOf(trial.engine), googlePlace(trial)];
const steps = promises(subject, place).filter(({ title }) => title.includes(trial.only ?? ""));
journey(subject, { place, steps });
