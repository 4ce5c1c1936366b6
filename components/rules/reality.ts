// Comparison with the running state: what was changed by hand, and whether another cluster is in the same place.

import { allowance, allowanceFor } from "../specification/allowances";
import { parseQuantity } from "../specification/quantity";
import { Refusal } from "../specification/refusal";
import type { CompleteSpec } from "../specification/spec";
import type { Wording } from "../specification/wording";
import { freeVolume } from "../plan/commands";
import { deletionOf, KEEP } from "../plan/kept-data";
import { objectNames, ownerIn, podOf, selectorText, STACK_ID_ANNOTATION } from "../plan/names";
import { homeOf, type Member } from "../plan/topology";
import { type ClusterRecord, EMPTY_RECORD } from "../pod/record";
import { engineOf } from "../engines";
import { AGENT_CONTAINER, programFile } from "../engines/containers";
import type { Lock, Running } from "../running/running";
import { parallelSteps } from "../running/update";
import { type AcceptedSpec, memberNames, reviveSpec } from "./accept";
import { waysBack } from "./disks";
import { PLATFORMS } from "./platforms";
import type { Circumstances, Finding, Side } from "./rule";
import { STORAGE_DRIVERS } from "./storage";

const list = (names: Iterable<string>): string => [...names].join(", ");

/**
 * Refuses a restart while another member is down. A member that this update restarts before is not counted: the restart may be
 * what it needs, and it is ready again by then.
 */
export const awayRule = (
    _: Side,
    wanted: Side,
    { running }: Pick<Circumstances, "running">,
): Finding[] => {
    const { chain } = wanted.plan;
    // Until the cluster is formed, a member that is down is no loss.
    if (!running?.record?.clusterId || running.record.forming) return [];
    const told = [...running.record.leaving, ...running.record.retired];
    const found = new Map(running.members.map((member) => [member.name, member]));
    const members = chain.filter(({ name }) => found.has(name));
    const away = new Set(
        members.map(({ name }) => name).filter((name) => !serves(found.get(name)!)),
    );
    for (const { name } of members) {
        const pod = found.get(name)!.pod;
        if (pod === undefined || pod === wanted.pods?.[name]) {
            continue;
        }
        away.delete(name);
        if (away.size > 0) {
            const left = chain.length - away.size - 1;
            const leaving = [...away].filter((each) => told.includes(each));
            const way =
                leaving.length > 0
                    ? `${list(leaving)} was told to leave: an update that changes nothing else lets it stay.`
                    : `Bring ${away.size === 1 ? "it" : "them"} back first; a member that is just starting needs a moment.`;
            const reason =
                `${list(away)} ${away.size === 1 ? "is" : "are"} down, and the restart of ${name} would leave ${left} of ` +
                `${chain.length} members. ${way}`;
            const override = allowanceFor("membersAway", [...away], wanted.allowChanges);
            return [
                { severity: "refused", path: "", old: undefined, new: undefined, reason, override },
            ];
        }
    }
    return [];
};

const serves = ({ isReady, replicas }: Running["members"][number]) => isReady && replicas > 0;

/** Whether a member is known to be down. That includes one whose StatefulSet is gone. */
export const isDown = (member: string, running: Running | undefined): boolean =>
    running?.members.some((each) => each.name === member && serves(each)) === false;

const UNLESS_HELD = `Only what has the finalizer ${KEEP} stays, and can be recovered (docs/namespace.md).`;

/** What is wrong with the claim of a planned member. */
function claimDrift(
    name: string,
    claim: Running["claims"][number] | undefined,
    wanted: Side,
    running: Running,
): string[] {
    if (wanted.disks.bindsAtOnce && !claim?.isBound) {
        return [
            `claim ${name} is missing or new, and its volume is still bound to the old one. Free the volume to get the data ` +
                `back: ${freeVolume(wanted, name)}; then pulumi up --refresh.`,
        ];
    }
    if (claim === undefined) {
        return [
            `claim ${name} is gone: pulumi up --refresh makes an empty one, and the member is filled from the others.`,
        ];
    }
    const { capacity, size } = claim;
    if (
        !claim.isLeaving &&
        capacity !== undefined &&
        parseQuantity(capacity) < parseQuantity(size)
    ) {
        const waiting =
            `the disk of ${name} has ${capacity}, and ${size} were asked for: it still grows, or cannot (kubectl --namespace ` +
            `${wanted.namespace} describe pvc ${name}).`;
        return [[waiting, ...waysBack(running, claim, wanted)].join(" ")];
    }
    const { size: floor, maxSize } = wanted.storage;
    if (!claim.isLeaving && parseQuantity(size) > parseQuantity(maxSize ?? floor)) {
        const key = `quorum:storage.${maxSize === undefined ? "size" : "maxSize"}`;
        return [
            `claim ${name} has ${size}, more than ${key}, and keeps that size. A restore with this configuration may lack room: pulumi config set --path ${key} ${size}.`,
        ];
    }
    return claim.isLeaving
        ? [
              `claim ${name} is being deleted: ITS DATA IS LOST when its pod stops. That cannot be undone; keep the other ` +
                  `members running until this one has its data again. ${UNLESS_HELD}`,
          ]
        : [];
}

/**
 * Whether only the record of a cluster is left. It is then treated as deleted. Otherwise, members would wait forever for data
 * that was deleted with the claims.
 */
const hasOnlyRecord = ({ record, members, claims }: Running, spec: CompleteSpec): boolean =>
    Boolean(record?.clusterId) &&
    members.length === 0 &&
    claims.length === 0 &&
    // Other Kubernetes clusters may have members, and some disks outlive their claims.
    homeOf(spec) === undefined &&
    !STORAGE_DRIVERS[spec.storage.driver].bindsAtOnce;

/**
 * The values that an update carries over from the running cluster record. `made` is empty for a record that must be created. `wasFormed`
 * says that there was a cluster when the record was lost, so that no second one is formed beside it.
 */
export function carriedOver(
    running: Running,
    spec: CompleteSpec,
): Pick<ClusterRecord, "made" | "wasFormed" | "closing"> {
    const { claims, members, reached } = running;
    const record = hasOnlyRecord(running, spec) ? undefined : running.record;
    const hasServed = reached !== undefined || members.some(({ isReady }) => isReady);
    const isLost = record === undefined && hasServed && claims.some(({ isBound }) => isBound);
    const { made, wasFormed, closing } = record ?? EMPTY_RECORD;
    return { made, wasFormed: wasFormed || isLost, closing };
}

/**
 * Members that are planned neither by this update nor by the last completed one. An update that was killed in between has
 * created them. If it was killed before Pulumi stored their StatefulSets, Pulumi does not delete them.
 */
export function forgottenBy(
    { members, reached }: Running,
    wanted: CompleteSpec,
): readonly string[] {
    const specs = reached ? [wanted, reviveSpec(reached.specification)] : [wanted];
    const known = specs.flatMap(memberNames);
    return members.map(({ name }) => name).filter((name) => !known.includes(name));
}

/**
 * Whether members may wait for the membership job, after the loss of a majority. Fewer members that are down run no job: it would wait for
 * them, and block every other change. A member also counts as down if its StatefulSet was deleted or scaled to 0.
 */
function needsRepair({ members, reached }: Running, { engine }: CompleteSpec): boolean {
    if (!reached || !engineOf(engine).rejoinsByJob || !members.some(serves)) return false;
    const planned = memberNames(reviveSpec(reached.specification));
    const serving = members.filter(serves).map(({ name }) => name);
    return 2 * planned.filter((name) => !serving.includes(name)).length >= planned.length;
}

/**
 * The number of updates that have found such a loss, with this one; `undefined` for none. The cluster record keeps it, and another number
 * runs the membership job again.
 */
export function repairsOf(running: Running | undefined, spec: CompleteSpec): string | undefined {
    if (!engineOf(spec.engine).rejoinsByJob) return undefined;
    const before = running?.record?.repairs || undefined;
    return running && needsRepair(running, spec) ? `${Number(before ?? 0) + 1}` : before;
}

/** Services that were deleted by hand: those of clients, of peers, and of existing members. */
const missingServices = ({ services, members }: Running, wanted: Side): string[] =>
    services === undefined
        ? []
        : [
              ...wanted.definition.services.map(({ suffix }) => `${wanted.name}${suffix}`),
              objectNames(wanted).peers,
              ...members.map(({ name }) => name),
          ].filter((name) => !services.includes(name));

/**
 * The differences between the running state and the plan, and what the next update does about them, with one sentence for each.
 */
export function driftOf(running: Running, wanted: Side): string[] {
    const { record, members, claims, jobs } = running;
    if (running.isEnding) {
        return [
            `NAMESPACE ${wanted.namespace} IS BEING DELETED, with passwords, claims and ALL DATA of ${wanted.name}. That cannot ` +
                `be taken back. Save what you can still read from a member, now (docs/import.md). ${UNLESS_HELD}`,
        ];
    }
    if (members.length === 0) return [];
    const inCluster = record?.members ?? [];
    const planned = wanted.plan.chain.map(({ name }) => name);
    const sentences = planned.flatMap((name) => {
        const member = members.find((each) => each.name === name);
        const claim = claims.find((each) => each.name === name);
        if (member === undefined) {
            return inCluster.includes(name)
                ? [`StatefulSet ${name} is gone: pulumi up --refresh recreates it.`]
                : [];
        }
        return [
            ...(member.replicas === 1
                ? member.isReady
                    ? []
                    : [`${name} is down or has not caught up.`]
                : [
                      `StatefulSet ${name} was scaled to ${member.replicas} by hand: pulumi up --refresh sets it back to 1.`,
                  ]),
            ...(member.editedBy === undefined
                ? []
                : [
                      `the pod of StatefulSet ${name} was changed by hand (${member.editedBy}): pulumi up --refresh sets it ` +
                          `back, and restarts ${name}.`,
                  ]),
            ...claimDrift(name, claim, wanted, running),
        ];
    });
    const unknown = inCluster.filter(
        (name) => !planned.includes(name) && !members.some((member) => member.name === name),
    );
    const forgotten = forgottenBy(running, wanted);
    const missing = missingServices(running, wanted);
    return [
        ...(forgotten.length > 0
            ? [
                  `${list(forgotten)} ${forgotten.length === 1 ? "comes" : "come"} from an update that was killed: the ` +
                      "membership job retires members that are not planned, and deletes their StatefulSets.",
              ]
            : []),
        ...(record === undefined
            ? [
                  "the cluster record was deleted: the next update recreates it, and its job fills it from the members.",
              ]
            : []),
        // Releases without a lock have named no holder either.
        ...(running.hasLockObject === false && running.lastHolder !== undefined
            ? [
                  `ConfigMap ${objectNames(wanted).lock} is gone, which keeps other stacks out: pulumi up --refresh recreates it.`,
              ]
            : []),
        ...(missing.length > 0
            ? [`Service ${list(missing)} is gone: pulumi up --refresh recreates it.`]
            : []),
        ...sentences,
        ...(unknown.length > 0 && homeOf(wanted) === undefined
            ? [
                  `the cluster counts ${list(unknown)} as a member, but nothing of it exists: the next run of the membership job ` +
                      "retires it.",
              ]
            : []),
        ...(jobs.length > 0
            ? [
                  `a job of an earlier update still runs (${list(new Set(jobs))}). As soon as a newer update has another plan, ` +
                      "it changes nothing more.",
              ]
            : []),
    ];
}

/**
 * Stops a program whose login lacks rights, before Pulumi's provider fails at the first object.
 *
 * @throws Refusal with what to do.
 */
export function checkRights(
    running: Running | undefined,
    { name, namespace, createNamespace }: CompleteSpec,
    { say }: Wording,
): void {
    const missing = running?.missingRights ?? [];
    if (missing.length > 0) {
        const reason = createNamespace
            ? "this login may not create a namespace. To use an existing one: pulumi config set quorum:namespace NAME, pulumi " +
              "config set quorum:createNamespace false."
            : `this login may not make ${list(missing)} in namespace ${namespace}: docs/namespace.md has the Role to ask for.`;
        throw new Refusal(`${name}: ${say(reason)}`);
    }
}

/** Whether the Secret with the passwords is known to be missing. False if the login may not read Secrets. */
const lacksPasswords = ({ hasPasswords, namespace }: Running): boolean =>
    hasPasswords === false || namespace === undefined;

/**
 * Stops a program whose cluster has lost the Secret with its passwords. Pulumi would create one with the passwords in its state. Those are
 * not the servers' after an adoption or a rotation, and then every member would become unusable.
 *
 * @param wereChanged - Whether the state has other passwords than Pulumi has generated.
 * @throws Refusal with the command that restores the Secret.
 */
export function checkPasswords(
    running: Running | undefined,
    spec: CompleteSpec,
    { say }: Wording,
    wereChanged = false,
): void {
    if (!running || !lacksPasswords(running)) return;
    const { name, namespace, engine, adopt, allowChanges, storage } = spec;
    const gone = `${name}: Secret ${objectNames(spec).credentials} is gone, and no member can start again without it.`;
    const member = running.members.find(({ isReady }) => isReady);
    if (member !== undefined) {
        const kubectl = `kubectl --namespace ${namespace}`;
        throw new Refusal(
            `${gone} This command restores it from a running member: ${kubectl} exec ${podOf(member.name)} --container ${AGENT_CONTAINER} -- node ${programFile("agent")} show-passwords ` +
                `${engine} | ${kubectl} create --filename - . Then run the update again${adopt ? say(", without quorum:adopt") : ""}.`,
        );
    }
    // A first update may have created claims before the Secret. After a clean-up by hand, only the state may know of the database.
    const { members, reached, record, claims } = running;
    const hasRun =
        members.length > 0 || Boolean(reached ?? record?.clusterId) || (wereChanged && !adopt);
    // Quorum's own disks outlive their claims and the namespace.
    const hasDisks =
        STORAGE_DRIVERS[storage.driver].bindsAtOnce || claims.some(({ isBound }) => isBound);
    const entry = allowance("passwords", name);
    if (hasRun && hasDisks && !allowChanges.includes(entry)) {
        const remedy =
            "No member is ready that could print it. Restore it from your copy, or from the state: docs/day-2.md. Only if the database " +
            `was never adopted and no password was ever changed, let pulumi up --refresh write the first ones again, with quorum:allowChanges ["${entry}"].`;
        throw new Refusal(`${gone} ${say(remedy)}`);
    }
}

/** @throws Refusal if an update was allowed to write the passwords again, and has not. Only a refresh shows Pulumi that their Secret is gone. */
export async function checkPasswordsAfter(
    look: () => Promise<Running | undefined>,
    spec: CompleteSpec,
): Promise<void> {
    if (!spec.allowChanges.includes(allowance("passwords", spec.name))) return;
    if ((await look())?.hasPasswords !== false) return;
    throw new Refusal(
        `${spec.name}: Secret ${objectNames(spec).credentials} is still gone. Only pulumi up --refresh creates it again.`,
    );
}

/**
 * Stops a program while the origin job of an interrupted update still runs. Pulumi may not know that job, and would start a second one. Two
 * of them would fill one disk, or load one database, at the same time.
 *
 * @throws Refusal with what to do.
 */
export function checkOriginJob(
    running: Running | undefined,
    { name, namespace }: CompleteSpec,
): void {
    if (running?.jobs.includes("origin")) {
        const jobs = `jobs --selector app.kubernetes.io/instance=${name},app.kubernetes.io/component=origin`;
        throw new Refusal(
            `${name}: the job of an interrupted update still brings the cluster's first data. Run the update again when that job has ` +
                `ended (kubectl --namespace ${namespace} get ${jobs}). To begin the copy again now, delete it first: kubectl ` +
                `--namespace ${namespace} delete ${jobs} --cascade=foreground`,
        );
    }
}

/**
 * How many steps Pulumi must take in parallel. The membership job ends when all members have joined. With most engines, no
 * member of a new cluster becomes ready before all of them run. So the job and the members wait for one another.
 */
export function stepsAtOnce(running: Running, { engine, plan, spec }: AcceptedSpec): number {
    const isThere = ({ name }: Member) => running.members.some((member) => member.name === name);
    if (running.record?.clusterId) {
        return plan.members.every(isThere) && !needsRepair(running, spec) ? 1 : 2;
    }
    const first = engine.roles.map(({ name, pinned }) =>
        engine.leaderless && !pinned ? 1 : plan.ofRole(name).length,
    );
    return 1 + Math.max(...first);
}

/**
 * Stops an update that would wait for itself.
 *
 * @throws Refusal with what to do.
 */
export function checkParallel(
    running: Running | undefined,
    accepted: AcceptedSpec,
    parallel = parallelSteps(),
): void {
    const needed = running ? stepsAtOnce(running, accepted) : 1;
    if (parallel < needed) {
        throw new Refusal(
            `${accepted.spec.name}: Pulumi takes ${parallel} ${parallel === 1 ? "step" : "steps"} at once here (--parallel, ` +
                "PULUMI_PARALLEL, or four for each processor), " +
                `and the membership job and the new members wait for one another: run it with --parallel ${needed} or more.`,
        );
    }
}

export const lockedBy = ({ stack, id }: Lock, { name, namespace }: CompleteSpec): string =>
    `${name} in namespace ${namespace} is locked by ${stack ? `stack ${stack}` : "another stack"} (ID ${id})`;

/** The commands that take a database away from the stack that has it. */
export const unlocking = (spec: CompleteSpec): string =>
    `kubectl --namespace ${spec.namespace} delete configmap ${objectNames(spec).lock} --ignore-not-found` +
    (spec.createNamespace
        ? ` && kubectl annotate namespace ${spec.namespace} ${STACK_ID_ANNOTATION}-`
        : ` && kubectl --namespace ${spec.namespace} annotate configmaps --selector ${selectorText(spec)} ${STACK_ID_ANNOTATION}-`) +
    (homeOf(spec) === undefined ? "" : " # in the Kubernetes cluster of each zone");

/**
 * Why a stack may not create a cluster here; `undefined` if it may. `self` is the name of the stack, as in {@link
 * Running.reached}.
 */
export function occupied(
    {
        namespace,
        isNamespaceExpected,
        isEnding,
        members,
        reached,
        claims,
        leftovers = [],
        hasForeignSecret,
        lock,
    }: Running,
    wanted: CompleteSpec,
    self = "",
): string | undefined {
    if (namespace === undefined) {
        return wanted.createNamespace || isNamespaceExpected
            ? undefined
            : `namespace ${wanted.namespace} is not there, or this login may not see it: take quorum:createNamespace out, or name another. If the same program creates it, add it to dependsOn.`;
    }
    if (isEnding) {
        return (
            `namespace ${wanted.namespace} is being deleted, with all that is in it, and accepts no new objects. Run this again when ` +
            `it is gone. If it stays, its status says what blocks its deletion: kubectl get namespace ${wanted.namespace} --output ` +
            "yaml."
        );
    }
    const where = `${wanted.name} in namespace ${wanted.namespace}`;
    if (members.length > 0) {
        return reached !== undefined && reached.stack === self
            ? `${where} runs already. A stack with this name has created it: one in another backend, or this one, and its state no longer knows it. If the component was renamed or moved, give it the option aliases. Otherwise restore the state from a backup ` +
                  '(pulumi stack import), or adopt the data (docs/day-2.md, "When Pulumi\'s state is lost").'
            : `${where} runs already${reached ? `, of stack ${reached.stack}` : ""}: two stacks would each undo what the other ` +
                  "does. Choose another quorum:name, or another Kubernetes.";
    }
    const owner = ownerIn(namespace);
    if (owner !== undefined && owner !== wanted.name) {
        return `namespace ${wanted.namespace} belongs to the database ${owner}, whose destroy may delete it with all that is in it: choose another quorum:namespace. Databases can share only a namespace that you create.`;
    }
    if (wanted.createNamespace && owner === undefined) {
        return (
            `namespace ${wanted.namespace} exists already and does not belong to this cluster, which needs a namespace of its own ` +
            "and may delete it: choose another quorum:namespace. To use this one anyway: pulumi config set " +
            "quorum:createNamespace false."
        );
    }
    if (lock) {
        return `${lockedBy(lock, wanted)}, which may still continue or destroy it: choose another quorum:name. If that stack or its state no longer exists: ${unlocking(wanted)}`;
    }
    if (hasForeignSecret) {
        return `Secret ${objectNames(wanted).credentials} in namespace ${wanted.namespace} is not Quorum's, and the database needs that name for its passwords: choose another quorum:name.`;
    }
    const isEmpty = !wanted.createNamespace && claims.length + leftovers.length === 0;
    if (wanted.adopt || isEmpty) {
        return undefined;
    }
    const away = deletionOf(wanted, claims);
    const disks = reached && STORAGE_DRIVERS[reviveSpec(reached.specification).storage.driver];
    const useless = disks?.leftBehind
        ? " The data on the nodes' disks is then useless, because its passwords are gone."
        : "";
    return (
        `namespace ${wanted.namespace} has what an earlier stack kept of ${wanted.name}, including the passwords. To take it over: ` +
        `pulumi config set quorum:adopt true. To delete it: ${away}.${useless}`
    );
}

/** Why `adopt` cannot work here; `undefined` if it can. A platform that deletes its Kubernetes keeps the passwords elsewhere. */
export function nothingToAdopt(
    running: Running,
    wanted: CompleteSpec,
    kept = wanted,
): string | undefined {
    if (!wanted.adopt || !PLATFORMS[wanted.platform].outlivesStack) return undefined;
    const { name, namespace } = wanted;
    const hasClaims = running.claims.length > 0;
    // Quorum's own disks outlive their claims and the namespace. The change rules judge a driver other than that of the kept data.
    const mayHaveDisks =
        hasClaims ||
        [wanted, kept].some(({ storage }) => STORAGE_DRIVERS[storage.driver].bindsAtOnce);
    if (mayHaveDisks && !lacksPasswords(running)) return undefined;
    const restore =
        `Secret ${objectNames(wanted).credentials} in namespace ${namespace} first ` +
        '(docs/day-2.md, "When the Secret with the passwords is gone").';
    if (hasClaims) {
        return `an earlier stack kept the disks of ${name}, but their passwords are gone. Restore ${restore}`;
    }
    return (
        `there is nothing to adopt: namespace ${namespace} has no claims${lacksPasswords(running) ? " and no passwords" : ""} of ${name}. ` +
        "If you expect data, check quorum:name, quorum:namespace and the Kubernetes context. " +
        (mayHaveDisks
            ? `If the disks still have it, restore ${restore}`
            : `If their volumes were retained, first create a claim for each, with its member's name and the labels ${selectorText(wanted)}.`) +
        " To start empty, take quorum:adopt out."
    );
}
