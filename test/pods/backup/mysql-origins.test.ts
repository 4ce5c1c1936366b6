// MySQL clusters that start as a copy of an older server, or of a running cluster.
import { origins } from "../../harness/pods/origins.js";
import { mysqlAsync, mysqlGroup } from "../../harness/pods/subjects.js";

origins([
    { release: "mysql-8.0", subject: mysqlAsync, megabytes: 100 },
    { release: "mysql-8.0", subject: mysqlGroup, megabytes: 1000 },
]);
