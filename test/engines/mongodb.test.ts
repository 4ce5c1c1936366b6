// Conformance tests for MongoDB.
import { conformance } from "../cluster/conformance.js";
import { mongodb } from "../cluster/subjects.js";

conformance(mongodb);
