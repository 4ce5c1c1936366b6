// The program of CockroachDB's jobs.

import { runJobs } from "../../../../pod/jobs/main";
import { COCKROACHDB } from "./cockroachdb";
import { membershipVerbs } from "./membership";
import { upgradeCheckVerbs } from "./upgrade-check";

runJobs({
    membership: (job) => membershipVerbs(job, COCKROACHDB),
    upgradeCheck: (job) => upgradeCheckVerbs(job, COCKROACHDB),
});
