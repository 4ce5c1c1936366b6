// MySQL with asynchronous replication: faults that last for seconds. No replica takes over, so writes wait until the leader is back.
import { faults } from "../cluster/faults.js";
import { mysqlAsync } from "../cluster/subjects.js";

faults(mysqlAsync, 1);
