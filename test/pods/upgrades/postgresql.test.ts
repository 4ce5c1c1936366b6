// PostgreSQL 17 to 18 in place, under writes, with backups and the pooler. The soak kills other things, at other times.
import { journey } from "../../harness/pods/journey.js";
import {
    killedUpgrade,
    ofVersion17,
    refusedUpgrades,
    UPGRADED_FEATURES,
} from "../steps/major-upgrade.js";

journey(ofVersion17, {
    features: UPGRADED_FEATURES,
    // In step `link`, the primary has converted its data, and the replicas have not.
    steps: [
        refusedUpgrades,
        killedUpgrade({ victim: "primary", step: "link", delay: 0 }, "before"),
    ],
});
