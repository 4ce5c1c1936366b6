// One update from each released commit. The soak has the other engines.
import { FORMAT_1, FORMAT_2 } from "../../harness/pods/releases.js";
import { mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { stalled, updateFrom } from "../steps/releases.js";

updateFrom(FORMAT_1, mysqlGroup, [stalled]);
updateFrom(FORMAT_2, postgresql);
