// The statements of a handover with asynchronous replication (decide/handover.ts).

import { messageOf } from "../../../../pod/log";
import { standingsOf, whyNotStop } from "../../../../pod/stops";
import { type Clock, waitFor } from "../../../../pod/wait";
import type { Sql } from "../sql";
import { blockersOf, describeBlocker } from "../locks";
import { ROUND_SECONDS } from "../plans";
import { importsOf, serverOf } from "../queries";
import { disconnect, isClient } from "../sessions";
import { standingOf } from "../standing";
import { catchUp, endWrites, preparedOf } from "../statements";
import type { Successor } from "./decide/steps";
import { tendEvents } from "./events";
import type { OwnServer } from "./own-server";

/** How long the primary waits for running statements and for locks, in seconds. New writes wait meanwhile. */
const CLOSING_SECONDS = 1;

/** Rejects if the handover would fail or do harm. Writes go on meanwhile. */
export async function checkSuccessor(sql: Sql, own: OwnServer, next: Successor): Promise<void> {
    // A member that stops has waited for this check as long as it could.
    if (!own.member.isStopping) await refuseLongWork(own);
    const channel = (await importsOf(sql)).find(({ state }) => state !== "OFF");
    if (channel)
        throw new Error(
            `the channel ${channel.name} imports data, and would not move: finish the import first (docs/import.md)`,
        );
    const holders = (await own.servers.ask(next.member, blockersOf)).map(describeBlocker);
    if (holders.length > 0)
        throw new Error(`${holders.join(", ")} holds locks on ${next.member}: end that session`);
    await refuseLastingXa(sql, own.member.pod.clock);
    // The second wait is only for what was written during the first one, and so is the wait of the closed server.
    await awaitSuccessor(sql, own, next);
    await awaitSuccessor(sql, own, next);
}

async function refuseLongWork({ member, servers }: OwnServer): Promise<void> {
    const ask = (name: string) => servers.ask(name, (sql) => standingOf(sql, false));
    const why = whyNotStop(await standingsOf(member.record.members, ask));
    if (why !== undefined) throw new Error(why);
}

/** Any client may commit a prepared transaction on the closed server, and the successor would not have that commit. */
async function refuseLastingXa(sql: Sql, clock: Clock): Promise<void> {
    const prepared = await preparedOf(sql);
    const haveEnded = async () => !(await preparedOf(sql)).some((id) => prepared.includes(id));
    if (await waitFor({ seconds: CLOSING_SECONDS, every: 0.1, clock }, haveEnded)) return;
    throw new Error("an XA transaction stays prepared: end it (XA RECOVER)");
}

/** Resolves when this server accepts no writes, and the successor has applied all of its transactions. */
export async function closeForSuccessor(
    sql: Sql,
    own: OwnServer,
    next: Successor & { readonly endsSessions: boolean },
): Promise<void> {
    const { name, pod } = own.member;
    // The successor's agent reads the record more often once it has seen the announcement (rounds.ts).
    await pod.clock.sleep(ROUND_SECONDS);
    // The successor enables every event that is not in the list of disabled ones.
    await tendEvents(sql, name, pod.log).catch((error: unknown) => pod.log(messageOf(error)));
    await endWrites(sql, pod.clock, CLOSING_SECONDS).catch(async (error: unknown) => {
        if (!next.endsSessions) throw error;
        own.member.log("clients keep the server from closing: they are disconnected");
        await disconnect(sql, isClient);
        await endWrites(sql, pod.clock, CLOSING_SECONDS);
    });
    await awaitSuccessor(sql, own, next);
}

async function awaitSuccessor(sql: Sql, { servers }: OwnServer, { member, seconds }: Successor) {
    const { executed } = await serverOf(sql);
    await servers.ask(member, (next) => catchUp(next, executed, seconds), seconds + 1);
}
