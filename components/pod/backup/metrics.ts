// The archive's metrics: its status as numbers (../metrics.ts). The pod that always runs serves them: the receiver, or the watcher of dumps.

import { answerScrapes, metricsServer, type Sample } from "../metrics";
import { currentStatus, type TaskContext } from "./context";
import { type Circumstances, overdueFrom, type Status } from "./status";
import { SECOND, type Time } from "./time";

type AlarmsOf = (status: Status, circumstances: Circumstances) => string[];

/** Each scrape reads the status, because other pods write parts of it. */
export function serveMetrics(context: TaskContext, alarmsOf: AlarmsOf): void {
    const { pod, task, now } = context;
    const answer = answerScrapes(pod, async () => {
        const circumstances = { cluster: task.cluster, periods: task.backup!.periods, now: now() };
        return samplesOf(await currentStatus(context), circumstances, alarmsOf);
    });
    metricsServer(answer)
        // The log must be archived also without metrics.
        .on("error", (error) => pod.log(`no metrics: ${error.message}`))
        .unref();
}

export function samplesOf(
    status: Status,
    circumstances: Circumstances,
    alarmsOf: AlarmsOf,
): Sample[] {
    const { receiver, verification } = status;
    const { periods } = circumstances;
    const seconds = (time: Time | undefined) => time && time / SECOND;
    const overdue = (last: Time | undefined, period: number) =>
        seconds(receiver && overdueFrom(last ?? receiver.began, period));
    return [
        ["quorum_backup_alarms", alarmsOf(status, circumstances).length],
        ["quorum_backup_recovery_point_timestamp_seconds", seconds(receiver?.ranges.at(-1)?.to)],
        ["quorum_backup_base_timestamp_seconds", seconds(receiver?.lastBase?.time)],
        [
            "quorum_backup_base_overdue_timestamp_seconds",
            overdue(receiver?.lastBase?.time, periods.base),
        ],
        ["quorum_backup_verification_timestamp_seconds", seconds(verification?.at)],
        [
            "quorum_backup_verification_overdue_timestamp_seconds",
            overdue(verification?.at, periods.verification),
        ],
        ["quorum_backup_verification_failed", verification?.failure !== undefined],
        ["quorum_backup_size_bytes", receiver?.bytes],
    ];
}
