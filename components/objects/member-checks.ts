// Checks of what really happens to members. Transforms change a StatefulSet after Quorum has described it, and Pulumi's flags skip steps.
// The change rules see neither.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "util";
import { allowedBy } from "../specification/allowances";
import { at } from "../specification/input";
import { asKnown } from "../specification/late";
import { Refusal } from "../specification/refusal";
import { objectNames, ownerIn } from "../plan/names";
import { PLAN_ANNOTATION } from "../pod/plans";
import { refusalOfStop } from "../pod/stops";
import { rerunJob } from "../running/rerun";
import { POD_ANNOTATION } from "../plan/description";
import type { Running } from "../running/running";
import { readStandings, waitForRestart } from "../running/stops";
import { knowsHooks, revealed, valueIfKnown } from "../running/update";
import { memberContainers } from "../engines/containers";
import { membersOf } from "../rules/accept";
import type { Guard } from "../rules/guard";
import type { Cluster } from "./cluster";
import { hasRun, ofUpdate } from "./job";
import { MANAGER_ANNOTATION } from "./leftovers";
import type { MemberResource } from "./member";
import { membershipHash, membershipPlan } from "./membership";
import { planAnnotation } from "./pod";

type Job = k8s.batch.v1.Job;

type Inputs = Record<string, unknown> | undefined;

const WHOLE_UPDATE = "Run it without --target, --exclude and --continue-on-error.";

export interface MemberChecksArgs {
    readonly guard: Guard;

    /** The check before a restart. */
    readonly check: Job;
}

/** The hooks of the members' StatefulSets. They see the inputs after all transforms. */
export function memberHooks(
    cluster: Cluster,
    { guard, check }: MemberChecksArgs,
): pulumi.ResourceHookBinding | undefined {
    if (!knowsHooks()) return undefined;
    const { spec, facts, files, connection } = cluster;
    let rerun: Promise<void> | undefined;
    const checkAgain = async () => {
        if (!connection || pulumi.runtime.isDryRun()) return;
        const name = (await valueIfKnown(check.metadata.name))!;
        const failure = await rerunJob(connection, { namespace: spec.namespace, name });
        if (failure)
            throw new Refusal(
                `${spec.name}: no member was restarted, because the check before a restart failed. ${failure}`,
            );
    };
    const memberOf = (name: string) =>
        facts.members.find((each) => cluster.ofMember(each).named(each.name) === name)!.name;
    const beforeCreate = guard.hook("new-members", async ({ name, newInputs }) => {
        const inputs = await revealed(newInputs);
        checkIdentity(cluster, memberOf(name), asKnown(inputs) as Inputs);
        const isLeftover = at(inputs, ["metadata", "annotations", MANAGER_ANNOTATION]);
        if (!isLeftover) await guard.judgeCreation(memberOf(name));
    });
    const beforeUpdate = guard.hook("members", async (step) => {
        const [member, oldInputs] = [memberOf(step.name), await revealed(step.oldInputs)];
        const inputs = asKnown(await revealed(step.newInputs), oldInputs) as Inputs;
        const differs = (...path: string[]) =>
            !isDeepStrictEqual(asKnown(at(oldInputs, path)), at(inputs, path));
        checkIdentity(cluster, member, inputs);
        if (differs("metadata", "annotations", POD_ANNOTATION)) {
            if (!(await hasRun(check, ofUpdate("pods", files.roles)))) {
                throw new Refusal(
                    `${spec.name}: this update would restart ${member} without the check before it. ${WHOLE_UPDATE}`,
                );
            }
        } else if (differs("spec", "template")) {
            await guard.judgeRestart(member);
            await (rerun ??= checkAgain());
        }
        if (differs("spec", "template")) await awaitRestart(cluster, member);
    });
    return { beforeCreate: [beforeCreate], beforeUpdate: [beforeUpdate] };
}

/** Long work may have begun since the check before the first restart. */
async function awaitRestart({ spec, facts, connection }: Cluster, member: string): Promise<void> {
    if (!connection || pulumi.runtime.isDryRun()) return;
    const reports = { namespace: spec.namespace, name: objectNames(spec).reports };
    const mayBeBusy = allowedBy("membersAway", spec.allowChanges);
    const why = await waitForRestart({
        member,
        mayBeBusy,
        read: () => readStandings(connection, reports),
        tell: (line) => pulumi.log.info(line),
    });
    if (why === undefined) return;
    const members = facts.members.map(({ name }) => name);
    throw new Refusal(
        refusalOfStop(`${spec.name}: ${member} was not restarted`, why, members, mayBeBusy),
    );
}

/** The hooks of the record of a completed update. The next update trusts it, so no member may have been left out. */
export function reachedHooks(
    cluster: Cluster,
    guard: Guard,
    members: readonly MemberResource[],
    job: Job,
): pulumi.ResourceHookBinding | undefined {
    if (!knowsHooks()) return undefined;
    const { spec, files } = cluster;
    const hook = guard.hook("reached", async () => {
        if (!(await hasRun(job, ofUpdate("plan", membershipHash(cluster))))) {
            throw new Refusal(
                `${spec.name}: this update leaves the membership job out, so it is not complete. ${WHOLE_UPDATE}`,
            );
        }
        for (const { member, statefulSet } of members) {
            const pod = at(await valueIfKnown(statefulSet.metadata), [
                "annotations",
                POD_ANNOTATION,
            ]);
            if (pod !== undefined && pod !== files.pods[member.name]) {
                throw new Refusal(
                    `${spec.name}: this update leaves ${member.name} out, so it is not complete. ${WHOLE_UPDATE}`,
                );
            }
        }
    });
    return { beforeUpdate: [hook] };
}

/**
 * A killed update may have changed a StatefulSet without storing that. If the change is taken back, Pulumi sees nothing to do for that
 * member, and would delete the files that its pod mounts.
 *
 * @throws Refusal, which stops Pulumi before its deletions.
 */
export async function checkStoredPods(
    { spec, files }: Pick<Cluster, "spec" | "files">,
    members: readonly Pick<MemberResource, "member" | "statefulSet">[],
    { running, look }: { running: Running | undefined; look: () => Promise<Running | undefined> },
): Promise<void> {
    if (!running?.members.some(({ name, pod }) => pod !== files.pods[name])) return;
    const stored = new Map<string, unknown>();
    for (const { member, statefulSet } of members) {
        const metadata = await valueIfKnown(statefulSet.metadata).catch(() => undefined);
        stored.set(member.name, at(metadata, ["annotations", POD_ANNOTATION]));
    }
    const other = (await look())?.members.find(
        ({ name, pod }) => pod !== undefined && (stored.get(name) ?? pod) !== pod,
    );
    if (!other) return;
    throw new Refusal(
        `${spec.name}: ${other.name} has another pod than Pulumi's state says, perhaps from an update that was killed. So this update ` +
            "deletes nothing. Run pulumi up --refresh.",
    );
}

/** Refuses a transform that makes a StatefulSet another member, gives it another disk, or lets all members restart at once. */
function checkIdentity({ engine, facts, spec }: Cluster, member: string, inputs: Inputs): void {
    const volumes = (at(inputs, ["spec", "template", "spec", "volumes"]) ??
        []) as readonly object[];
    const data = volumes.find((volume) => at(volume, ["name"]) === "data");
    const claim = at(data, ["persistentVolumeClaim"]);
    const labels = at(inputs, ["metadata", "labels"]) as Record<string, string> | undefined;
    // After a transform with `apply`, one unknown value hides the whole spec from a preview. The update then checks it.
    const isHidden = at(inputs, ["spec"]) === undefined && pulumi.runtime.isDryRun();
    const changed = Object.entries({
        name: at(inputs, ["metadata", "name"]) === member,
        namespace: at(inputs, ["metadata", "namespace"]) === spec.namespace,
        "labels instance or part-of":
            labels === undefined ? pulumi.runtime.isDryRun() : ownerIn(labels) === spec.name,
        "wait for readiness (pulumi.com/skipAwait, pulumi.com/waitFor)": [
            "skipAwait",
            "waitFor",
        ].every(
            (name) => at(inputs, ["metadata", "annotations", `pulumi.com/${name}`]) === undefined,
        ),
        "number of pods": isHidden || at(inputs, ["spec", "replicas"]) === 1,
        // A preview may not know the name of a new claim.
        disk: isHidden || (claim !== undefined && (at(claim, ["claimName"]) ?? member) === member),
    }).flatMap(([what, isKept]) => (isKept ? [] : what));
    if (changed.length > 0) {
        throw new Refusal(
            `${spec.name}: a transform changes the ${changed.join(" and ")} of member ${member}, which can lose its data. Take that out.`,
        );
    }
    const self = facts.members.find(({ name }) => name === member)!;
    const plan = planAnnotation(memberContainers(engine, facts, self))[PLAN_ANNOTATION];
    const found = at(inputs, ["spec", "template", "metadata", "annotations", PLAN_ANNOTATION]);
    // A preview may not know the pod, and has the previous one in its place.
    if (found !== plan && !pulumi.runtime.isDryRun()) {
        throw new Refusal(
            `${spec.name}: a transform or ignoreChanges changes the annotation ${PLAN_ANNOTATION} of the pod of member ${member}, whose agent needs it. Keep that annotation.`,
        );
    }
}

/** Sees to it that no member joins or leaves without the membership job. Each of its promises fails with a Refusal. */
export class MembershipWatch {
    /** For the job. */
    public readonly hooks: pulumi.ResourceHookBinding = {};
    private readonly started: Promise<void>;

    public constructor(
        private readonly cluster: Cluster,
        private readonly running: Running | undefined,
        guard: Guard,
    ) {
        let start: () => void;
        this.started = new Promise((resolve) => (start = resolve));
        if (!knowsHooks()) return;
        const hook = guard.hook("membership", () => Promise.resolve().then(start));
        this.hooks = { beforeCreate: [hook], beforeUpdate: [hook] };
    }

    /** Members wait until the job has `started`, and Pulumi's deletions until it has `ended`. */
    public watch(job: Job): { readonly started: Promise<void>; readonly ended: Promise<void> } {
        const { cluster, running } = this;
        const { spec, facts } = cluster;
        const namesOf = (members: readonly { readonly name: string }[]) =>
            members.map(({ name }) => name);
        const planned = namesOf(facts.members);
        const reached = running?.reached
            ? namesOf(membersOf(running.reached.specification))
            : planned;
        const all = new Set([...planned, ...reached, ...namesOf(running?.members ?? [])]);
        const changed = [...all].filter(
            (name) => !planned.includes(name) || !reached.includes(name),
        );
        if (!running || changed.length === 0)
            return { started: Promise.resolve(), ended: Promise.resolve() };
        const triggers = {
            ...ofUpdate("plan", membershipHash(cluster)),
            [PLAN_ANNOTATION]: membershipPlan(cluster, running),
        };
        const ended = hasRun(job, triggers).then((isDone) => {
            if (isDone) return;
            throw new Refusal(
                `${spec.name}: ${changed.join(", ")} cannot join or leave without the membership job, so this update deletes nothing. ${WHOLE_UPDATE}`,
            );
        });
        return { started: Promise.race([this.started, ended]), ended };
    }
}
