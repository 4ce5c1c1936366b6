// The steps with faults, and with what the status and the alerts say about them.
import type { Step } from "../../harness/pods/journey.js";
import type { FaultSubject } from "../../harness/pods/faults.js";

export const faultSteps: Record<
    "postgresql" | "mysqlGroup" | "mysqlAsync" | "mongodb",
    Step<FaultSubject>[]
> = {
    postgresql: [],
    mysqlGroup: [],
    mysqlAsync: [],
    mongodb: [],
};
