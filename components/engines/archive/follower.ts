// The follower: while a cluster replicates from its origin, it keeps that running, reports the lag, and does the cutover when it is asked
// to.

import { send } from "./kubernetes";
import { log, messageOf, Refused } from "./log";
import type { Pod } from "./pod";
import { sourceOf } from "./source";
import type { Trouble } from "./status";
import type { ServerOrigin, Task } from "./task";
import { formatDuration, MINUTE, now, SECOND, secondBefore, type Time } from "./time";
import { sleep, waitFor } from "./wait";

/** The seconds between two looks. While a cutover waits, they add to the time without writes. */
const ROUND_SECONDS = { following: 5, cutover: 0.5 };

/** The follower's status, in the ConfigMap `<cluster>-follower`. */
interface Progress {
    readonly at: Time;
    /** The last time at which the source took writes. */
    readonly openAt?: Time | undefined;
    readonly lag?: string | undefined;
    readonly blocker?: string | undefined;
    readonly failure?: Trouble | undefined;
    readonly cutOverAt?: Time;
}

const objectOf = ({ cluster }: Task) => ({
    namespace: cluster.namespace,
    name: `${cluster.name}-follower`,
});

async function progressOf(task: Task): Promise<Progress | undefined> {
    const text = (await send("GET", "configmaps", objectOf(task))).data?.["follower"];
    return text === undefined ? undefined : (JSON.parse(text) as Progress);
}

export async function follow(pod: Pod): Promise<never> {
    const { task, runner } = pod;
    const { cutover } = task.origin as ServerOrigin;
    let progress = (await progressOf(task)) ?? { at: now() };
    for (;;) {
        const previous = progress;
        try {
            progress = await round(pod, previous);
        } catch (error) {
            if (runner.isLost) throw error;
            const failure = { since: previous.failure?.since ?? now(), reason: messageOf(error) };
            if (failure.reason !== previous.failure?.reason)
                log(`the source is not followed: ${failure.reason}`);
            progress = { ...previous, at: now(), failure };
        }
        const data = { follower: JSON.stringify(progress) };
        await send("PATCH", "configmaps", objectOf(task), { data }).catch((error: unknown) =>
            log(messageOf(error)),
        );
        await sleep(
            cutover && !progress.cutOverAt ? ROUND_SECONDS.cutover : ROUND_SECONDS.following,
        );
    }
}

async function round({ task, cluster, database }: Pod, previous: Progress): Promise<Progress> {
    const at = now();
    if (previous.cutOverAt) return { ...previous, at };
    const { migration } = database;
    const source = await sourceOf(task);
    const found = await migration.follow(source, cluster);
    const openAt = found?.isClosed === false ? at : previous.openAt;
    const isReady =
        found?.isClosed === true && found.lag === undefined && found.blocker === undefined;
    if (found && !(isReady && (task.origin as ServerOrigin).cutover)) {
        return { at, openAt, lag: found.lag, blocker: found.blocker };
    }
    await migration.cutOver(source, cluster);
    log("the cutover is done");
    return { at, openAt, cutOverAt: now() };
}

/** The text of `commands.origin`. */
export async function describeFollowing(task: Task): Promise<string> {
    return describe(task, await progressOf(task));
}

function describe({ cluster, origin }: Task, progress: Progress | undefined): string {
    const { host } = origin as ServerOrigin;
    if (!progress || now() - progress.at > MINUTE)
        return `the follower of ${host} does not report: look at its pod`;
    const { openAt, lag, blocker, failure, cutOverAt } = progress;
    if (cutOverAt) {
        const pause =
            openAt === undefined
                ? ""
                : ` Writes were not possible for at most ${((cutOverAt - openAt) / SECOND).toFixed(1)} s.`;
        return (
            `the replication from ${host} ended at ${secondBefore(cutOverAt)}, with every write until then.${pause} In applications, replace that ` +
            `host by ${cluster.name}.${cluster.namespace}.svc.${cluster.clusterDomain}, and use TLS. The user ${cluster.database} has ` +
            `a new password, in Secret ${cluster.name}-binding; other users keep theirs`
        );
    }
    if (failure)
        return `${host} has not been followed for ${formatDuration(now() - failure.since)}: ${failure.reason}`;
    return `follows ${host}, with a lag of ${lag ?? "zero"}${blocker === undefined ? "" : `. Before the cutover: ${blocker}`}`;
}

/** How long `pulumi up` waits for a follower that fails or is silent, and for the source to be closed. */
const PATIENCE = { failing: MINUTE, silent: 10 * MINUTE, cutover: 30 * MINUTE };

/** Waits until the replication runs, or until it has ended if a cutover is wanted. Prints the progress, and the result. */
export async function awaitFollower(task: Task): Promise<void> {
    const { cutover } = task.origin as ServerOrigin;
    const start = now();
    let said = "";
    await waitFor({ seconds: Infinity, every: 0.5 }, async () => {
        const progress = await progressOf(task).catch(() => undefined);
        const text = describe(task, progress);
        const { at = 0, failure, cutOverAt } = progress ?? {};
        if (at > start && text !== said) log((said = text));
        if (at > start && (cutover ? cutOverAt : !failure)) return true;
        const isOver =
            (failure && now() - Math.max(start, failure.since) > PATIENCE.failing) ||
            now() - Math.max(start, at) > PATIENCE.silent ||
            now() - start > PATIENCE.cutover;
        if (isOver) throw new Refused(`${text}. The follower goes on; run pulumi up again`);
        return false;
    });
}
