// The membership job: it forms the cluster, waits for its members, moves leadership, and retires members that are no longer planned.
// It runs while members start, and not after that, because members become ready only once they have joined.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { allowedBy } from "../specification/allowances";
import { at } from "../specification/input";
import type { ClusterSpec } from "../specification/spec";
import { memberSelector, objectNames } from "../plan/names";
import { MAIN_ROLE } from "../plan/topology";
import type { MembershipPlan } from "../pod/plans";
import { jobContainers } from "../engines/containers";
import type { AccessRule, Condition } from "../engines/engine";
import { poolerAccess, recordAccess } from "../engines/shared";
import { type ProgressArgs, progressHooks } from "../running/progress";
import type { Running } from "../running/running";
import { carriedOver, forgottenBy, repairsOf } from "../rules/reality";
import { registerAccount } from "./account";
import type { Cluster } from "./cluster";
import { deletesClaims } from "./disk";
import { inputHash } from "./files";
import { ofUpdate, registerJob } from "./job";
import { registerUpgradeCheck } from "./upgrade-check";
import { uidOf } from "./identity";

/** Time limit of a whole job while data moves, as a multiple of `membershipTimeout`. */
export const LONGEST = 10;

export interface MembershipArgs {
    /** The object with the cluster record. If it was deleted and is created again, the job runs again. */
    readonly record: k8s.discovery.v1.EndpointSlice;
    /** The running state before this update; `undefined` if Kubernetes could not be asked. */
    readonly running: Running | undefined;
    /** They run before the job is created or updated. */
    readonly hooks: pulumi.ResourceHookBinding;
    /** How the program reads the job's log, to show its progress. Default: it shows none. */
    readonly connection?: ProgressArgs["connection"] | undefined;
    /** The resource beside which a line of the log is shown. */
    readonly placeOf: ProgressArgs["placeOf"];
}

/**
 * Two jobs, in Pulumi's tree: the check before a member is restarted, and the membership job. The membership job does not wait for the
 * check, and also runs when the check refuses. For example, the check refuses while a member is leaving, and only the membership job can
 * take that back.
 */
export class Membership extends pulumi.ComponentResource {
    /** The check, which must have succeeded before a member is changed. */
    public readonly check: k8s.batch.v1.Job;
    public readonly job: k8s.batch.v1.Job;

    public constructor(cluster: Cluster, args: MembershipArgs) {
        const name = cluster.named(objectNames(cluster.spec).membership);
        super("quorum:index:Membership", name, {}, { parent: cluster.parent });
        this.check = registerUpgradeCheck(cluster.below(this));
        this.job = registerMembership(cluster.below(this), args);
        this.registerOutputs();
    }
}

type Definition = Pick<Cluster, "engine" | "facts">;

/** The containers of the job, with the plan of the procedure that all engines share (pod/jobs/procedure.ts). */
function membershipContainers({ engine, facts }: Definition, forgotten: readonly string[] = []) {
    const { spec, chain } = facts;
    const plan: Omit<MembershipPlan, "own"> = {
        members: chain.filter(({ role }) => role === MAIN_ROLE).map(({ name }) => name),
        planned: chain.map(({ name }) => name),
        forms: (engine.leaderless ? facts.first : facts.primary).name,
        primary: engine.leaderless ? "" : facts.primary.name,
        timeout: spec.membershipTimeout,
        adopt: spec.adopt,
        deletesClaims: deletesClaims(spec),
        finalize: spec.finalizeUpgrade ?? "",
        mayLeave: allowedBy("majorityLeaves", spec.allowChanges),
        givenUp: allowedBy("failover", spec.allowChanges),
        forgotten,
    };
    return jobContainers(engine, facts, "membership", engine.membership(facts), plan);
}

/** Allows a deletion only if the object has the labels of a member. */
const ofMembers = (spec: ClusterSpec): Condition => ({
    expression: Object.entries(memberSelector(spec))
        .map(([name, value]) => `oldObject.metadata.?labels[?"${name}"].orValue("") == "${value}"`)
        .join(" && "),
    message: `only pods, claims and StatefulSets of members of ${spec.name} may be deleted`,
});

/** The job's rights to remove members. It needs them in every Kubernetes cluster. */
export function retiringAccess({ facts }: Definition): AccessRule[] {
    // No names: the plan does not say which members leave.
    const deleting = { apiGroup: "", verbs: ["delete"], only: [ofMembers(facts.spec)] };
    return [
        // The job restarts the pod of a leaving member, which then stays out of the cluster (pod/agent/admission.ts).
        { ...deleting, resource: "pods" },
        // Pulumi deletes StatefulSets too, except those that it does not know.
        { ...deleting, apiGroup: "apps", resource: "statefulsets" },
        ...(deletesClaims(facts.spec) ? [{ ...deleting, resource: "persistentvolumeclaims" }] : []),
    ];
}

/** The job's rights: to change the record, to remove members, and what the engine's job needs in addition. */
export const membershipAccess = (cluster: Definition): AccessRule[] => [
    recordAccess(cluster.facts),
    ...(cluster.engine.jobAccess?.(cluster.facts) ?? []),
    ...poolerAccess(cluster.engine, cluster.facts),
    ...retiringAccess(cluster),
];

/** Hash of the membership job's plan. The cluster record has the hash of the newest job. */
export const membershipHash = (cluster: Definition): string =>
    inputHash(membershipContainers(cluster));

/** The whole plan. Unlike the hash, it names the members that an interrupted update has left. */
export const membershipPlan = (cluster: Cluster, running: Running): string =>
    membershipContainers(cluster, forgottenBy(running, cluster.spec))[0]!.plan!;

/**
 * Whether the previous job is known to have a usable image for the vendor's tools. Pulumi gives an ignored value to the next job, too.
 * Before an update has completed, the image may be a wrong one. Releases without `agentImage` had an image with curl in that place.
 */
const mayKeepImage = (running: Running | undefined): boolean =>
    !running || at(running.reached?.specification, ["agentImage"]) !== undefined;

/**
 * Registers the membership job. A change of its plan or program replaces it, and so runs it again: the members, the primary, the series to
 * finalize, an allowed change, another record, or a lost majority. A change of the image does not: that is an upgrade and changes no membership.
 */
function registerMembership(cluster: Cluster, args: MembershipArgs): k8s.batch.v1.Job {
    const { engine, spec, labels } = cluster;
    const name = objectNames(spec).membership;
    const component = "membership";
    const { connection, placeOf, running } = args;
    const told =
        connection &&
        progressHooks({
            connection,
            placeOf,
            namespace: spec.namespace,
            labels: labels(component),
        });
    const beforeCreate = [...(args.hooks.beforeCreate ?? []), ...(told?.beforeCreate ?? [])];
    // The job's name contains the series to finalize. So Pulumi creates another job for it, which runs in the current image and not in that
    // of the last change of members. The name is also the pods' hostname, which must not contain dots.
    const series =
        engine.choices.finalizeUpgrade && spec.finalizeUpgrade
            ? [spec.finalizeUpgrade.replaceAll(".", "-")]
            : [];
    const { tools, followsImage } = engine.membership(cluster.facts);
    const repairs = repairsOf(running, spec);
    return registerJob(cluster, {
        name: [name, ...series].join("-"),
        component,
        containers: membershipContainers(cluster, running && forgottenBy(running, spec)),
        ignoresImage: tools !== undefined && !followsImage && mayKeepImage(running),
        env: {
            ...ofUpdate("plan", membershipHash(cluster)),
            RECORD_UID: uidOf(args.record),
            // An interrupted `pulumi destroy` leaves the database closed for writes. Then this value runs the job again, which opens it.
            CLOSING: (running && carriedOver(running, spec).closing) ?? "",
            ...(repairs && { REPAIRS: repairs }),
        },
        // The program ends by itself when it makes no progress for `membershipTimeout`. This limit is for a container that never starts, for
        // example because its image does not exist.
        seconds: LONGEST * spec.membershipTimeout,
        // A failed job has printed the reason, and another try would fail for the same reason. The next `pulumi up` runs the job again.
        retries: 0,
        reachesRemotes: true,
        account: registerAccount(
            cluster,
            cluster.metadata(name, component),
            membershipAccess(cluster),
        ),
        hooks: beforeCreate.length > 0 ? { ...args.hooks, ...told, beforeCreate } : undefined,
    });
}
