// Conformance tests for CockroachDB, on a simulator. They prove the orchestration, and nothing about the database itself.
import { conformance } from "../cluster/conformance.js";
import { cockroachdb } from "../cluster/subjects.js";

conformance(cockroachdb);
