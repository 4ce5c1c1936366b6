// All promises on the simulated engines. That proves the orchestration, and nothing about the databases themselves.
import { journey } from "../harness/pods/journey.js";
import { SANDBOX } from "../harness/pods/place.js";
import { cockroachdb, kaiwudb, yugabytedb } from "../harness/pods/subjects.js";
import { promises } from "../pods/steps/promises.js";

for (const subject of [cockroachdb, kaiwudb, yugabytedb]) {
    journey(subject, { steps: promises(subject, SANDBOX) });
}
