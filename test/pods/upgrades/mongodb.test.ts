// MongoDB from the default series to the newest one, and through the loss of most of its disks.
import { mongodbImage } from "../../../sandbox/images/mongodb.js";
import { journey } from "../../harness/pods/journey.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { mongodb } from "../../harness/pods/subjects.js";
import { finalizedUpgrade } from "../steps/upgrades.js";
import { twoLostDisks } from "../mongodb/steps.js";

const [cluster, version] = ["series", "8.3.7"];
const image = mongodbImage(version);

journey(
    {
        ...mongodb,
        title: "MongoDB, upgrade to 8.3",
        cluster,
        client: mongodbClient(cluster),
        upgrade: { image, config: { version, image } },
    },
    {
        steps: [
            finalizedUpgrade("8.3", "the feature compatibility version is 8.3 and was 8.0"),
            twoLostDisks,
        ],
    },
);
