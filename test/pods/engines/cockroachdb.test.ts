// Conformance tests for CockroachDB, on a simulator. They prove the orchestration, and nothing about the database itself.
import { journey } from "../../harness/pods/journey.js";
import { SANDBOX } from "../../harness/pods/place.js";
import { promises } from "../steps/promises.js";
import { cockroachdb } from "../../harness/pods/subjects.js";

journey(cockroachdb, { steps: promises(cockroachdb, SANDBOX) });
