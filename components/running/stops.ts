// How the rolling update waits for the check of every planned stop (pod/stops.ts). The member checks again when it is told to stop, but then
// it can wait only for a part of its grace period.

import { messageOf } from "../pod/log";
import { newsOf, type Standings, standingsIn, whyNotStop, WORK_SECONDS } from "../pod/stops";
import { SYSTEM_CLOCK, waitFor } from "../pod/wait";
import type { Connection } from "./connection";

/** Time between two reads of the reports, in seconds. */
const INTERVAL = 2;

/** What the members have reported. Nothing if this login may not read it. */
export async function readStandings(
    connection: Connection,
    reports: { readonly namespace: string; readonly name: string },
): Promise<Standings> {
    const read = await connection.demand(async (config) => {
        const { CoreV1Api } = await import("@kubernetes/client-node");
        return config.makeApiClient(CoreV1Api).readNamespacedConfigMapWithHttpInfo(reports);
    });
    // Reports have the time of the API server, and this machine's clock may be wrong.
    const now = Date.parse(read?.headers["date"] ?? "") || Date.now();
    return standingsIn(read?.data.data ?? {}, now);
}

export interface Restart {
    readonly member: string;
    /** The members whose state does not matter (quorum:allowChanges). */
    readonly mayBeBusy: readonly string[];
    readonly read: () => Promise<Standings>;
    readonly tell: (line: string) => Promise<unknown>;
}

/** Resolves to `undefined` when the member may be restarted, and otherwise, after the longest wait, to the reason why it may not. */
export async function waitForRestart(
    { member, mayBeBusy, read, tell }: Restart,
    clock = SYSTEM_CLOCK,
): Promise<string | undefined> {
    let why: string | undefined;
    await waitFor({ seconds: WORK_SECONDS, every: INTERVAL, clock }, async () => {
        const before = why;
        why = await read().then(
            (all) => whyNotStop(all, { member, restarted: member, mayBeBusy }),
            (error: unknown) => `the members' reports cannot be read: ${messageOf(error)}`,
        );
        if (why && newsOf(why) !== newsOf(before ?? ""))
            await tell(`${member} is restarted when this has ended: ${why}`);
        return why === undefined;
    });
    return why;
}
