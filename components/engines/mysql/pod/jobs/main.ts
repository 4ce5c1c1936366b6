// The jobs of MySQL.

import { runJobs } from "../../../../pod/jobs/main";
import { NETWORK } from "../connection";
import { Servers } from "../servers";
import { prepareKine } from "./kine";
import { kineTable } from "./kine-table";
import { membershipVerbs } from "./membership";
import { probeVerbs } from "./probe";
import { resultVerbs } from "./result";
import { rotate } from "./rotation";
import { upgradeCheckVerbs } from "./upgrade-check";
import { usersVerbs } from "./users";

runJobs({
    membership: (job) => membershipVerbs({ job, servers: new Servers(job.pod, NETWORK) }),
    upgradeCheck: (job) => upgradeCheckVerbs(job, new Servers(job.pod, NETWORK)),
    rotate: (job, passwords) => rotate(job, new Servers(job.pod, NETWORK), passwords),
    users: (job) => usersVerbs(new Servers(job.pod, NETWORK)),
    result: (job) => resultVerbs(job, new Servers(job.pod, NETWORK)),
    kine: {
        prepare: (job, password) => prepareKine(job, new Servers(job.pod, NETWORK), password),
        table: (...given) => kineTable(...given, NETWORK),
    },
    probe: probeVerbs,
});
