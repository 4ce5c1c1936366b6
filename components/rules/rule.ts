// The parts of change rules: their types, and the kinds of rules that most keys have.

import { allowance, type Allowance } from "../specification/allowances";
import type { ClusterSpec, CompleteSpec } from "../specification/spec";
import type { KubernetesIdentity } from "../plan/site";
import type { Plan } from "../plan/topology";
import type { Engine } from "../engines/engine";
import type { Running } from "../running/running";
import type { StorageDriver } from "./storage/driver";

/** One effect of an update, which is either announced or refused. */
export interface Finding {
    readonly severity: "refused" | "announced";
    /** Configuration key without the namespace; empty if the finding is about several keys. */
    readonly path: string;
    readonly old: unknown;
    readonly new: unknown;
    readonly reason: string;
    /** The entry of `allowChanges` that allows the change; left out if nothing does. */
    readonly override?: Allowance;
    /** Whether the finding announces that members are restarted. */
    readonly restarts?: boolean;
}

/** A specification as the component's inputs store it, with everything else that is compared. */
export type Compared = CompleteSpec & {
    /** The identity of the Kubernetes cluster. */
    readonly kubernetes?: KubernetesIdentity;
    /** Member -> hash of its pod. */
    readonly pods?: Readonly<Record<string, string>>;
};

/** What was there before an update (baseline.ts). */
export interface Baseline {
    /**
     * - `none`: the stack creates the database
     * - `kept`: a new stack takes over the data of an earlier one. No member runs
     * - `unformed`: the first update has failed before there was any data
     * - `running`: the cluster was formed
     * - `recordLost`: there is data, and the cluster record names no cluster. That includes the retry of an adoption
     */
    readonly kind: "none" | "kept" | "unformed" | "running" | "recordLost";
    /** The specification that the rules compare with. Left out for `none`, and if that of kept data is gone. */
    readonly old?: Compared | undefined;
    /** The specification in the stack's state. Left out for `none` and `kept`. */
    readonly attempted?: Compared;
    /** Whether the last update has completed. */
    readonly completed: boolean;
    /** Whether the old specification was applied, and not only asked for. */
    readonly isReached: boolean;
    /** For `kept` and `recordLost`: the members that may have the newest writes. Otherwise the job retires members, and loses nothing. */
    readonly holders: readonly string[];
    /** The running state of the cluster; left out if Kubernetes was not asked. */
    readonly running?: Running | undefined;
}

/** The conditions of a change, in addition to the two specifications. */
export interface Circumstances extends Pick<
    Baseline,
    "kind" | "completed" | "isReached" | "running"
> {
    /** Whether the configuration sets this key. Other keys have defaults, which can differ between releases. */
    readonly isSet: (key: keyof ClusterSpec) => boolean;
}

/** One side of a change: a specification with its plan, its engine and its storage driver. */
export interface Side extends Compared {
    readonly plan: Plan;
    readonly definition: Engine;
    readonly disks: StorageDriver;
}

/** Finds the effects of changing one key, or several keys together. */
export type Rule = (old: Side, wanted: Side, circumstances: Circumstances) => Finding[];

/** An element that {@link found} can drop from a list of findings. */
export type Maybe = Finding | undefined | false;

export const found = (...findings: Maybe[]): Finding[] =>
    findings.filter((finding): finding is Finding => Boolean(finding));

/** The sections of a specification whose keys have rules of their own, by path. */
interface Parts extends Pick<
    ClusterSpec,
    | "storage"
    | "resources"
    | "pod"
    | "licence"
    | "credentials"
    | "backup"
    | "kine"
    | "monitoring"
    | "pooler"
    | "names"
    | "gke"
    | "machines"
> {
    readonly access: Omit<ClusterSpec["access"], "members" | "clients">;
    readonly "access.members": ClusterSpec["access"]["members"];
    readonly "access.clients": ClusterSpec["access"]["clients"];
}
type KeyOf<P extends keyof Parts> = `${P}.${keyof NonNullable<Parts[P]> & string}`;
/** Every key of a specification, as in the configuration: `storage.size`. */
export type Key =
    Exclude<keyof ClusterSpec, keyof Parts> | { [P in keyof Parts]-?: KeyOf<P> }[keyof Parts];

/** The value of a key. */
function valueOf(spec: Compared, key: Key): unknown {
    return key
        .split(".")
        .reduce<unknown>(
            (value, part) => (value as Record<string, unknown> | undefined)?.[part],
            spec,
        );
}

export const same = (one: unknown, other: unknown) => JSON.stringify(one) === JSON.stringify(other);

/** A finding about one key; `undefined` if its value has not changed. */
export function changeOf(
    key: Key,
    [old, wanted]: readonly [Compared, Compared],
    finding: Pick<Finding, "severity" | "reason" | "override" | "restarts">,
): Finding | undefined {
    const [before, after] = [valueOf(old, key), valueOf(wanted, key)];
    return same(before, after) ? undefined : { path: key, old: before, new: after, ...finding };
}

export const OTHER_CLUSTER =
    "cannot change in a running cluster: make a second cluster in a stack of its own and move the data.";

/**
 * A rule for keys that identify a cluster. With another value it would be another cluster, and this one's data would be left
 * behind.
 */
export const identity =
    (key: Key, more = ""): Rule =>
    (old, wanted, { kind }) => {
        const anew = `the cluster was not formed yet, but its objects depend on this key. Run pulumi destroy, and then pulumi up: it says how to remove what was kept.`;
        const reason = kind === "unformed" ? anew : OTHER_CLUSTER + more;
        return found(changeOf(key, [old, wanted], { severity: "refused", reason }));
    };

/** A rule for all other keys that cannot change. A value that was never applied can still be corrected. */
export const immutable =
    (
        key: Key,
        reason: string | ((old: Side, isReached: boolean) => string) = OTHER_CLUSTER,
    ): Rule =>
    (old, wanted, { isReached }) =>
        found(
            changeOf(key, [old, wanted], {
                severity: "refused",
                reason: typeof reason === "string" ? reason : reason(old, isReached),
                ...(!isReached && { override: allowance("unfinished", key) }),
            }),
        );

/** A rule for changes that are announced. There is no finding if `reason` returns `undefined`. */
export const announced =
    (key: Key, reason: string | ((old: Side, wanted: Side) => string | undefined)): Rule =>
    (old, wanted) => {
        const text = typeof reason === "string" ? reason : reason(old, wanted);
        return found(
            text !== undefined &&
                changeOf(key, [old, wanted], { severity: "announced", reason: text }),
        );
    };

/** Describes the restart of the members, as a sentence without its full stop. */
export const restartText = (
    { plan, definition }: Side,
    { kind, running }: Circumstances,
): string =>
    kind === "kept"
        ? "the members start on that data"
        : running?.record && definition.stopOfAll?.(running.record)
          ? "the members are restarted together"
          : plan.members.length === 1
            ? "the member is restarted, and the database is not available meanwhile"
            : `members are restarted one after the other${definition.leaderless ? "" : `, ${plan.primary.name} last`}`;

/** A rule for changes that restart the members. */
export const restarting =
    (key: Key, reason: (old: CompleteSpec, wanted: CompleteSpec) => string = () => ""): Rule =>
    (old, wanted, circumstances) =>
        found(
            changeOf(key, [old, wanted], {
                severity: "announced",
                reason: `${restartText(wanted, circumstances)}.${reason(old, wanted)}`,
                restarts: true,
            }),
        );

/**
 * What a later change of a key does, as text for docs/configuration.md, and the rule that describes an actual change. The rule
 * is left out if changes need no message.
 */
type KeyRule = readonly [later: string, rule?: Rule];

/** A rule for every key of a part. */
export type RulesOf<K extends Key> = Readonly<Record<K, KeyRule>>;
