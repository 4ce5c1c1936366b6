// Data that no agent has run yet: from initdb, from an origin, or from a release with Patroni. It gets its first marker, in which each
// timeline counts as a term. The first term of the record is far above these numbers (decide/member.ts).

import { rmSync } from "node:fs";
import { podOf } from "../../../../plan/names";
import { type ClusterRecord, union } from "../../../../pod/record";
import { storeShared } from "../../../../pod/shared-files";
import { historyName, isSegmentName, parseHistory } from "../backup/wal";
import { KEPT_TERMS } from "../leadership/history";
import { leadershipOf } from "../leadership/record";
import { DEFAULTS, PATRONI_FILE } from "../plans";
import { ownSettings } from "./configuration";
import type { Context } from "./context";
import { isMarked, writeMarker } from "./server/marker";
import { timelineOf } from "./server/wal-files";
import { linesOf } from "./server/role";

export async function markForeignData(context: Context, record: ClusterRecord): Promise<void> {
    const { data, local } = context;
    const isOfPatroni = data.list().includes(PATRONI_FILE);
    // Otherwise the marker was lost. Such data may be of any term, so it counts as none.
    if (
        data.isComplete &&
        !isMarked(local) &&
        (isOfPatroni || leadershipOf(record).history.length === 0)
    ) {
        if (isOfPatroni) leavePatroni(context, record);
        const timeline = await reachedTimeline(context);
        // A server that has heard of a later timeline would leave its own WAL for it.
        for (const file of data.list("pg_wal").filter((name) => timelineOf(name) > timeline))
            rmSync(`${data.path}/pg_wal/${file}`);
        const history = parseHistory(timeline, data.read(`pg_wal/${historyName(timeline)}`))
            .map(([number, start]) => ({ number, start }))
            .slice(-KEPT_TERMS);
        writeMarker(local, { history, isPrimary: false });
    }
    rmSync(`${data.path}/${PATRONI_FILE}`, { force: true });
}

async function reachedTimeline({ data }: Context): Promise<number> {
    const checkpointed = Number((await data.control())("Latest checkpoint's TimeLineID"));
    const segments = data.list("pg_wal").filter(isSegmentName);
    // An empty history file is damaged, and does not say where its timeline begins.
    const begun = [...new Set(segments.map(timelineOf))].filter(
        (each) => data.read(`pg_wal/${historyName(each)}`) !== "",
    );
    return Math.max(checkpointed, ...begun);
}

/** Removes Patroni's slots for the members. What people have set by `patronictl edit-config` stays, as if by ALTER SYSTEM. */
function leavePatroni({ data, member }: Context, record: ClusterRecord): void {
    for (const name of union(record.members, record.planned, record.retired))
        rmSync(`${data.path}/pg_replslot/${podOf(name).replaceAll("-", "_")}`, {
            recursive: true,
            force: true,
        });
    const { postgresql } = JSON.parse(data.read(PATRONI_FILE) || "{}") as {
        postgresql?: { parameters?: Record<string, string | number | boolean> };
    };
    // After its hash, the field `settings` of these releases has the names from quorum:settings.
    const managed = [
        ...Object.keys({ ...record.parameters, ...ownSettings(member) }),
        ...record.settings.split(","),
    ];
    const byHand = Object.entries(postgresql?.parameters ?? {})
        .map(([name, value]) => [name, `${value}`] as const)
        .filter(
            ([name, value]) =>
                !managed.includes(name) && value !== DEFAULTS[name as keyof typeof DEFAULTS],
        );
    const [added, before] = [
        linesOf(Object.fromEntries(byHand)),
        data.read("postgresql.auto.conf"),
    ];
    // Later lines take precedence, as ALTER SYSTEM did over Patroni.
    if (!before.startsWith(added)) storeShared(`${data.path}/postgresql.auto.conf`, added + before);
}
