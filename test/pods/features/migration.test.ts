// A migration from PostgreSQL 16. The soak has MySQL, and larger data.
import { migration } from "../../harness/pods/migration.js";
import { postgresql } from "../../harness/pods/subjects.js";

migration("postgresql-16", postgresql, 10);
