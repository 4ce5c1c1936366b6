// Tests of the add-on Kine on PostgreSQL, with the major upgrade from 17 to 18. kine.ts describes what they prove.
import { carriesKine } from "../cluster/kine.js";
import { NEW, OLD } from "../cluster/major-upgrade.js";
import { postgresql } from "../cluster/subjects.js";

carriesKine(postgresql, OLD, NEW);
