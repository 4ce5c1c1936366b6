// The status of an archive of dumps, as text. Pure.

import { formatBytes } from "../catalogue";
import {
    archiveRows,
    awaitsFirstBase,
    type Circumstances,
    damageIn,
    lastFailure,
    lookAt,
    type Row,
    scheduleAlarms,
    silenceOf,
    type Status,
    whenOf,
    withValues,
} from "../status";
import { formatDuration, MINUTE, secondBefore, type Time } from "../time";

/** One sentence for each bound that is passed, with what to do. */
export function alarmsOf(status: Status, circumstances: Circumstances): string[] {
    const { cluster, now } = circumstances;
    const silence = silenceOf(status, circumstances, "watch");
    if (silence !== undefined) return [silence];
    const { failure, isAnchored } = status.receiver!;
    const alarms = [
        failure &&
            now - failure.since > MINUTE / 2 &&
            `The archive has not been read for ${formatDuration(now - failure.since)}: ${failure.reason}. Correct that before the next dump.`,
        !isAnchored &&
            !awaitsFirstBase(status, now) &&
            `The archive has no usable dump. One is taken by itself${lastFailure(status)}: if it does not come, look at it with ` +
                lookAt(cluster, "extra-base"),
        ...scheduleAlarms(status, circumstances, "dump"),
    ];
    return alarms.filter((alarm) => typeof alarm === "string");
}

/** The state of the archive, as `quorum status` shows it. */
export function rowsOf(status: Status, now: Time): Row[] {
    const { receiver, verification } = status;
    const when = (time: Time) => whenOf(time, now);
    const [last, oldest, damage] = [receiver?.lastBase, receiver?.ranges[0], receiver?.damage];
    const verified =
        verification &&
        (verification.failure === undefined
            ? `the dump of ${secondBefore(verification.restoredTo!)} was ${verification.how!}, in ${verification.seconds} s`
            : "FAILED");
    const rows = [
        ...archiveRows(status),
        ["Last dump", last ? `${when(last.time)}, ${formatBytes(last.bytes)}` : "none"],
        ["Later writes", "cannot be restored: this engine's log is not archived"],
        ["Oldest dump", oldest && when(oldest.from)],
        ["Damage", damage && `${when(damage.since)}: ${damageIn(damage)}`],
        ["Size", receiver && `${formatBytes(receiver.bytes)}; dumps: ${receiver.bases}`],
        ["Last verification", verification ? `${when(verification.at)}: ${verified!}` : "none"],
    ] as const;
    return withValues(rows);
}
