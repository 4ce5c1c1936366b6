// MySQL with asynchronous replication: faults that last for seconds. No replica takes over, so writes wait until the leader is back.
import { faults } from "../cluster/faults.js";
import { interruptedDestroy } from "../cluster/interrupted-destroy.js";
import { mysqlAsync } from "../cluster/subjects.js";

faults(mysqlAsync, 1, interruptedDestroy);
