// The features' steps with the other engines, larger data, and more kinds of changes and faults than test/pods has.
import { hash } from "node:crypto";
import { describe } from "vitest";
import { PREVIOUS_MYSQL } from "../../sandbox/images/mysql.js";

import { SEED } from "../harness/depth.js";
import { NO_MICROMAMBA } from "../harness/lacks.js";
import { allFeatures } from "../harness/pods/features.js";
import { journey, type Step } from "../harness/pods/journey.js";
import { NEW, OLD_IN_NEW_IMAGE } from "../harness/pods/major-upgrade.js";
import { migration } from "../harness/pods/migration.js";
import type { Config } from "../harness/pods/stack.js";
import type { Subject } from "../harness/pods/subject.js";
import { mongodb, mysqlAsync, mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { copied, restored, verified } from "../pods/steps/backup.js";

import * as major from "../pods/steps/major-upgrade.js";

import { fullPool, pooled } from "../pods/steps/pooler.js";
import { asAnnounced, failedRehearsal } from "../pods/steps/rehearsal.js";
import { newImage } from "../pods/steps/restarts.js";
import { newCertificate } from "../pods/steps/rotation.js";
import { added, retired } from "../pods/steps/scaling.js";
import { changedUsers } from "../pods/steps/users.js";

const update = (change: Config): Step => ({
    title: `the update ${JSON.stringify(change)} loses no write`,
    run: (cluster) => cluster.up(change),
});

/** A cluster that begins with an older version, whose image comes from conda-forge. */
const older = (subject: Subject, cluster: string): Subject => ({
    ...subject,
    cluster,
    lack: NO_MICROMAMBA,
});

const NEWER_MYSQL = { image: mysqlGroup.image, version: mysqlGroup.config["version"] };
const MORE_CONNECTIONS = { settings: { max_connections: "120" } };

describe("all features", () => {
    const throughPooler = [update(MORE_CONNECTIONS), newImage, added, retired].map(pooled);
    const routes: [Subject, Step[]][] = [
        [postgresql, [...throughPooler, fullPool]],
        [mysqlGroup, [verified, copied]],
        [mysqlAsync, [changedUsers, newCertificate, restored, verified, copied]],
        [mongodb, [verified, copied]],
    ];
    for (const [subject, steps] of routes)
        journey(subject, { features: allFeatures(subject), steps });
});

describe.each([
    { release: "postgresql-14", subject: postgresql, megabytes: 1000 },
    { release: "mysql-8.0", subject: mysqlAsync, megabytes: 100 },
    { release: "mysql-8.0", subject: mysqlGroup, megabytes: 1000 },
] as const)("migration from $release to $subject.title", ({ release, subject, megabytes }) =>
    migration(release, subject, megabytes),
);

describe(`major upgrades (seed ${SEED})`, () => {
    const names = Object.keys(major.SECONDS) as major.Kill["step"][];
    const steps = (Object.keys(major.KILLS) as major.Kill["victim"][]).map((victim) => {
        const [first, second] = hash("sha256", `${SEED} ${victim}`, "buffer");
        const step = names[first! % names.length]!;
        return major.killedUpgrade({ victim, step, delay: second! % major.SECONDS[step] }, "after");
    });
    journey(major.ofVersion17, { features: major.UPGRADED_FEATURES, steps });
});

describe("rehearsals", () => {
    const inApp = (statement: string) => ["--dbname=app", "--command", statement];
    journey(older(postgresql, "rehearsed"), {
        features: { images: [], config: { ...OLD_IN_NEW_IMAGE, replicas: 2 } },
        steps: [
            failedRehearsal(
                "vector",
                NEW,
                inApp("CREATE EXTENSION vector"),
                inApp("DROP EXTENSION vector"),
            ),
            asAnnounced({ ...NEW, allowChanges: [] }),
            asAnnounced({ ...NEW, allowChanges: [], image: `${NEW.image}-r1` }),
            asAnnounced({ resources: { cpu: "100m", memory: "640Mi" } }),
            asAnnounced(MORE_CONNECTIONS),
        ],
    });

    const removed = {
        settings: { mysql_native_password: "ON" },
        allowChanges: ["setting:mysql_native_password", "trust:server"],
    };
    // If this event ran in a copy, its data would differ after the change.
    const event = `CREATE TABLE ticks (id SERIAL);
        CREATE EVENT ticks ON SCHEDULE EVERY 1 SECOND DO INSERT INTO ticks VALUES ()`;
    journey(older(mysqlAsync, "my-rehearsed"), {
        features: {
            images: [PREVIOUS_MYSQL.image],
            config: { ...PREVIOUS_MYSQL, ...removed, replicas: 2 },
        },
        steps: [
            failedRehearsal("mysql_native_password", NEWER_MYSQL),
            asAnnounced({ ...NEWER_MYSQL, settings: undefined, allowChanges: [] }, event),
        ],
    });
});
