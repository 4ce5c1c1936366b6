// The steps that only one engine has.
import type { Step } from "../../harness/pods/journey.js";
import { fromOutside, staleMember } from "../mongodb/steps.js";
import { failover, handoverWithXa } from "../mysql/async-steps.js";
import { missingRow, scheduledEvents } from "../mysql/steps.js";
import { lostSlot, rebuilt } from "../postgresql/steps.js";

export const engineSteps: Record<"postgresql" | "mysqlGroup" | "mysqlAsync" | "mongodb", Step[]> = {
    postgresql: [lostSlot, rebuilt],
    mysqlGroup: [scheduledEvents, missingRow],
    mysqlAsync: [handoverWithXa, failover],
    mongodb: [fromOutside, staleMember],
};
