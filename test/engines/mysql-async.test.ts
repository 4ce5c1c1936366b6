// Conformance tests for MySQL with one primary and asynchronous replicas.
import { conformance } from "../cluster/conformance.js";
import { mysqlAsync } from "../cluster/subjects.js";

conformance(mysqlAsync);
