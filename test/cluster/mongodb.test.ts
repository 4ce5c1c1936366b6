// Conformance tests for MongoDB.
import { conformance } from "./conformance.js";
import { mongodb } from "./subjects.js";

conformance(mongodb);
