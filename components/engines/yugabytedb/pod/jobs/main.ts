// YugabyteDB's jobs.

import { runJobs } from "../../../../pod/jobs/main";
import { NETWORK } from "../network";
import { prepareKine } from "./accounts";
import { membershipVerbs } from "./membership";
import { upgradeCheckVerbs } from "./upgrade-check";

runJobs({
    membership: (job) => membershipVerbs(job, NETWORK),
    upgradeCheck: (job) => upgradeCheckVerbs(job, NETWORK),
    kine: { prepare: prepareKine },
});
