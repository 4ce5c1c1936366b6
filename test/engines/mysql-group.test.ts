// Conformance tests for MySQL group replication.
import { conformance } from "../cluster/conformance.js";
import { mysqlGroup } from "../cluster/subjects.js";

conformance(mysqlGroup);
