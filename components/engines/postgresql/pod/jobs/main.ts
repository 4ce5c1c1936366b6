// PostgreSQL's jobs, and two commands for the pooler's pod:
//
//   node jobs.js pooler-users FILE    writes PgBouncer's list of users
//   node jobs.js pooler-follow FILE   keeps that list current

import { runJobs } from "../../../../pod/jobs/main";
import { networkOf } from "../network";
import { kineRevisions, prepareKine } from "./kine";
import { majorUpgradeVerbs } from "./major-upgrade";
import { membershipVerbs } from "./membership";
import { followPasswords, writePoolerUsers } from "./pooler-users";
import { probeVerbs } from "./probe";
import { resultVerbs } from "./result";
import { rotate } from "./rotation";
import { upgradeCheckVerbs } from "./upgrade-check";
import { usersVerbs } from "./users/verbs";

runJobs({
    membership: (job) => membershipVerbs(job, networkOf(job.pod)),
    upgradeCheck: (job) => upgradeCheckVerbs(job, networkOf(job.pod)),
    majorUpgrade: (job) => majorUpgradeVerbs(job, networkOf(job.pod)),
    rotate: (job, passwords) => rotate(job, passwords, networkOf(job.pod)),
    users: (job) => usersVerbs(job, networkOf(job.pod)),
    result: (job) => resultVerbs(job, networkOf(job.pod)),
    prepareKine: (job, password) => prepareKine(job, password, networkOf(job.pod)),
    kineRevisions: (pod, ...login) => kineRevisions(pod, ...login, networkOf(pod)),
    probe: probeVerbs,
    commands: {
        "pooler-users": (pod, [file = ""]) => writePoolerUsers(pod, file),
        "pooler-follow": (pod, [file = ""]) => followPasswords(pod, file, networkOf(pod)),
    },
});
