// The updates from released commits that test/pods/upgrades leaves out. For MongoDB, format 1 has only dumps, and no time to restore.
import { FORMAT_1, FORMAT_2 } from "../harness/pods/releases.js";
import { mongodb, mysqlAsync, mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { updateFrom } from "../pods/steps/releases.js";

for (const subject of [postgresql, mysqlAsync]) updateFrom(FORMAT_1, subject);
for (const subject of [mysqlGroup, mysqlAsync, mongodb]) updateFrom(FORMAT_2, subject);
