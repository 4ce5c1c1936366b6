// MySQL's asynchronous replication with all features on: the steps in which it differs from the group.
import { inSoak } from "../../harness/depth.js";
import { allFeatures } from "../../harness/pods/features.js";
import { journey } from "../../harness/pods/journey.js";
import { mysqlAsync } from "../../harness/pods/subjects.js";
import { engineSteps } from "../steps/engines.js";
import { faultSteps } from "../steps/faults.js";
import { featureSteps } from "../steps/features.js";
import { switchoverWithNodePort } from "../steps/node-port.js";
import { lostZone, lostDisk, olderCopy } from "../steps/outages.js";
import { killedPrimary, restartOfAll } from "../steps/restarts.js";
import { added, retired } from "../steps/scaling.js";
import { formed, adopted } from "../steps/stack.js";

journey(mysqlAsync, {
    features: allFeatures(mysqlAsync),
    steps: [
        formed,
        ...inSoak(added, retired),
        ...[switchoverWithNodePort, killedPrimary],
        ...inSoak(restartOfAll),
        ...featureSteps.mysqlAsync,
        ...engineSteps.mysqlAsync,
        ...faultSteps.mysqlAsync,
        ...inSoak(lostZone, lostDisk),
        ...[olderCopy, adopted],
    ],
});
