// The original of a rehearsal: its pending change, and the place of the results.

import { Failure } from "../../cli/failure";
import { type Kubernetes, unless } from "../../cli/kubernetes";
import { diskSizesOf } from "../../components/plan/disks";
import { clusterLabels, objectNames } from "../../components/plan/names";
import { messageOf, Refused } from "../../components/pod/log";
import { type AcceptedSpec, reviveSpec } from "../../components/rules/accept";
import { findChanges, planned, refusals } from "../../components/rules/changes";
import { ChangeRefusedError } from "../../components/rules/remarks";
import { acceptPlaced } from "../../components/rules/places";
import { changeBetween, isDataAhead, whyNoRehearsal } from "../../components/rules/rehearsal";
import type { ClientSettings } from "../../components/running/client";
import { readRehearsals, type Rehearsal } from "../../components/running/rehearsals";
import { lookAt, type Running } from "../../components/running/running";
import { Refusal } from "../../components/specification/refusal";
import type { CompleteSpec } from "../../components/specification/spec";
import { copyOf } from "./copy";

/** Thrown if there is no change that can be rehearsed. Nothing was created. */
export class NoRehearsalError extends Refusal {}

/** The number of results that stay. */
const KEPT = 20;

const JOBS_OF_UPDATES = ["membership", "upgrade-check", "major-upgrade"];

/** @internal */
export type Pending = Awaited<ReturnType<typeof pendingChange>>;

/**
 * Finds the change between what the cluster has reached and what is asked, and plans a copy in `namespace` for it.
 *
 * @internal
 */
export async function pendingChange(
    asked: AcceptedSpec,
    settings: ClientSettings,
    namespace: string,
) {
    const refuse = (reasons: readonly string[]) =>
        new NoRehearsalError(`${asked.spec.name} cannot be rehearsed: ${reasons.join("; ")}.`);
    const unfit = whyNoRehearsal(asked.spec, asked.engine);
    if (unfit.length > 0) throw refuse(unfit);
    const running = await lookAt(settings, asked.spec).catch((error: unknown) => {
        if (error instanceof Refused) throw refuse([error.message]);
        throw new Failure(
            `${asked.spec.name} cannot be read from Kubernetes: ${messageOf(error)}. Check the network and the login.`,
        );
    });
    if (!running.reached) {
        throw refuse([
            `no update has completed in namespace ${asked.spec.namespace}. Check the context, or run pulumi up`,
        ]);
    }
    const reached = reviveSpec(running.reached.specification);
    const wanted = acceptPlaced(asked.input, running, asked.wording).spec;
    const change = changeBetween(reached, wanted);
    if (!change) {
        throw refuse([
            "it has the version, the image, the settings and the resources of its configuration. Change one of them first",
        ]);
    }
    const obstacles = obstaclesOf(running, reached, wanted);
    if (obstacles.length > 0) throw refuse(obstacles);
    const diskSize = diskSizesOf(reached, planned(reached).plan, running).largest;
    const copy = copyOf(reached, wanted, { namespace, diskSize });
    const [before, after] = [copy.before.spec, copy.after.spec];
    if (!changeBetween(before, after)) {
        throw refuse([
            `${change.text} would act outside of the copy, so the copy does not take it: apply it without a rehearsal`,
        ]);
    }
    const refused = refusals(findChanges(before, after), after.allowChanges);
    if (refused.length > 0) throw new ChangeRefusedError(refused);
    return { reached, change, copy, queries: wanted.rehearsalQueries ?? {} };
}

function obstaclesOf(running: Running, reached: CompleteSpec, wanted: CompleteSpec): string[] {
    return [
        reached.engine !== wanted.engine &&
            `it is a cluster of ${reached.engine}: set quorum:engine to that`,
        running.jobs.some((job) => JOBS_OF_UPDATES.includes(job)) &&
            "an update runs: wait for its end",
        isDataAhead(reached, running) && "an upgrade has begun: complete it with pulumi up",
    ].filter((reason) => reason !== false);
}

/**
 * Stores a result in place of the previous one for the same change. A patch names only its own keys, so it loses no other result.
 *
 * @internal The types of Kubernetes' client must stay out of the package's declarations.
 */
export async function storeResult(
    kubernetes: Kubernetes,
    { reached, change }: Pending,
    result: Rehearsal,
) {
    const { namespace } = reached;
    const { record, rehearsals: name } = objectNames(reached);
    // Kubernetes deletes the results with the cluster record, and so with the cluster.
    const owner = await kubernetes.find("endpointslices", { namespace, name: record });
    const ownerReferences = owner && [
        {
            apiVersion: "discovery.k8s.io/v1",
            kind: "EndpointSlice",
            name: record,
            uid: owner.metadata.uid,
        },
    ];
    const metadata = {
        name,
        labels: { ...clusterLabels(reached), "app.kubernetes.io/managed-by": "quorum" },
        ownerReferences,
    };
    await unless([409], kubernetes.create("configmaps", { namespace }, { metadata }));
    const stored = readRehearsals((await kubernetes.find("configmaps", { namespace, name }))?.data);
    const oldest = Object.keys(stored)
        .sort((one, other) => stored[other]!.at.localeCompare(stored[one]!.at))
        .slice(KEPT - 1);
    const data = {
        ...Object.fromEntries(oldest.map((id) => [id, null])),
        [change.id]: JSON.stringify(result),
    };
    await kubernetes.patch("configmaps", { namespace, name }, { data });
}
