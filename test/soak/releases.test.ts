// The updates from released commits that test/pods/upgrades leaves out. For MongoDB, format 1 has only dumps, and no time to restore.
import { FORMAT_1, FORMAT_2 } from "../harness/pods/releases.js";
import { mongodb, mysqlAsync, mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { killedCarryOver, takenBack, updateFrom } from "../pods/steps/releases.js";

updateFrom(FORMAT_1, mysqlAsync);
updateFrom(FORMAT_1, postgresql, [killedCarryOver]);
updateFrom(FORMAT_2, postgresql, [takenBack(FORMAT_2), killedCarryOver]);
for (const subject of [mysqlGroup, mysqlAsync, mongodb]) updateFrom(FORMAT_2, subject);
