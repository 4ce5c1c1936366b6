// Updates by Pulumi: the jobs of one that runs, and one that has stopped halfway. Pure.

import { COMPLETED_ANNOTATION, POD_ANNOTATION, updateIn } from "../../components/plan/description";
import { isUpdating, isWorking, jobsOfUpdate, type Situation, START_SECONDS } from "./members";
import { clause, duration, REFRESH } from "./remedies";
import { componentOf, conditionOf, isOfUpdate, secondsSince } from "./snapshot";
import type { Problem } from "./status";

/** An update goes on to the next member within this many seconds after the previous one is ready. */
const PAUSE_SECONDS = 120;

/** One sentence for each job that runs, with the last line of its log. */
export const runningJobs = (situation: Situation): string[] =>
    jobsOfUpdate(situation).map((job) => {
        const seconds = secondsSince(situation, job.metadata.creationTimestamp);
        const line = situation.lastLines?.[job.metadata.name];
        return `The ${componentOf(job)} job has run for ${duration(seconds)}${line ? `: ${clause(line)}` : ""}`;
    });

/** Pulumi leaves no sign that it runs. So an update counts as stopped when it has changed nothing for some minutes. */
export function interruptedUpdate(situation: Situation): Problem | undefined {
    const { record, reached } = situation;
    const members = situation.members.filter(({ podHash, statefulSet }) => podHash && statefulSet);
    const previous = members.filter(
        ({ podHash, statefulSet }) =>
            statefulSet!.metadata.annotations?.[POD_ANNOTATION] !== podHash,
    );
    const areReadyFor = (seconds: number) =>
        members.every(({ pod }) => {
            const ready = conditionOf(pod, "Ready");
            return (
                ready?.status === "True" &&
                secondsSince(situation, ready.lastTransitionTime) > seconds
            );
        });
    // A member that waits for long work is restarted later, and the status names that work.
    const isWaiting = members.some(isWorking);
    if (isWaiting || isUpdating(situation)) return undefined;
    const stopped = (before: string): Problem => ({
        what: `An update has stopped before it has ${before}`,
        remedy: `Continue it: ${REFRESH}`,
    });
    const restarted = `restarted ${previous.map(({ name }) => name).join(", ")}`;
    const isHalfway = previous.length > 0 && previous.length < members.length;
    if (isHalfway) return areReadyFor(PAUSE_SECONDS) ? stopped(restarted) : undefined;
    if (!record || !areReadyFor(START_SECONDS) || hasChangedLately(situation)) return undefined;
    if (previous.length > 0) return stopped(restarted);
    const completed = reached?.metadata.annotations?.[COMPLETED_ANNOTATION];
    const isComplete = reached && (completed === undefined || completed === updateIn(record));
    return isComplete ? undefined : stopped("completed");
}

function hasChangedLately(situation: Situation): boolean {
    const { jobs, statefulSets, reports, recordMetadata } = situation;
    const times = [
        ...jobs
            .filter(isOfUpdate)
            .flatMap(({ metadata, status }) => [
                metadata.creationTimestamp,
                status?.completionTime,
            ]),
        ...[recordMetadata, reports?.metadata, ...statefulSets.map(({ metadata }) => metadata)]
            .flatMap((metadata) => metadata?.managedFields ?? [])
            .filter(({ manager }) => manager?.startsWith("pulumi"))
            .map(({ time }) => time),
    ];
    return times.some((time) => time && secondsSince(situation, time) < START_SECONDS);
}
