// PostgreSQL clusters that start as a copy of an older server, or of a running cluster.
import { origins } from "../../harness/pods/origins.js";
import { postgresql } from "../../harness/pods/subjects.js";

origins([
    { release: "postgresql-16", subject: postgresql, megabytes: 100 },
    { release: "postgresql-14", subject: postgresql, megabytes: 1000 },
]);
