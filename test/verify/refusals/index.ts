// The refusals and rollbacks of each engine. A refusal deletes and restarts nothing. The tests of an engine build on one another.
import type { EngineName } from "../../../components/specification/spec.js";
import type { Subject } from "../../harness/pods/subject.js";
import { changedByHand } from "./by-hand.js";
import { COCKROACHDB, familyRefusals, KAIWUDB } from "./cockroachdb.js";
import { mongodbRefusals } from "./mongodb.js";
import { yugabytedbRefusals } from "./yugabytedb.js";

/** Each function registers the tests. */
export const REFUSALS: Readonly<Record<EngineName, (subject: Subject) => void>> = {
    cockroachdb: (subject) => familyRefusals(subject, COCKROACHDB),
    kaiwudb: (subject) => familyRefusals(subject, KAIWUDB),
    mongodb: mongodbRefusals,
    mysql: changedByHand,
    postgresql: changedByHand,
    yugabytedb: yugabytedbRefusals,
};
