// The job that upgrades the data to another major version, where members cannot be upgraded one by one. It runs when all members have
// the new image. Everything that uses the database waits for it.

import type * as k8s from "@pulumi/kubernetes";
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

/** Whether the data has another major version. After an upgrade the job stays, so that the next update has no change. */
function isNeeded(major: number, { record, reached }: Running): boolean {
    const versions = [record?.major, at(reached?.specification, ["version"])];
    const isOther = (version: unknown) => version && majorOf(version as string) !== major;
    return record?.upgrade !== undefined || versions.some(isOther);
}

export function registerMajorUpgrade(
    cluster: Cluster,
    running: Running | undefined,
): k8s.batch.v1.Job[] {
    const { engine, facts, spec, parent, connection } = cluster;
    const major = majorOf(spec.version);
    if (!engine.majorUpgrade || !running || !isNeeded(major, running)) return [];
    const component = "major-upgrade";
    const name = `${objectNames(spec).membership}-major`;
    const plan: Omit<MajorUpgradePlan, "own"> = {
        timeout: spec.membershipTimeout,
        major: `${major}`,
    };
    const job = registerJob(cluster, {
        name,
        component,
        containers: jobContainers(engine, facts, component, { own: {} }, plan),
        env: ofUpdate("wantedMajor", plan.major),
        seconds: LONGEST * spec.membershipTimeout,
        // Another try could stop writes again.
        retries: 0,
        account: registerAccount(cluster, cluster.metadata(name, component), [recordAccess(facts)]),
        hooks:
            connection &&
            progressHooks({
                ...{ connection, namespace: spec.namespace, labels: cluster.labels(component) },
                ...{ placeOf: () => parent, keepsLastLine: true },
            }),
    });
    return [job];
}
