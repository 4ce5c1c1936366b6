// Conformance tests for PostgreSQL with Patroni.
import { conformance } from "../cluster/conformance.js";
import { postgresql } from "../cluster/subjects.js";

conformance(postgresql);
