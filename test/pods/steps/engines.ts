// The steps that only one engine has.
import type { Step } from "../../harness/pods/journey.js";
import type { FaultSubject } from "../../harness/pods/faults.js";

export const engineSteps: Record<
    "postgresql" | "mysqlGroup" | "mysqlAsync" | "mongodb",
    Step<FaultSubject>[]
> = {
    postgresql: [],
    mysqlGroup: [],
    mysqlAsync: [],
    mongodb: [],
};
