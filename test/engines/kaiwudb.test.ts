// Conformance tests for KaiwuDB, on a simulator. They prove the orchestration, and nothing about the database itself.
import { conformance } from "../cluster/conformance.js";
import { kaiwudb } from "../cluster/subjects.js";

conformance(kaiwudb);
