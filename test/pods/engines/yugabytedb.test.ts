// Conformance tests for YugabyteDB, on a simulator. They prove the order of steps, the commands and the refusals on real Kubernetes, and
// nothing about YugabyteDB itself.
import { journey } from "../../harness/pods/journey.js";
import { SANDBOX } from "../../harness/pods/place.js";
import { promises } from "../steps/promises.js";
import { yugabytedb } from "../../harness/pods/subjects.js";

journey(yugabytedb, { steps: promises(yugabytedb, SANDBOX) });
