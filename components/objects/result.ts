// The last job of an update, which fails if the update's result does not hold (pod/jobs/result.ts).

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { objectNames } from "../plan/names";
import { usersOf } from "../plan/users";
import { resultContainers, settingsOf } from "../engines/result";
import { poolerAccess, recordAccess } from "../engines/shared";
import { progressHooks } from "../running/progress";
import type { Running } from "../running/running";
import { registerAccount } from "./account";
import type { Cluster } from "./cluster";
import { planHash } from "./files";
import { uidOf } from "./identity";
import { ofUpdate, registerJob } from "./job";
import { usersHashes } from "./users";

const COMPONENT = "result";

/** The time that the job gets for the logins of each user. */
const SECONDS_EACH = 1;

export interface ResultArgs {
    readonly running: Running | undefined;
    /** The jobs whose results it compares. It runs again after each of them. */
    readonly jobs: readonly k8s.batch.v1.Job[];
    /** The pooler's address, which is known when its instances are ready. Left out without that add-on. */
    readonly pooler: pulumi.Output<string> | undefined;
}

/** Registers the job, unless the cluster has nothing to compare: a job costs each update that runs it some seconds. */
export function registerResult(cluster: Cluster, { running, jobs, pooler }: ResultArgs): void {
    const { engine, facts, files, spec, connection } = cluster;
    if (!engine.choices.users) return;
    const hasSettings = settingsOf(engine, facts) !== undefined;
    if (!hasSettings && jobs.length === 0) return;
    const name = `${spec.name}-${COMPONENT}`;
    const names = objectNames(spec);
    const { userPasswords } = usersHashes(cluster, running);
    registerJob(cluster, {
        name,
        component: COMPONENT,
        containers: resultContainers(engine, facts, userPasswords !== ""),
        env: {
            ...ofUpdate("userPasswords", userPasswords),
            JOB_UIDS: pulumi.all(jobs.map(uidOf)).apply((uids) => uids.join(",")),
            // A server takes its settings when it starts.
            ...(hasSettings && { PODS: planHash(files.pods) }),
            ...(pooler && { POOLER: pooler }),
        },
        seconds: spec.membershipTimeout + SECONDS_EACH * usersOf(spec).length,
        // The program waits for a difference to end, and prints why it gives up.
        retries: 0,
        account: registerAccount(cluster, cluster.metadata(name, COMPONENT), [
            { apiGroup: "", resource: "secrets", names: [names.users], verbs: ["get"] },
            { apiGroup: "", resource: "configmaps", names: [names.reports], verbs: ["get"] },
            ...poolerAccess(engine, facts),
            // It notes a major upgrade whose indexes it has compared.
            { ...recordAccess(facts), ...(!engine.majorUpgrade && { verbs: ["get"] }) },
        ]),
        hooks:
            connection &&
            progressHooks({
                connection,
                namespace: spec.namespace,
                labels: cluster.labels(COMPONENT),
                placeOf: () => cluster.parent,
                keepsLastLine: true,
            }),
    });
}
