// The status of an archive, as the add-on's ConfigMap has it: a summary for people and for preview. The truth is in the store. Pure.

import { quorumCommand } from "../../plan/commands";
import { formatBytes, formatRange, type Range } from "./catalogue";
import { type Damage, describeDamage } from "./survey";
import type { BackupTask, Reference, Role } from "./task";
import { DAY, formatDuration, MINUTE, SECOND, secondBefore, type Time } from "./time";

/** Something that went wrong. */
export interface Trouble {
    readonly since: Time;
    readonly reason: string;
}

/** The most damaged objects that the status lists. */
export const LISTED_DAMAGE = 20;

export interface DamageReport {
    /** When the newest of it was found. */
    readonly since: Time;
    readonly count: number;
    readonly objects: readonly Damage[];
    /** A checksum of the damage that `objects` has no room for. */
    readonly rest?: string | undefined;
}

/** Each key of the ConfigMap has one writer, and names the URL of the archive that it is about. */
export interface Status {
    /** With dumps, the watcher writes it. Then each range is one instant, and `isAnchored` says that there is a dump. */
    readonly receiver?: {
        readonly archive: string;
        /** When the receiver wrote this. */
        readonly at: Time;
        /** When the archive began. */
        readonly began: Time;
        /** Left out until the store has answered. */
        readonly isEncrypted?: boolean | undefined;
        readonly ranges: readonly Range[];
        readonly isAnchored: boolean;
        readonly bases: number;
        readonly lastBase?: { readonly time: Time; readonly bytes: number } | undefined;
        readonly bytes: number;
        readonly failure?: Trouble | undefined;
        readonly lastGap?: Trouble | undefined;
        /** The last audit (audit.ts), and the store's time of the newest object that it saw. */
        readonly checked?: { readonly at: Time; readonly until: Time } | undefined;
        readonly auditFailure?: string | undefined;
        readonly damage?: DamageReport | undefined;
    };
    /** The last attempt to take a base. */
    readonly base?: {
        readonly archive: string;
        readonly failure?: Trouble | undefined;
        /** Why expired objects could not be deleted. */
        readonly undeleted?: string | undefined;
    };
    /** The newest attempt to take a base, while it runs and after its end (progress.ts). */
    readonly taking?: {
        readonly archive: string;
        readonly since: Time;
        /** When it has last advanced, or ended. */
        readonly at: Time;
        /** What it does. Left out after its end. */
        readonly step?: string | undefined;
        /** How many attempts before it have died without an end. */
        readonly killed: number;
    };
    /** The last verification. */
    readonly verification?: Verification;
}

export interface Verification {
    readonly archive: string;
    readonly at: Time;
    /** The time of the data that was checked. */
    readonly restoredTo?: Time | undefined;
    /** What was done with a dump, as a past participle. It differs between the engines. */
    readonly how?: string | undefined;
    readonly seconds: number;
    readonly failure?: string | undefined;
    /** The object that it found damaged. */
    readonly damaged?: string | undefined;
    /** What a restore would say about the data. */
    readonly notes?: readonly string[] | undefined;
}

type Repair = Pick<NonNullable<Status["receiver"]>, "damage" | "lastBase">;

/** Whether a base backup was taken since the newest damage was found. */
export const isRepaired = ({ damage, lastBase }: Repair): boolean =>
    !damage || (lastBase?.time ?? 0) > damage.since;

/**
 * Whether damage raises an alarm and fails a verification. A new base backup ends it, but only after a day, so that people see it. An
 * alarm until the objects expire would hide all others for weeks.
 */
export const isAlarming = (state: Repair, now: Time): boolean =>
    state.damage !== undefined && (!isRepaired(state) || now - state.damage.since < DAY);

export const damageIn = ({ objects, count }: DamageReport): string =>
    describeDamage(objects, count);

/** Reads the ConfigMap's data. With `archive`, parts about another archive are left out. */
export function readStatus(data: Readonly<Record<string, string>>, archive?: string): Status {
    const parts = (["receiver", "base", "taking", "verification"] as const)
        .filter((key) => key in data)
        .map((key) => [key, JSON.parse(data[key]!) as { archive: string }] as const);
    return Object.fromEntries(
        parts.filter(([, part]) => archive === undefined || part.archive === archive),
    );
}

/**
 * The longest time without news from the receiver, and the oldest recovery point, that raise no alarm. A quiet archive grows every minute.
 */
export const PATIENCE = 3 * MINUTE;
/** The longest time without an audit that raises no alarm: three of the longest pauses between two. */
const UNCHECKED = 15 * MINUTE;

export interface Circumstances extends Pick<BackupTask, "periods"> {
    readonly cluster: Reference;
    readonly now: Time;
}

/** The command that shows why the pods of a role do not work. */
export const lookAt = ({ namespace }: Reference, role: Role): string =>
    `kubectl --namespace ${namespace} describe pods --selector quorum.dev/task=${role}`;

/** The alarm about a receiver, or a watcher, that does not write the status; `undefined` if it does. */
export function silenceOf(
    { receiver }: Status,
    { cluster, now }: Circumstances,
    role: "receive" | "watch",
): string | undefined {
    if (receiver && now - receiver.at <= PATIENCE) return undefined;
    const since = receiver ? `for ${formatDuration(now - receiver.at)}` : "yet";
    const name = { receive: "receiver", watch: "watcher" }[role];
    return `The ${name} has not reported ${since}: look at it with ${lookAt(cluster, role)}`;
}

/** Why the last base has failed, in brackets; empty if it has not. */
export function lastFailure({ base, receiver }: Status): string {
    const failure = base?.failure;
    const isNews = failure !== undefined && failure.since > (receiver?.lastBase?.time ?? 0);
    return isNews ? ` (the last one failed: ${failure.reason})` : "";
}

/** The longest time in which a base may write nothing. A server's checkpoint can take five minutes. */
const STALL = 10 * MINUTE;

/** What a base backup or a dump is doing, as a clause. `undefined` if none advances, or if one attempt after the other dies. */
export function progressOf({ taking }: Status, now: Time): string | undefined {
    if (taking?.step === undefined || taking.killed > 1 || now - taking.at > STALL)
        return undefined;
    return `a backup has run for ${formatDuration(now - taking.since)}: ${taking.step}`;
}

/** Whether a new archive waits for its first base, and nothing has gone wrong. The pod needs time to start, and the receiver to notice its end. */
export function awaitsFirstBase(status: Status, now: Time): boolean {
    const { receiver, taking } = status;
    if (!receiver || receiver.isAnchored || receiver.lastGap || receiver.damage) return false;
    if (lastFailure(status) !== "") return false;
    const hasEnded = taking !== undefined && taking.step === undefined;
    const isRecent = now - (hasEnded ? taking.at : receiver.began) < PATIENCE;
    return isRecent || progressOf(status, now) !== undefined;
}

/** From when a scheduled job is overdue: one run may fail. `period` is in seconds. */
export const overdueFrom = (last: Time, period: number): Time =>
    last + 2 * period * SECOND + PATIENCE;

/** The alarms about the objects in the store, and about the jobs that run on a schedule. */
export function scheduleAlarms(
    status: Status,
    { cluster, periods, now }: Circumstances,
    copy: "base backup" | "dump",
): (string | false | undefined)[] {
    const { base, verification } = status;
    const { isAnchored, lastBase, began, damage, checked, auditFailure } = status.receiver!;
    const ago = (time: Time) => formatDuration(now - time);
    const isOverdue = (time: Time, period: number) => now > overdueFrom(time, period);
    const cause = lastFailure(status);
    return [
        isAlarming({ damage, lastBase }, now) &&
            `The archive is damaged: ${damageIn(damage!)}. ` +
                (isRepaired({ damage, lastBase })
                    ? `A new ${copy} was taken, and this alarm ends a day after it began. `
                    : `A new ${copy} is taken by itself. `) +
                "Find what changes the bucket, for example a lifecycle rule. If the bucket keeps versions, restore these objects.",
        now - (checked?.at ?? began) > UNCHECKED &&
            `The objects in the store have not been checked for ${ago(checked?.at ?? began)}: ` +
                `${auditFailure ?? "the check is still reading them"}. The keys of the store must allow listing and reading.`,
        isAnchored &&
            (cause !== "" ||
                (isOverdue(lastBase!.time, periods.base) &&
                    progressOf(status, now) === undefined)) &&
            `The newest ${copy} is ${ago(lastBase!.time)} old${cause}: take one with ${quorumCommand("backup", cluster)}`,
        base?.undeleted !== undefined &&
            `Expired objects stay in the store: ${base.undeleted}. Allow the deletion, or raise quorum:backup.keepDays above the lock.`,
        verification?.failure !== undefined &&
            `The last verification failed: ${verification.failure}. Correct that, and repeat it with ${quorumCommand("backup verify", cluster)}`,
        isOverdue(verification?.at ?? began, periods.verification) &&
            `No verification has run for ${ago(verification?.at ?? began)}: run one with ${quorumCommand("backup verify", cluster)}`,
    ];
}

/** One sentence for each bound that is passed, with what to do. */
export function alarmsOf(status: Status, circumstances: Circumstances): string[] {
    const { cluster, now } = circumstances;
    const silence = silenceOf(status, circumstances, "receive");
    if (silence !== undefined) return [silence];
    const { ranges, failure, lastGap, isAnchored } = status.receiver!;
    const newest = ranges.at(-1)?.to;
    const ago = (time: Time) => formatDuration(now - time);
    const alarms = [
        failure &&
            now - failure.since > MINUTE / 2 &&
            `The log has not been archived for ${ago(failure.since)}: ${failure.reason}. Correct that; the receiver continues by itself.`,
        !failure &&
            isAnchored &&
            now - newest! > PATIENCE &&
            `The archive is ${ago(newest!)} behind the database. The receiver's log says what it does: ${quorumCommand("logs", cluster)}`,
        !isAnchored &&
            !awaitsFirstBase(status, now) &&
            `${lastGap ? `The log has a gap, because ${lastGap.reason}` : "No base backup leads to the end of the log"}. New writes are safe after the ` +
                `next base backup, which is taken by itself${lastFailure(status)}: if it does not come, look at it with ${lookAt(cluster, "extra-base")}`,
        ...scheduleAlarms(status, circumstances, "base backup"),
    ];
    return alarms.filter((alarm) => typeof alarm === "string");
}

/** A time with its age. */
export const whenOf = (time: Time, now: Time): string =>
    `${secondBefore(time)}, ${formatDuration(now - time)} ago`;

/** The first rows of every report. */
export function archiveRows({ receiver }: Status): (readonly [string, string | undefined])[] {
    const encryption = receiver?.isEncrypted
        ? "with ENCRYPTION_KEY of the store's Secret"
        : "none by Quorum";
    return [
        ["Archive", receiver?.archive],
        ["Encryption", receiver?.isEncrypted === undefined ? undefined : encryption],
    ];
}

/** A label and its text. */
export type Row = readonly [string, string];

export const withValues = (rows: readonly (readonly [string, string | undefined])[]): Row[] =>
    rows.filter((row): row is Row => row[1] !== undefined);

/** The state of the archive, as `quorum status` shows it. */
export function rowsOf(status: Status, now: Time): Row[] {
    const { receiver, verification } = status;
    const when = (time: Time) => whenOf(time, now);
    const { ranges = [], lastBase, lastGap, damage } = receiver ?? {};
    const verified =
        verification &&
        (verification.failure === undefined
            ? `restored to ${secondBefore(verification.restoredTo!)} and checked in ${verification.seconds} s`
            : "FAILED");
    const rows: (readonly [string, string | undefined])[] = [
        ...archiveRows(status),
        ["Restorable until", ranges.length > 0 ? when(ranges.at(-1)!.to) : "nothing"],
        ...ranges.map(
            (range, at) => [at ? "  gap, then" : "Recovery window", formatRange(range)] as const,
        ),
        ["Last gap", lastGap && `${when(lastGap.since)}: ${lastGap.reason}`],
        ["Damage", damage && `${when(damage.since)}: ${damageIn(damage)}`],
        [
            "Last base backup",
            lastBase ? `${when(lastBase.time)}, ${formatBytes(lastBase.bytes)}` : "none",
        ],
        ["Size", receiver && `${formatBytes(receiver.bytes)}; base backups: ${receiver.bases}`],
        ["Last verification", verification ? `${when(verification.at)}: ${verified!}` : "none"],
        ...(verification?.notes ?? []).map((note) => ["  note", note] as const),
    ];
    return withValues(rows);
}
