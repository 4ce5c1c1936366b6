// Conformance tests for MongoDB over three Kubernetes clusters.
import { conformance } from "../cluster/conformance.js";
import { mongodbClient } from "../cluster/mongodb-in-sandbox.js";
import { PER_ZONE } from "../cluster/per-zone-place.js";
import { EXISTING } from "../cluster/per-zone.js";
import { mongodb } from "../cluster/subjects.js";

const cluster = EXISTING.name;
const client = mongodbClient(cluster, PER_ZONE.namespaceOf(cluster));

conformance({ ...mongodb, title: "MongoDB, cluster per zone", cluster, client }, "whole", PER_ZONE);
