// The nodes of a cluster, as `node status` lists them. A member may have several, because a member that lost its disk becomes another node.

import { memberAt } from "../../../../pod/pod";
import { versionOf } from "../releases";

/** `live`: both is_live and is_available. `sick`: one of them. `dead`: neither. `left`: out for good. */
type State = "live" | "sick" | "dead" | "left";

/** The program prints NULL for what gossip has forgotten: after a node was down for two hours, or when all others have restarted. */
export interface Node {
    readonly id: string;
    readonly member: string | undefined;
    readonly version: string | undefined;
    /** In RFC 3339, in UTC and to the second, without the letter Z. */
    readonly startedAt: string | undefined;
    readonly state: State;
    readonly isDecommissioning: boolean;
}

/** The member with an address `HOST:PORT`. */
export const memberOf = (address: string): string => memberAt(address.replace(/:\d+$/, ""));

/** Reads `node status --decommission --format=csv`. Columns are found by name, because their order differs between versions. */
export function parseNodes(csv: string): Node[] {
    const [names = [], ...rows] = csv.split("\n").map((line) => line.split(","));
    return rows.filter(([id]) => /^\d+$/.test(id!)).map((cells) => nodeOf(names, cells));
}

function nodeOf(names: readonly string[], cells: readonly string[]): Node {
    const cell = (name: string) => {
        const value = cells[names.indexOf(name)];
        return value === "NULL" || value === "" ? undefined : value;
    };
    const both = (value: string) => cell("is_live") === value && cell("is_available") === value;
    const health = both("true") ? "live" : both("false") ? "dead" : "sick";
    const [address, build] = [cell("address"), cell("build")];
    return {
        id: cells[0]!,
        member: address && memberOf(address),
        version: build && versionOf(build),
        startedAt: toTheSecond(cell("started_at")?.replace(" ", "T")),
        // KaiwuDB has no such column (Dialect.hasLeft).
        state: cell("membership") === "decommissioned" ? "left" : health,
        isDecommissioning: cell("is_decommissioning") === "true",
    };
}

export const toTheSecond = <Time extends string | undefined>(time: Time) =>
    time?.slice(0, "2026-01-01T00:00:00".length) as Time;

/** The nodes of these members that have not left. */
export const nodesOf = (nodes: readonly Node[], ...members: readonly string[]): Node[] =>
    nodes.filter(({ member = "", state }) => members.includes(member) && state !== "left");

export const hasLiveNode = (nodes: readonly Node[], member: string | undefined): boolean =>
    member !== undefined && nodesOf(nodes, member).some(({ state }) => state === "live");

/** Whether a node is dead and never starts again: its member is unknown, or has lost its disk and is another node now. */
export const isAbandoned = (
    { state, member }: Node,
    nodes: readonly Node[],
    members: readonly string[],
): boolean =>
    state === "dead" &&
    (member === undefined || (members.includes(member) && hasLiveNode(nodes, member)));

export const idsOf = (nodes: readonly Node[]): string[] => nodes.map(({ id }) => id);

/** A node's name in messages. */
export const named = ({ id, member = "of an unknown member" }: Node): string =>
    `node ${id} (${member})`;
