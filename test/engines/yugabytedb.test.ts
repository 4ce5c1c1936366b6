// Conformance tests for YugabyteDB, on a simulator. They prove the order of steps, the commands and the refusals on real Kubernetes, and
// nothing about YugabyteDB itself.
import { conformance } from "../cluster/conformance.js";
import { yugabytedb } from "../cluster/subjects.js";

conformance(yugabytedb);
