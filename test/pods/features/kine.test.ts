// The add-on Kine on PostgreSQL. The soak has MySQL and more faults, and test/servers/kine has Kine's table on each engine.
import { afterAll } from "vitest";
import { stopKubernetesOnKine } from "../../../sandbox/kine.js";
import { journey } from "../../harness/pods/journey.js";
import { postgresql } from "../../harness/pods/subjects.js";
import {
    deletedInstance,
    newKinePassword,
    removedKine,
    underKine,
    withKine,
} from "../steps/kine.js";
import { killedPrimary } from "../steps/restarts.js";

afterAll(stopKubernetesOnKine);

journey(
    { ...postgresql, cluster: "kine-pgsql" },
    {
        features: withKine(),
        steps: [deletedInstance, underKine(killedPrimary), newKinePassword, removedKine],
    },
);
