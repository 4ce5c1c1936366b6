// The steps for users, passwords, the pooler and backups.
import { inSoak } from "../../harness/depth.js";
import type { Step } from "../../harness/pods/journey.js";
import type { FaultSubject } from "../../harness/pods/faults.js";
import {
    baseFromSecondary,
    lostArchiveSlot,
    restored,
    storeAway,
    verified,
    wholeArchive,
} from "./backup.js";
import { newCertificate, newPasswords } from "./rotation.js";
import { changedUsers, confinedUsers } from "./users.js";

/** Each engine has code of its own for these. */
const OF_EACH_ENGINE = [changedUsers, newPasswords, newCertificate, wholeArchive, restored];

export const featureSteps: Record<
    "postgresql" | "mysqlGroup" | "mysqlAsync" | "mongodb",
    Step<FaultSubject>[]
> = {
    postgresql: [...OF_EACH_ENGINE, confinedUsers, storeAway, verified, lostArchiveSlot],
    mysqlGroup: OF_EACH_ENGINE,
    mysqlAsync: [...inSoak(newPasswords), wholeArchive],
    mongodb: [...OF_EACH_ENGINE, baseFromSecondary],
};
