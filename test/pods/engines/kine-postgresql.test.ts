// Tests of the add-on Kine on PostgreSQL, with the major upgrade from 17 to 18. kine.ts describes what they prove.
import { carriesKine } from "../../harness/pods/kine.js";
import { NEW, OLD } from "../../harness/pods/major-upgrade.js";
import { postgresql } from "../../harness/pods/subjects.js";

// An operator may set this limit for applications. With it, Kine's watches would miss a write that commits late.
const from = { ...OLD, settings: { lock_timeout: "1s" } };

carriesKine(postgresql, from, NEW);
