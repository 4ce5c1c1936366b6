// The program of KaiwuDB's jobs.

import { runJobs } from "../../../../pod/jobs/main";
import { membershipVerbs } from "../../../cockroachdb/pod/jobs/membership";
import { upgradeCheckVerbs } from "../../../cockroachdb/pod/jobs/upgrade-check";
import { KAIWUDB } from "./kaiwudb";
import { rotate } from "./rotation";
import { resultVerbs, usersVerbs } from "./users";

runJobs({
    membership: (job) => membershipVerbs(job, KAIWUDB),
    upgradeCheck: (job) => upgradeCheckVerbs(job, KAIWUDB),
    users: usersVerbs,
    result: resultVerbs,
    rotate,
});
