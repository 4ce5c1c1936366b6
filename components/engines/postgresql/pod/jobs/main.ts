// PostgreSQL's jobs.

import { runJobs } from "../../../../pod/jobs/main";
import { networkOf } from "../network";
import { prepareKine } from "./kine";
import { upgradeMajor } from "./major-upgrade";
import { membershipVerbs } from "./membership";
import { rotate } from "./rotation";
import { upgradeCheckVerbs } from "./upgrade-check";
import { usersVerbs } from "./users/verbs";

runJobs({
    membership: (job) => membershipVerbs(job, networkOf(job.pod)),
    upgradeCheck: (job) => upgradeCheckVerbs(job, networkOf(job.pod)),
    upgradeMajor: (job) => upgradeMajor(job, networkOf(job.pod)),
    rotate: (job, passwords) => rotate(job, passwords, networkOf(job.pod)),
    users: (job) => usersVerbs(job, networkOf(job.pod)),
    prepareKine: (job, password) => prepareKine(job, password, networkOf(job.pod)),
});
