// The add-on Kine on both engines: faults under two API servers, and changes under a whole Kubernetes.
import { afterAll, describe } from "vitest";
import { PREVIOUS_MYSQL } from "../../sandbox/images/mysql.js";
import { stopKubernetesOnKine } from "../../sandbox/kine.js";
import { NO_MICROMAMBA } from "../harness/lacks.js";
import { journey, type Step } from "../harness/pods/journey.js";
import { NEW, OLD } from "../harness/pods/major-upgrade.js";
import type { Config } from "../harness/pods/stack.js";
import { mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { seededFaults } from "../pods/steps/kine-faults.js";
import * as kine from "../pods/steps/kine.js";
import { lostZone } from "../pods/steps/outages.js";
import { killedPrimary, switchover } from "../pods/steps/restarts.js";

afterAll(stopKubernetesOnKine);

describe("faults", () => {
    const steps = [seededFaults(30)];
    journey({ ...postgresql, cluster: "kine-pgsql" }, { features: kine.withKine(), steps });
    const features = kine.withKine({ allowChanges: ["trust:kine"] });
    journey({ ...mysqlGroup, cluster: "kine-group" }, { features, steps });
});

// The clusters begin with an older version, whose image comes from conda-forge.
describe("changes", () => {
    const upgrade = (change: Config): Step => ({
        title: "a major upgrade loses no write",
        run: (cluster) => cluster.up(change),
    });
    const changes = (next: Config) => [switchover, lostZone, upgrade(next)].map(kine.underKine);
    journey(
        { ...postgresql, cluster: "kine-pgsql", lack: NO_MICROMAMBA },
        {
            features: kine.withKine(OLD, OLD.image),
            steps: [kine.withoutLogin, ...changes(NEW), kine.largeList],
        },
    );
    journey(
        { ...mysqlGroup, cluster: "kine-group", lack: NO_MICROMAMBA },
        {
            features: kine.withKine(
                { ...PREVIOUS_MYSQL, allowChanges: ["trust:kine,server"] },
                PREVIOUS_MYSQL.image,
            ),
            steps: [
                ...[kine.deletedInstance, kine.underKine(killedPrimary), kine.newKinePassword],
                ...changes({ image: mysqlGroup.image, version: mysqlGroup.config["version"] }),
                kine.largeList,
            ],
        },
    );
});
