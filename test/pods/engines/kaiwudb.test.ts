// Conformance tests for KaiwuDB, on a simulator. They prove the orchestration, and nothing about the database itself.
import { journey } from "../../harness/pods/journey.js";
import { SANDBOX } from "../../harness/pods/place.js";
import { promises } from "../steps/promises.js";
import { kaiwudb } from "../../harness/pods/subjects.js";

journey(kaiwudb, { steps: promises(kaiwudb, SANDBOX) });
