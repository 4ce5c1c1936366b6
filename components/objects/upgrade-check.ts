// The check before members are restarted: a job that must succeed before the first member is changed. It asks the running database
// whether the other members are present and have caught up. Before an upgrade, it also checks what the engine's documents require. It
// fails if a restart would do harm. Before the database cluster is formed, there is nothing to check.

import type * as k8s from "@pulumi/kubernetes";
import { allowedBy } from "../specification/allowances";
import { objectNames } from "../plan/names";
import type { UpgradeCheckPlan } from "../pod/plans";
import { WORK_SECONDS } from "../pod/stops";
import { jobContainers } from "../engines/containers";
import { recordAccess } from "../engines/shared";
import { registerAccount } from "./account";
import type { Cluster } from "./cluster";
import { ofUpdate, registerJob } from "./job";

/** Time limit of the check, in seconds. The check waits for an election. Its wait for long work comes on top. */
const SECONDS = 300;

/** Registers the job, which members wait for. It runs again when their pods or its plan change. */
export function registerUpgradeCheck(cluster: Cluster): k8s.batch.v1.Job {
    const { engine, facts, files, spec } = cluster;
    const name = `${objectNames(spec).membership}-upgrade`;
    const component = "upgrade-check";
    const mayBeAway = allowedBy("membersAway", spec.allowChanges);
    const plan: Omit<UpgradeCheckPlan, "own"> = { timeout: SECONDS, mayBeAway };
    // The reports say whether the disks have room for a major upgrade.
    const reports = { apiGroup: "", resource: "configmaps", names: [objectNames(spec).reports] };
    const access = [
        recordAccess(facts),
        ...(engine.majorUpgrade ? [{ ...reports, verbs: ["get"] }] : []),
    ];
    return registerJob(cluster, {
        name,
        component,
        containers: jobContainers(engine, facts, component, engine.upgradeCheck(facts), plan),
        env: ofUpdate("pods", files.roles),
        seconds: SECONDS + WORK_SECONDS,
        retries: 0,
        account: registerAccount(cluster, cluster.metadata(name, component), access),
    });
}
