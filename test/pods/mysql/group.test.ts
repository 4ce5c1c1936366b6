// MySQL's group replication with all features on.
import { inSoak } from "../../harness/depth.js";
import { allFeatures } from "../../harness/pods/features.js";
import { journey } from "../../harness/pods/journey.js";
import { mysqlGroup } from "../../harness/pods/subjects.js";
import { engineSteps } from "../steps/engines.js";
import { faultSteps } from "../steps/faults.js";
import { featureSteps } from "../steps/features.js";
import { switchoverWithNodePort } from "../steps/node-port.js";
import { lostZone, outageOfAll, lostDisk } from "../steps/outages.js";
import { newImage, killedPrimary, restartOfAll } from "../steps/restarts.js";
import { added, retired, returned } from "../steps/scaling.js";
import { formed, adopted } from "../steps/stack.js";

journey(mysqlGroup, {
    features: allFeatures(mysqlGroup),
    steps: [
        ...[formed, added, retired],
        ...inSoak(returned, newImage),
        ...[switchoverWithNodePort, killedPrimary, restartOfAll],
        ...featureSteps.mysqlGroup,
        ...engineSteps.mysqlGroup,
        ...faultSteps.mysqlGroup,
        ...inSoak(lostZone),
        ...[outageOfAll, lostDisk, adopted],
    ],
});
