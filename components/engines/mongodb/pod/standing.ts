// What a server is doing, for the check of every planned stop (pod/stops.ts).

import { MOST_WORK, type Standing, type Work } from "../../../pod/stops";
import { entryOf, lagOf, type Status } from "./answers";
import type { ReplicaSet } from "./replica-set";

/** A secondary hears of the primary's position every 2 s (heartbeatIntervalMillis), and both positions are in whole seconds. */
const MOST_LAG_SECONDS = 2;

interface Operation {
    readonly ns: string;
    readonly isCopy: boolean;
    readonly seconds?: number;
    readonly progress?: { readonly done: number; readonly total: number };
}

/**
 * The cursor of an initial sync, which a base backup is too. It is idle while the other server stores a batch, and may stay for ever if that
 * server is lost.
 */
const COPYING = {
    "cursor.noCursorTimeout": true,
    $expr: {
        $and: [
            {
                $getField: {
                    field: { $literal: "$_requestResumeToken" },
                    input: "$cursor.originatingCommand",
                },
            },
            { $gt: ["$cursor.lastAccessDate", { $subtract: ["$$NOW", 60_000] }] },
        ],
    },
};

const OPERATIONS = [
    { $currentOp: { allUsers: true, idleCursors: true, truncateOps: true } },
    { $match: { $or: [{ desc: /^IndexBuildsCoordinator/, active: true, ns: /\./ }, COPYING] } },
    { $sort: { secs_running: -1 } },
    { $limit: MOST_WORK },
    {
        $project: {
            ...{ ns: 1, progress: 1, seconds: "$secs_running" },
            isCopy: { $eq: ["$cursor.noCursorTimeout", true] },
        },
    },
];

const percentOf = (done = 0, total = 0) =>
    total > 0 ? Math.min(100, Math.floor((100 * done) / total)) : undefined;

function workOf({ ns, isCopy, seconds, progress }: Operation): Work {
    if (isCopy) return { kind: "gives a copy", what: "gives a copy of the data" };
    const percent = percentOf(progress?.done, progress?.total);
    return { kind: "schema change", what: `builds an index of ${ns}`, seconds, percent };
}

interface Syncing extends Status {
    readonly initialSyncStatus?: Readonly<
        Partial<Record<"approxTotalBytesCopied" | "approxTotalDataSize", number>>
    >;
}

export async function standingOf(set: ReplicaSet, member: string): Promise<Standing> {
    const status: Syncing = await set.status(member);
    const state = entryOf(status, member)?.stateStr;
    if (state === "STARTUP2" && status.initialSyncStatus) {
        const { approxTotalBytesCopied, approxTotalDataSize } = status.initialSyncStatus;
        const percent = percentOf(approxTotalBytesCopied, approxTotalDataSize);
        return { work: [{ kind: "gets a copy", what: "gets a copy of the data", percent }] };
    }
    if (state !== "PRIMARY" && state !== "SECONDARY") return { work: [] };
    const { cursor } = await set.run<{ cursor: { firstBatch: Operation[] } }>(member, {
        aggregate: 1,
        pipeline: OPERATIONS,
        cursor: {},
        $readPreference: { mode: "nearest" },
    });
    const work = cursor.firstBatch.map(workOf);
    if (state === "PRIMARY") return { role: "primary", work };
    if ((await set.hello(member)).passive) return { work };
    return { role: "replica", work, delay: await delayOf(set, status, member) };
}

async function delayOf(set: ReplicaSet, status: Status, member: string) {
    const lag = lagOf(status, member) ?? 0;
    if (lag > MOST_LAG_SECONDS) return `is ${lag} s behind`;
    return (await set.isLocked(member)) ? "is locked by fsyncLock" : undefined;
}
