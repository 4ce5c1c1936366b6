// Closes a database that is being removed, and waits until all members have every acknowledged transaction (../marks.ts). Each member that
// stops does this, perhaps at the same time as others, so every step may run twice.

import { type Log, messageOf, RoundLog } from "../../../../pod/log";
import { type ClusterRecord, union, without } from "../../../../pod/record";
import { markClosed } from "../marks";
import { SETTLING_SECONDS } from "../plans";
import { placeOf, serverOf } from "../queries";
import type { Servers } from "../servers";
import { leadsGroup } from "../state";
import { disconnect, isClient } from "../sessions";
import { endWrites } from "../statements";
import { isClosed } from "../transactions";
import type { OwnServer } from "./own-server";

/** The time limit of the whole closing, in seconds. The server needs the rest of the grace period to stop. */
const CLOSING_SECONDS = 60;
/**
 * The seconds without a primary after which a member gives up. No more transactions can arrive, but another member may still be working.
 */
const NO_PRIMARY_SECONDS = 10;
/** How long the primary waits for open transactions, in seconds. Their clients are disconnected then: they were never acknowledged. */
const OPEN_SECONDS = 5;

interface Replication {
    /** `undefined` if no primary answers. */
    primaryOf(servers: Servers, record: ClusterRecord): Promise<string | undefined>;
    /** Ends replication among these members, so that the mark stays their last transaction. Resolves to false if that is not done yet. */
    end(
        servers: Servers,
        record: ClusterRecord,
        closed: readonly string[],
        primary?: string,
    ): Promise<boolean>;
}

const GROUP: Replication = {
    async primaryOf(servers, { members }) {
        const { answers } = await servers.askAll(members, placeOf);
        return [...answers].find(([, place]) => leadsGroup(place))?.[0];
    },
    // The primary leaves last and alone. A member that stayed would be elected as the next primary, and accept writes.
    async end(servers, { leaving }, closed, primary) {
        const leave = (member: string) => servers.run(member, "STOP GROUP_REPLICATION");
        await Promise.allSettled(
            without(union(closed, leaving), primary ?? "").map(async (member) => {
                const { state } = await servers.ask(member, placeOf);
                if (state === "ONLINE" || state === "RECOVERING") await leave(member);
            }),
        );
        if (primary === undefined) return true;
        if ((await servers.ask(primary, placeOf)).view.length !== 1) return false;
        await leave(primary);
        return true;
    },
};

const ASYNC: Replication = {
    primaryOf: async (servers, { primary }) =>
        (await servers.isReachable(primary)) ? primary : undefined,
    // Otherwise a replica that starts later would follow its source before its agent reads the record.
    async end(servers, _, closed, primary) {
        const forget = (member: string) => servers.run(member, "STOP REPLICA", "RESET REPLICA ALL");
        await Promise.all(without(closed, primary ?? "").map(forget));
        return true;
    },
};

export async function closeForGood(own: OwnServer, record: ClusterRecord): Promise<void> {
    const { member, servers } = own;
    const { clock, log } = member.pod;
    const replication = member.plan.own.isGroup ? GROUP : ASYNC;
    const [began, rounds] = [clock.now(), new RoundLog(log)];
    const failed = (error: unknown) =>
        rounds.say(`the database is not closed yet: ${messageOf(error)}`);
    const state = await own
        .held()
        .then(serverOf)
        .catch(() => undefined);
    // An agent that has just read the record may still open its server.
    if (!state || !isClosed(state.executed)) await clock.sleep(SETTLING_SECONDS);
    let ledAt = began;
    for (;;) {
        const primary = await replication.primaryOf(servers, record);
        if (primary !== undefined)
            await closePrimary(own, primary, record, rounds.say).catch(failed);
        const states = await servers.statesOf(record.members);
        const areClosed =
            states.size > 0 && [...states.values()].every(({ executed }) => isClosed(executed));
        if (
            areClosed &&
            (await replication.end(servers, record, [...states.keys()], primary).catch(failed))
        ) {
            log("the database is closed, and every member that answers has all transactions");
            return;
        }
        if (primary !== undefined) ledAt = clock.now();
        if (clock.now() >= Math.min(began + CLOSING_SECONDS, ledAt + NO_PRIMARY_SECONDS)) {
            log(
                `not every member has all transactions, and ${member.name} cannot wait any longer: it stops`,
            );
            return;
        }
        rounds.endRound();
        await clock.sleep(0.5);
    }
}

async function closePrimary(
    { servers, member }: OwnServer,
    primary: string,
    { closing }: ClusterRecord,
    say: Log,
): Promise<void> {
    try {
        await servers.change(primary, (sql) => endWrites(sql, member.pod.clock, OPEN_SECONDS));
    } catch (error) {
        say(`clients keep ${primary} from closing, and are disconnected: ${messageOf(error)}`);
        return servers.ask(primary, (sql) => disconnect(sql, isClient));
    }
    const time = /^[1-9]\d*$/.test(closing) ? Number(closing) : Math.floor(Date.now() / 1000);
    await servers.change(primary, (sql) => markClosed(sql, time));
}
