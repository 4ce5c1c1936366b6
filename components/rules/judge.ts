// The judgement of an update: a pure function of what was there before and what is wanted.

import { allowance, type Override } from "../specification/allowances";
import { engineOf } from "../engines";
import { adoptionFindings, leftOutRule } from "./adoption";
import { findChanges, planned, refusals } from "./changes";
import { readFindings } from "./consent";
import { liveFailovers, readsFailovers } from "./failover";
import { doubtOf } from "./images";
import { nothingToAdopt, occupied } from "./reality";
import { shortages } from "./room";
import type { Baseline, Circumstances, Compared, Finding } from "./rule";

/** Who asks for the update. */
export interface Asker extends Pick<Circumstances, "isSet"> {
    /** The name of the stack, as in the ConfigMap of the last completed update. */
    readonly stack?: string | undefined;
}

/** All effects of an update. It is refused if `allowChanges` does not override each refusal among them. */
export function judge(baseline: Baseline, wanted: Compared, { isSet, stack }: Asker): Finding[] {
    const { kind, old, attempted, running } = baseline;
    const circumstances = { ...baseline, isSet };
    const leftOut = leftOutRule(baseline, wanted);
    if (attempted) {
        const changes = findChanges(old!, wanted, circumstances);
        return [...leftOut, ...changes, ...readFindings(old, wanted, circumstances)];
    }
    const reason =
        running && (occupied(running, wanted, stack) ?? nothingToAdopt(running, wanted, old));
    if (reason !== undefined)
        return [{ severity: "refused", path: "", old: undefined, new: undefined, reason }];
    return [
        ...(running ? refusals(shortages(running, planned(wanted)), wanted.allowChanges) : []),
        ...leftOut,
        ...(kind === "kept" ? adoptionFindings(old, wanted, circumstances) : []),
        ...readFindings(undefined, wanted, circumstances),
    ];
}

/** Overrides that are checked by jobs in Kubernetes, or before the change rules. These cannot know whether they are needed. */
const READ_ELSEWHERE: readonly Override[] = [
    "downtime",
    "failover",
    "image",
    "majorityLeaves",
    "membersAway",
    "owner",
    "passwords",
];

/**
 * Entries without which an image, a setting or a user is refused. They are needed as long as that stays, and not
 * only in the update that introduces it.
 */
function standingEntries(wanted: Compared): string[] {
    const { image, version, settings = {} } = wanted;
    const engine = engineOf(wanted.engine);
    const refusal = engine.choices.settings?.refusal;
    const doubted = Object.entries(settings).filter(
        ([name, value]) => refusal?.({ ...wanted, allowChanges: [] }, name, value) !== undefined,
    );
    return [
        ...(doubtOf(engine, image, version) ? [allowance("image", image)] : []),
        ...doubted.map(([name]) => allowance("setting", name)),
        ...wanted.allowChanges.filter((entry) =>
            engine
                .validate({ ...wanted, allowChanges: [] })
                .some(({ reason }) => reason.includes(`"${entry}"`)),
        ),
    ];
}

/** The entries of `allowChanges` that are not needed. They are reported, so that users remove old entries. */
export function idleEntries(
    findings: readonly Finding[],
    baseline: Baseline,
    wanted: Compared,
): string[] {
    const { attempted: old, completed } = baseline;
    if (!old) return [];
    const standing = standingEntries(wanted);
    const live = liveFailovers(old, wanted, baseline);
    const isOver = (entry: string) =>
        completed && old.allowChanges.includes(entry) && !live.includes(entry);
    const elsewhere = READ_ELSEWHERE.filter(
        (rule) => rule !== "failover" || readsFailovers(wanted, baseline),
    );
    return wanted.allowChanges.filter(
        (entry) =>
            !standing.includes(entry) &&
            !findings.some(
                ({ severity, override }) => severity === "refused" && override === entry,
            ) &&
            (isOver(entry) || !elsewhere.some((rule) => entry.startsWith(`${rule}:`))),
    );
}
