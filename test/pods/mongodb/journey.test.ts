// MongoDB with all features on.
import { inSoak } from "../../harness/depth.js";
import { allFeatures } from "../../harness/pods/features.js";
import { journey } from "../../harness/pods/journey.js";
import { mongodb } from "../../harness/pods/subjects.js";
import { engineSteps } from "../steps/engines.js";
import { faultSteps } from "../steps/faults.js";
import { featureSteps } from "../steps/features.js";
import { lostZone, outageOfAll, lostDisk, olderCopy } from "../steps/outages.js";
import { newImage, switchover, killedPrimary, restartOfAll } from "../steps/restarts.js";
import { added, retired, returned } from "../steps/scaling.js";
import { formed, adopted } from "../steps/stack.js";

journey(mongodb, {
    features: allFeatures(mongodb),
    steps: [
        ...[formed, added, retired],
        ...inSoak(returned, newImage),
        ...[switchover, killedPrimary, restartOfAll],
        ...featureSteps.mongodb,
        ...engineSteps.mongodb,
        ...faultSteps.mongodb,
        ...inSoak(lostZone),
        ...[outageOfAll, lostDisk, olderCopy, adopted],
    ],
});
