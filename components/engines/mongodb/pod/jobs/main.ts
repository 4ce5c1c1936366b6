// MongoDB's jobs.

import { runJobs } from "../../../../pod/jobs/main";
import type { Job } from "../../../../pod/jobs/job";
import { sender } from "../connections";
import { ReplicaSet } from "../replica-set";
import { membershipVerbs } from "./membership";
import { resultVerbs } from "./result";
import { rotate } from "./rotation";
import { upgradeCheckVerbs } from "./upgrades";
import { usersVerbs } from "./users";

const setOf = ({ pod }: Job) => new ReplicaSet(pod, sender(pod));

runJobs({
    membership: (job) => membershipVerbs(job, setOf(job)),
    upgradeCheck: (job) => upgradeCheckVerbs(job, setOf(job)),
    rotate: (job, passwords) => rotate(job, setOf(job), passwords),
    users: (job) => usersVerbs(job, setOf(job)),
    result: (job) => resultVerbs(job, setOf(job)),
});
