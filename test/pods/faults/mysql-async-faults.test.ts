// MySQL with asynchronous replication: faults that last for seconds. No replica takes over, so writes wait until the leader is back.
import { faults } from "../../harness/pods/faults.js";
import { interruptedDestroy } from "../../harness/pods/interrupted-destroy.js";
import { mysqlAsync } from "../../harness/pods/subjects.js";

faults(mysqlAsync, 1, interruptedDestroy);
