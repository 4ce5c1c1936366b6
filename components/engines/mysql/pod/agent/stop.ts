// What happens before a server stops: the member waits for its turn, and the primary of a group hands over.

import { closeIfRemoved } from "../../../../pod/agent/removal";
import type { Stop } from "../../../../pod/agent/verbs";
import { memberAt } from "../../../../pod/pod";
import { literal } from "../connection";
import { placeOf } from "../queries";
import { STATEMENT_SECONDS } from "../servers";
import { isOnline, whyAway } from "../state";
import { closeForGood } from "./closing";
import type { OwnServer } from "./own-server";
import { handOver } from "./perform";

const HAND_OVER_SECONDS = 30;
/** The server still accepts its clients for so many seconds, while kube-proxy on every node learns the new address. */
const ROUTING_SECONDS = 1;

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

export async function stop(own: OwnServer, why: Stop): Promise<void> {
    const closed = why === "end" ? await closeIfRemoved(own.member) : undefined;
    if (closed) await closeForGood(own, closed);
    // With asynchronous replication the record names the primary, even while that member is away.
    else if (own.member.plan.own.isGroup) await stepDown(own);
}

/**
 * The next primary is the preferred leader if it is online: it is restarted last, so an upgrade hands over twice at most. Otherwise it is
 * the member with the fewest transactions left to apply.
 */
const nextPrimary = (preferredHost: string) => `SELECT member_id AS id, member_host AS host
FROM performance_schema.replication_group_members JOIN performance_schema.replication_group_member_stats USING (member_id)
WHERE member_state = 'ONLINE' AND member_id <> @@server_uuid
ORDER BY member_host = ${literal(preferredHost)} DESC, count_transactions_remote_in_applier_queue LIMIT 1`;

/** Makes another member the primary. So clients wait for a fraction of a second, and not for the group's failure detector. */
async function stepDown(own: OwnServer): Promise<void> {
    const { member, servers } = own;
    const ask = await own.held();
    const place = await placeOf(ask);
    if (!isOnline(place) || !place.isPrimary) return;
    const { preferred } = await member.readRecord();
    const [next] = await ask<{ id: string; host: string }>(
        nextPrimary(member.pod.hostOf(preferred)),
    );
    if (!next) return;
    member.log(`${member.name} hands over to ${memberAt(next.host)}`);
    await own.session(STATEMENT_SECONDS, (sql) => handOver(sql, next.id, HAND_OVER_SECONDS));
    const leads = await servers.ledBy(memberAt(next.host));
    await member
        .changeRecord(({ closing }) => (closing === "" ? leads : {}))
        .finally(() => member.pod.clock.sleep(ROUTING_SECONDS));
}
