// What happens before a server stops: the member waits for its turn, and the primary hands over.

import { closeIfRemoved } from "../../../../pod/agent/removal";
import type { Stop } from "../../../../pod/agent/verbs";
import { messageOf } from "../../../../pod/log";
import { memberAt } from "../../../../pod/pod";
import { without } from "../../../../pod/record";
import type { Standing } from "../../../../pod/stops";
import { waitFor } from "../../../../pod/wait";
import { quoteString, type Sql } from "../sql";
import { blockersOf } from "../locks";
import { MAX_LAG_SECONDS, ROUTING_SECONDS } from "../plans";
import { placeOf, serverOf } from "../queries";
import { STATEMENT_SECONDS } from "../servers";
import { endOpenTransactions } from "../sessions";
import { endSchemaChanges, standingOf } from "../standing";
import { isOnline, whyAway } from "../state";
import { closeForGood } from "./closing";
import type { OwnServer } from "./own-server";
import { handOver } from "./perform";

const HAND_OVER_SECONDS = 30;
/** The time for the rollback of a schema change or a long transaction, in seconds. */
const ROLLBACK_SECONDS = 20;
/** The time limit of a candidate's answer, in seconds. Writes go on meanwhile. */
const ANSWER_SECONDS = 5;

export async function takingPart(own: OwnServer, peers: readonly string[]): Promise<string[]> {
    if (own.member.plan.own.isGroup) {
        const { view } = await placeOf(await own.held());
        return view.filter(isOnline).map(({ name }) => name);
    }
    const states = [...(await own.servers.statesOf(peers))];
    return states
        .filter(([, server]) => whyAway(server, false) === undefined)
        .map(([name]) => name);
}

/** The member's own server is asked on the connection that the agent holds. */
export async function standing(own: OwnServer, name: string): Promise<Standing> {
    const ask = (sql: Sql) => standingOf(sql, own.member.plan.own.isGroup);
    return name === own.member.name
        ? ask(await own.held())
        : own.servers.ask(name, ask, ANSWER_SECONDS);
}

/** Resolves to whether a schema change was ended. It may still be rolling back. */
export const abandonWork = async (own: OwnServer, seconds: number): Promise<boolean> =>
    endSchemaChanges(await own.held(), seconds, (line) => own.member.log(line));

export async function stop(own: OwnServer, why: Stop): Promise<void> {
    const closed = why === "end" ? await closeIfRemoved(own.member) : undefined;
    if (closed) await closeForGood(own, closed);
    else if (own.member.plan.own.isGroup) await stepDown(own);
    else await awaitHandover(own);
}

/** A handover would hold all other writes back until this work has ended, or is rolled back. */
async function endLongWork(own: OwnServer): Promise<void> {
    const { member } = own;
    const end = async () =>
        (await abandonWork(own, 0)) ||
        endOpenTransactions(await own.held(), (line) => member.log(line));
    const patience = { seconds: ROLLBACK_SECONDS, every: 0.5, clock: member.pod.clock };
    await waitFor(patience, async () => !(await end().catch(() => false)));
}

/** The agent's rounds hand over (decide/handover.ts). If they cannot, the record names this member while it is away. */
async function awaitHandover({ member }: OwnServer): Promise<void> {
    const { name, pod } = member;
    const end = pod.clock.now() + HAND_OVER_SECONDS;
    while (pod.clock.now() < end) {
        const { primary, handover, turn } = await member.readRecord();
        if (turn !== name || (primary !== name && handover !== name)) return;
        await pod.clock.sleep(0.5);
    }
    member.log(`${name} stops without a handover`);
}

/**
 * The preferred leader comes first: it is restarted last, so an upgrade hands over twice at most. The others follow by the number of
 * transactions that they have left to apply.
 */
const candidatesQuery = (preferredHost: string) => `SELECT member_id AS id, member_host AS host
FROM performance_schema.replication_group_members JOIN performance_schema.replication_group_member_stats USING (member_id)
WHERE member_state = 'ONLINE' AND member_id <> @@server_uuid
ORDER BY member_host = ${quoteString(preferredHost)} DESC, count_transactions_remote_in_applier_queue`;

/**
 * About how long writes would wait for this server, in seconds. A lock counts as a long lag, because its session would be ended. Nothing says
 * when a schema change ends.
 */
async function delayOf(sql: Sql): Promise<number> {
    const { work, delay } = await standingOf(sql, true);
    if (work.some(({ kind }) => kind === "schema change")) return Number.MAX_SAFE_INTEGER;
    const lag = delay === undefined ? 0 : 1 + (await serverOf(sql)).secondsBehind;
    return lag + ((await blockersOf(sql)).length > 0 ? MAX_LAG_SECONDS : 0);
}

/** The candidates, ordered by how soon they can accept writes. One that has a full disk or does not answer is the last choice. */
async function successors({ member, servers }: OwnServer, ask: Sql) {
    const { preferred, full } = await member.readRecord();
    const candidates = await ask<{ id: string; host: string }>(
        candidatesQuery(member.pod.hostOf(preferred)),
    );
    const names = candidates.map(({ host }) => memberAt(host));
    const { answers } = await servers.askAll(without(names, ...full), delayOf, ANSWER_SECONDS);
    const delay = (host: string) => answers.get(memberAt(host)) ?? Number.MAX_VALUE;
    return candidates.sort((one, other) => delay(one.host) - delay(other.host));
}

/** During an upgrade, the group refuses a primary with a higher version than another member has. The next candidate is tried then. */
async function handOverToFirst(own: OwnServer, ask: Sql): Promise<string | undefined> {
    const { member } = own;
    for (const { id, host } of await successors(own, ask)) {
        member.log(`${member.name} hands over to ${memberAt(host)}`);
        try {
            await own.session(STATEMENT_SECONDS, (sql) => handOver(sql, id, HAND_OVER_SECONDS));
            return memberAt(host);
        } catch (error) {
            if (!/\bversion\b/.test(messageOf(error))) throw error;
            member.log(`the group refuses ${memberAt(host)}: ${messageOf(error)}`);
        }
    }
    return undefined;
}

/** Makes another member the primary. So clients wait for a fraction of a second, and not for the group's failure detector. */
async function stepDown(own: OwnServer): Promise<void> {
    const { member, servers } = own;
    const ask = await own.held();
    const place = await placeOf(ask);
    if (!isOnline(place) || !place.isPrimary) return;
    await endLongWork(own);
    const next = await handOverToFirst(own, ask);
    if (!next) return;
    const leads = await servers.ledBy(next);
    await member
        .changeRecord(({ closing }) => (closing === "" ? leads : {}))
        .finally(() => member.pod.clock.sleep(ROUTING_SECONDS));
}
