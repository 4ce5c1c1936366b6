// What the member's server says about itself, for the readiness probe and the report.

import { leastRoom, spaceOf } from "../../../../pod/agent/disk";
import { type ClusterRecord, EMPTY_RECORD } from "../../../../pod/record";
import type { Observation, Problem } from "../../../../pod/report";
import { placeOf, serverOf } from "../queries";
import {
    isIn,
    isOnline,
    lacksMajority,
    leadsGroup,
    type Place,
    type Server,
    whyAway,
} from "../state";
import { unreadiness } from "./decide/health";
import type { OwnServer } from "./own-server";
import { replicationErrors } from "./problems";

/** `record` is as a round has read it last, and `known` has the problems that the agent's loops have found. */
export async function observe(
    own: OwnServer,
    record: ClusterRecord | undefined,
    known: readonly Problem[],
): Promise<Observation> {
    const { plan } = own.member;
    const { isGroup } = plan.own;
    const sql = await own.held();
    const [server, space] = [await serverOf(sql), await spaceOf(plan.disk)];
    const part = isGroup
        ? inGroup(await placeOf(sql), record ?? EMPTY_RECORD)
        : withoutGroup(server);
    const unready = unreadiness({ isGroup, record, own: server, space });
    const errors = unready === undefined ? [] : await replicationErrors(sql, own);
    return {
        ...part,
        unready,
        acceptsWrites:
            part.role === "primary" && !server.isReadOnly && space.free >= leastRoom(space),
        lagSeconds: part.role === "replica" ? server.secondsBehind : undefined,
        version: server.version,
        problems: [...known, ...errors],
    };
}

type Part = Pick<Observation, "role" | "counts" | "quorum" | "needsManualFailover">;

/** A group needs a majority of its present members. One that has left in good order no longer counts among them. */
function inGroup(place: Place, { members }: ClusterRecord): Part {
    const counts = isOnline(place) && !lacksMajority(place);
    return {
        role: leadsGroup(place) ? "primary" : counts ? "replica" : undefined,
        counts,
        quorum: Math.floor((isIn(place) ? place.view : members).length / 2) + 1,
    };
}

function withoutGroup(server: Server): Part {
    const counts = whyAway(server, false) === undefined;
    const isPrimary = counts && !server.isReadOnly;
    return {
        role: isPrimary ? "primary" : server.channel?.applies ? "replica" : undefined,
        counts,
        quorum: 1,
        needsManualFailover: true,
    };
}
