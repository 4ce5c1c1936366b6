// The first conformance test for MongoDB and the simulated engines, so that every test run forms such clusters. beginnings-cockroach.test.ts runs at
// the same time as this file. The other engines form clusters in torture.test.ts, gke.test.ts and cluster-per-zone.test.ts. All conformance
// tests: `make test ARGS="engines simulators"`.
import { conformance } from "./conformance.js";
import { mongodb, yugabytedb } from "./subjects.js";

conformance(mongodb, "beginning");
conformance(yugabytedb, "beginning");
