// The simulated engines are formed, grown, shrunk and upgraded. That proves the order of steps and the commands on real Kubernetes, and
// nothing about the databases themselves. CockroachDB shares KaiwuDB's code, whose tutorial grows and shrinks a cluster.
import { inSoak } from "../../harness/depth.js";
import { journey } from "../../harness/pods/journey.js";
import { releaseOf } from "../../harness/pods/place.js";
import type { Subject } from "../../harness/pods/subject.js";
import { cockroachdb, yugabytedb } from "../../harness/pods/subjects.js";
import { added, retired } from "../steps/scaling.js";
import { formed } from "../steps/stack.js";
import { finalizedUpgrade } from "../steps/upgrades.js";

/** A subject that begins with the version `from`. */
function upgrading(subject: Subject, from: string, to: string): Subject {
    const [old, next] = [releaseOf(subject.engine, from), releaseOf(subject.engine, to)];
    return {
        ...subject,
        image: old.image,
        config: { ...subject.config, ...old },
        upgrade: { image: next.image, config: next },
        scale: { ...subject.scale, out: 4 },
    };
}

journey(upgrading(cockroachdb, "25.4.9", "26.2.2"), {
    steps: [
        ...[formed, ...inSoak(added, retired)],
        finalizedUpgrade("26.2", "the upgrade to 26.2 is finalized"),
    ],
});

journey(upgrading(yugabytedb, "2025.2.3.0-b149", "2026.1.0.1-b1"), {
    steps: [
        ...[formed, added, retired],
        finalizedUpgrade("2026.1.0.1", "2026.1.0.1 is finalized: there is no way back"),
    ],
});
