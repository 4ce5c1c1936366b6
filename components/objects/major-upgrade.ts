// The jobs that upgrade the data to another major version, where members cannot be upgraded one by one. They run when all members have
// the new image.

import type * as k8s from "@pulumi/kubernetes";
import { allowedBy } from "../specification/allowances";
import type { CompleteSpec } from "../specification/spec";
import { at } from "../specification/input";
import { majorOf } from "../specification/series";
import { objectNames } from "../plan/names";
import type { MajorUpgradePlan } from "../pod/plans";
import { jobContainers } from "../engines/containers";
import { recordAccess } from "../engines/shared";
import { progressHooks } from "../running/progress";
import type { Running } from "../running/running";
import { registerAccount } from "./account";
import type { Cluster } from "./cluster";
import { ofUpdate, registerJob } from "./job";
import { LONGEST } from "./membership";

/** Whether the data may have another major version. After an upgrade the jobs stay, so that the next update has no change. */
function isNeeded({ version, adopt }: CompleteSpec, { record, reached }: Running): boolean {
    const known = record?.major || (at(reached?.specification, ["version"]) as string | undefined);
    const mayDiffer = known === undefined ? adopt : majorOf(known) !== majorOf(version);
    return mayDiffer || record?.upgrade !== undefined;
}

export interface MajorUpgrade {
    /** Everything that uses the database waits for this job. */
    readonly upgrade: k8s.batch.v1.Job;
    /** Only the end of the update waits for this one. It may take hours, in which the add-on backup must work. */
    readonly afterwards: k8s.batch.v1.Job;
}

export function registerMajorUpgrade(
    cluster: Cluster,
    running: Running | undefined,
): MajorUpgrade | undefined {
    const { engine, facts, spec, parent, connection } = cluster;
    if (!engine.majorUpgrade || !running || !isNeeded(spec, running)) return undefined;
    const name = `${objectNames(spec).membership}-major`;
    const plan: Omit<MajorUpgradePlan, "own"> = {
        timeout: spec.membershipTimeout,
        major: `${majorOf(spec.version)}`,
        isAnnounced: Boolean(running.record?.major),
        owners: allowedBy("owner", spec.allowChanges),
    };
    const account = registerAccount(cluster, cluster.metadata(name, "major-upgrade"), [
        recordAccess(facts),
    ]);
    const register = (after: Cluster, component: "major-upgrade" | "after-upgrade") =>
        registerJob(after, {
            name: `${spec.name}-${component}`,
            component,
            containers: jobContainers(engine, facts, component, { own: {} }, plan),
            env: ofUpdate("wantedMajor", plan.major),
            seconds: LONGEST * spec.membershipTimeout,
            // Another try could stop writes again.
            retries: 0,
            account,
            hooks:
                connection &&
                progressHooks({
                    ...{ connection, namespace: spec.namespace, labels: cluster.labels(component) },
                    ...{ placeOf: () => parent, keepsLastLine: true },
                }),
        });
    const upgrade = register(cluster, "major-upgrade");
    return { upgrade, afterwards: register(cluster.after([upgrade]), "after-upgrade") };
}
