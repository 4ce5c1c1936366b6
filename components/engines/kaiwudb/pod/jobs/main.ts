// The program of KaiwuDB's jobs.

import { runJobs } from "../../../../pod/jobs/main";
import { membershipVerbs } from "../../../cockroachdb/pod/jobs/membership";
import { upgradeCheckVerbs } from "../../../cockroachdb/pod/jobs/upgrade-check";
import { KAIWUDB } from "./kaiwudb";

runJobs({
    membership: (job) => membershipVerbs(job, KAIWUDB),
    upgradeCheck: (job) => upgradeCheckVerbs(job, KAIWUDB),
});
