// Rules for rehearsals (docs/rehearse.md): which changes can be tried on a copy, and what the result means for the real change.

import { allowance } from "../specification/allowances";
import type { Problem } from "../specification/problems";
import { majorOf } from "../specification/series";
import type { CompleteSpec } from "../specification/spec";
import { formatBytes } from "../pod/backup/catalogue";
import { DAY, formatDuration, now, parseTime } from "../pod/backup/time";
import { hashOf } from "../engines/bundle";
import type { Engine } from "../engines/engine";
import type { Answer, Rehearsal } from "../running/rehearsals";
import type { Running } from "../running/running";
import { type Finding, found, type Rule, type Side } from "./rule";

/** How long a rehearsal satisfies `rehearse: required`. The data and its schema change meanwhile. */
const VALID = 7 * DAY;

/** The keys whose change is rehearsed. */
export type Rehearsed = Pick<CompleteSpec, "version" | "image" | "settings" | "resources">;

export const shortHash = (value: unknown): string => hashOf(JSON.stringify(value)).slice(0, 12);

/** Key -> value, in one order. */
const valuesOf = ({ version, image, resources, settings = {} }: Rehearsed) =>
    new Map([
        ...Object.entries({ version, image }),
        ["resources.cpu", resources.cpu],
        ["resources.memory", resources.memory],
        ...Object.keys(settings)
            .sort()
            .map((name) => [`settings.${name}`, settings[name]!] as const),
    ]);

/** The change between two specifications; `undefined` if there is none. Its `id` stands for all values before and after. */
export function changeBetween(old: Rehearsed, wanted: Rehearsed) {
    const [before, after] = [valuesOf(old), valuesOf(wanted)];
    const parts = [...new Set([...before.keys(), ...after.keys()])]
        .filter((key) => before.get(key) !== after.get(key))
        .filter((key) => key !== "image" || old.version === wanted.version)
        // The value of a setting can have a password, and this text goes into pull requests.
        .map((key) =>
            key.startsWith("settings.") ? key : `${key} ${before.get(key)!} -> ${after.get(key)!}`,
        );
    if (parts.length === 0) return undefined;
    return { id: shortHash([[...before], [...after]]), text: parts.join(", ") };
}

/** Why no change of this cluster can be rehearsed, as clauses. */
export const whyNoRehearsal = (spec: CompleteSpec, engine: Engine): string[] =>
    [
        !engine.rehearsal &&
            `Quorum rehearses changes of MySQL and PostgreSQL, not of ${engine.title}`,
        spec.layout === "cluster-per-zone" &&
            "a copy needs all members in one Kubernetes cluster, and the layout is cluster-per-zone",
        spec.platform === "gke"
            ? "the node pools of platform gke have no machines for a copy"
            : spec.storage.driver === "gce-disk" &&
              "a copy cannot have disks of the driver gce-disk",
    ].filter((reason) => reason !== false);

/** Refuses the keys where no rehearsal could ever satisfy them. */
export function rehearsalProblems(spec: CompleteSpec, engine: Engine): Problem[] {
    const reasons = whyNoRehearsal(spec, engine);
    const reason = `${reasons.join(", and ")}: remove the key`;
    return (["rehearse", "rehearsalQueries"] as const)
        .filter(
            (path) => reasons.length > 0 && ![undefined, "optional"].includes(spec[path] as string),
        )
        .map((path) => ({ path, value: spec[path], reason }));
}

const counted = (count: number, one: string, several = `${one}s`) =>
    `${count} ${count === 1 ? one : several}`;

/** What a passed rehearsal has found about the user's queries, as clauses. */
function answersIn({ queries }: Rehearsal): string[] {
    const those = (wanted: Answer) =>
        queries.filter(({ answer }) => answer === wanted).map(({ name }) => name);
    const [equal, reordered, unstable] = [those("equal"), those("reordered"), those("unstable")];
    return [
        queries.length === 0 && "no query was compared (quorum:rehearsalQueries)",
        equal.length > 0 && `${counted(equal.length, "query", "queries")} gave the same answer`,
        reordered.length > 0 &&
            `the rows of ${reordered.join(", ")} came in another order (order them by a unique key)`,
        unstable.length > 0 &&
            `${unstable.join(", ")} could not be compared, because the answer also changes by itself (write a fixed date in place of the clock)`,
    ].filter((clause) => clause !== false);
}

/** What follows the longest time without writes, if it was not the only one. */
const otherStops = ({ writes: { stops } }: Pick<Rehearsal, "writes">): string =>
    stops.count > 1
        ? ` (the longest of ${stops.count} stops, ${stops.seconds.toFixed(1)} s together)`
        : "";

/** A rehearsal in one line. */
export function describeRehearsal(rehearsal: Rehearsal, time = now()): string {
    const { change, at, data, seconds, writes, failures, logged } = rehearsal;
    const when = `${formatDuration(time - parseTime(at))} ago on a copy with ${formatBytes(data.bytes)}`;
    if (failures.length > 0) {
        return `the rehearsal of ${change} failed ${when}: ${failures.join("; ")}.`;
    }
    const costs = [
        `${writes.longestGap.toFixed(1)} s without writes${otherStops(rehearsal)}`,
        counted(writes.failed, "failed transaction"),
        ...(logged.errors > 0 ? [`${counted(logged.errors, "error")} in the servers' logs`] : []),
        `an update of ${formatDuration(seconds * 1e6)}`,
    ];
    const results = ["The data stayed equal", ...answersIn(rehearsal)];
    return `${change} was rehearsed ${when}: ${costs.join(", ")}. ${results.join("; ")}.`;
}

/** Whether the data has left the version that the last completed update reached, or is leaving it. */
export function isDataAhead({ version }: Rehearsed, { record, members }: Running): boolean {
    if (!record?.major) return members.some((member) => (member.version ?? version) !== version);
    const isUpgrading = record.upgrade && !["done", "failed"].includes(record.upgrade.step);
    return isUpgrading === true || Number(record.major) !== majorOf(version);
}

/** Whether an update has begun this upgrade. The next one must be able to complete it. */
function hasBegun(reached: Rehearsed, { image, version }: Rehearsed, running: Running): boolean {
    const { record, members } = running;
    const hasNewImage = image !== reached.image && members.some((member) => member.image === image);
    // A new image runs the old version's data, so it does not begin a major upgrade in place.
    const isMajor = Boolean(record?.major) && majorOf(version) !== majorOf(reached.version);
    const isOnItsWay = record?.major
        ? Number(record.upgrade?.major ?? record.major) === majorOf(version)
        : members.some((member) => member.version === version);
    return (isDataAhead(reached, running) && isOnItsWay) || (hasNewImage && !isMajor);
}

/** What a passed rehearsal lacks for `rehearse: required`, as clauses. */
function gapsOf(rehearsal: Rehearsal, { rehearsalQueries = {} }: Side): string[] {
    const age = now() - parseTime(rehearsal.at);
    const missing = Object.entries(rehearsalQueries)
        .filter(([, text]) => !rehearsal.queries.some(({ hash }) => hash === shortHash(text)))
        .map(([name]) => name);
    return [
        ...(age > VALID ? [`is ${formatDuration(age)} old`] : []),
        ...(missing.length > 0
            ? [`did not run ${missing.join(", ")} of quorum:rehearsalQueries`]
            : []),
    ];
}

/** Announces the rehearsal of exactly this change. Refuses the change if that has failed, or is required and missing. */
export const rehearsalRule: Rule = (_, wanted, { running }) => {
    // Not the old side: that has the release of an update that was interrupted.
    const reached = running?.reached?.specification as Rehearsed | undefined;
    const change = reached?.resources && changeBetween(reached, wanted);
    if (!change) return [];
    const rehearsal = running!.rehearsals?.[change.id];
    const isUpgrade = reached.version !== wanted.version || reached.image !== wanted.image;
    const isOpen = !isUpgrade || !hasBegun(reached, wanted, running!);
    const finding = (severity: Finding["severity"], reason: string): Finding => ({
        ...{ severity, path: "", old: undefined, new: undefined, reason },
        ...(severity === "refused" && { override: allowance("rehearsal", change.id) }),
    });
    if (rehearsal && rehearsal.failures.length > 0) {
        const reason = `${describeRehearsal(rehearsal)} Remove the cause, and run quorum rehearse again.`;
        return [finding(isOpen ? "refused" : "announced", reason)];
    }
    const gaps = rehearsal && gapsOf(rehearsal, wanted).join(" and ");
    if (wanted.rehearse === "required" && isUpgrade && isOpen && gaps !== "") {
        const lack = gaps
            ? `the rehearsal of ${change.text} ${gaps}`
            : `${change.text} was not rehearsed`;
        const rule = "quorum:rehearse requires a rehearsal of the last 7 days";
        return [finding("refused", `${rule}, and ${lack}. Run quorum rehearse.`)];
    }
    const more = gaps ? ` That rehearsal ${gaps}.` : "";
    return found(rehearsal && finding("announced", describeRehearsal(rehearsal) + more));
};
