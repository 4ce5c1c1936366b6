// PostgreSQL's jobs, and two commands for the pooler's pod:
//
//   node jobs.js pooler-users FILE    writes PgBouncer's list of users
//   node jobs.js pooler-follow FILE   keeps that list current

import { runJobs } from "../../../../pod/jobs/main";
import { NETWORK } from "../network";
import { prepareKine } from "./kine";
import { kineTable } from "./kine-table";
import { majorUpgradeVerbs } from "./major-upgrade";
import { membershipVerbs } from "./membership";
import { followPasswords, writePoolerUsers } from "./pooler-users";
import { probeVerbs } from "./probe";
import { resultVerbs } from "./result";
import { rotate } from "./rotation";
import { upgradeCheckVerbs } from "./upgrade-check";
import { usersVerbs } from "./users/verbs";

runJobs({
    membership: (job) => membershipVerbs(job, NETWORK),
    upgradeCheck: (job) => upgradeCheckVerbs(job, NETWORK),
    majorUpgrade: (job) => majorUpgradeVerbs(job, NETWORK),
    rotate: (job, passwords) => rotate(job, passwords, NETWORK),
    users: (job) => usersVerbs(job, NETWORK),
    result: (job) => resultVerbs(job, NETWORK),
    kine: {
        prepare: (job, password) => prepareKine(job, password, NETWORK),
        table: (...given) => kineTable(...given, NETWORK),
    },
    probe: probeVerbs,
    commands: {
        "pooler-users": (pod, [file = ""]) => writePoolerUsers(pod, file),
        "pooler-follow": (pod, [file = ""]) => followPasswords(pod, file, NETWORK),
    },
});
