// The steps with faults, and with what the status and the alerts say about them. Each kind of fault is on the engine where it tells most.
import { inSoak } from "../../harness/depth.js";
import type { FaultSubject } from "../../harness/pods/faults.js";
import type { Step } from "../../harness/pods/journey.js";
import { forwardedPort, lookedAt, pipedSql, restoredBeside, restoredInPlace } from "./commands.js";
import { deadAgents, deletedWhileServerStarts } from "./dead-agents.js";
import {
    errantTransactions,
    largeTransactions,
    lockedReplicas,
    lockedSuccessor,
} from "./group-faults.js";
import { fullQuota, interruptedDestroy, killedUpdate } from "./interruptions.js";
import { runbooks, scraped } from "./metrics.js";
import { rogueMember, rogueTarget } from "./rogue-servers.js";
import { frozenLeader, leaderCutOff, noApiServer } from "./short-faults.js";
import { deletedClaim, lostNode, scaledToZero } from "./status.js";

export const faultSteps: Record<
    "postgresql" | "mysqlGroup" | "mysqlAsync" | "mongodb",
    Step<FaultSubject>[]
> = {
    postgresql: [
        ...[scraped, rogueTarget, runbooks],
        ...[lookedAt, pipedSql, forwardedPort, restoredInPlace],
        ...[scaledToZero, deletedClaim, leaderCutOff, deadAgents, killedUpdate],
    ],
    mysqlGroup: [
        ...[scraped, rogueTarget, restoredBeside],
        ...[frozenLeader, noApiServer, ...inSoak(rogueMember)],
        ...[lockedReplicas, lockedSuccessor, errantTransactions, ...inSoak(largeTransactions)],
    ],
    mysqlAsync: [interruptedDestroy],
    mongodb: [scraped, rogueTarget, deletedWhileServerStarts, lostNode, fullQuota],
};
