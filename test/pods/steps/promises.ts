// The promises that Quorum makes for every engine. `make verify` checks all of them on a user's cluster.
//
// The steps prove nothing about slower hardware or networks, or about large databases.
import type { Step } from "../../harness/pods/journey.js";
import type { Place } from "../../harness/pods/place.js";
import type { Subject } from "../../harness/pods/subject.js";
import { lostDisk, lostZone, outageOfAll } from "./outages.js";
import { deletedPods, killedPrimary, newImage, restartOfAll, switchover } from "./restarts.js";
import { added, failedJob, retired, returned } from "./scaling.js";
import { adopted, formed, largerDisks, largerMachines, unchanged } from "./stack.js";

export const promises = ({ leader }: Subject, { machines }: Place): Step[] => [
    ...[formed, unchanged, added, retired, returned, failedJob],
    ...(machines ? [largerDisks, largerMachines] : []),
    newImage,
    ...(leader ? [switchover] : []),
    ...[deletedPods, killedPrimary, restartOfAll, lostZone, outageOfAll, lostDisk, adopted],
];
