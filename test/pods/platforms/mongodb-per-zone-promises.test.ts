// Conformance tests for MongoDB over three Kubernetes clusters.
import { journey } from "../../harness/pods/journey.js";
import { promises } from "../steps/promises.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { PER_ZONE } from "../../harness/pods/per-zone-place.js";
import { EXISTING } from "../../harness/pods/per-zone.js";
import { mongodb } from "../../harness/pods/subjects.js";

const cluster = EXISTING.name;
const client = mongodbClient(cluster, PER_ZONE.namespaceOf(cluster));

const subject = { ...mongodb, title: "MongoDB, cluster per zone", cluster, client };
journey(subject, { place: PER_ZONE, steps: promises(subject, PER_ZONE) });
