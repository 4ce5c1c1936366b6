// PostgreSQL with all features on. This journey also has the steps whose code all engines share.
import { inSoak } from "../../harness/depth.js";
import { allFeatures } from "../../harness/pods/features.js";
import { journey } from "../../harness/pods/journey.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { engineSteps } from "../steps/engines.js";
import { faultSteps } from "../steps/faults.js";
import { featureSteps } from "../steps/features.js";
import { switchoverWithNodePort } from "../steps/node-port.js";
import { lostZone, outageOfAll, lostDisk, olderCopy } from "../steps/outages.js";
import { movingPrimary } from "../steps/pooler.js";
import { newImage, deletedPods, killedPrimary, restartOfAll } from "../steps/restarts.js";
import { added, retired, returned, failedJob } from "../steps/scaling.js";
import { formed, unchanged, adopted } from "../steps/stack.js";

journey(postgresql, {
    features: allFeatures(postgresql),
    steps: [
        ...[formed, unchanged, added, retired, returned],
        ...inSoak(failedJob),
        ...[newImage, switchoverWithNodePort, deletedPods, killedPrimary, restartOfAll],
        ...featureSteps.postgresql,
        ...engineSteps.postgresql,
        ...faultSteps.postgresql,
        ...[lostZone, outageOfAll, lostDisk, olderCopy],

        movingPrimary,
        adopted,
    ],
});
