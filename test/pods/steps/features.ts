// The steps for users, passwords, the pooler and backups.
import type { Step } from "../../harness/pods/journey.js";
import type { FaultSubject } from "../../harness/pods/faults.js";

export const featureSteps: Record<
    "postgresql" | "mysqlGroup" | "mysqlAsync" | "mongodb",
    Step<FaultSubject>[]
> = {
    postgresql: [],
    mysqlGroup: [],
    mysqlAsync: [],
    mongodb: [],
};
