// The output of a decision: the steps that the agent takes next, in order, until one fails. The next round then decides again.

import type { Leadership } from "../../leadership/leadership";
import type { CommitRule } from "../../leadership/rules";
import type { Marker, Seen } from "./seen";

/** A primary, and the term that it must be in. Slots and application names contain the term, so no connection reaches another one. */
export interface Source {
    readonly primary: string;
    readonly term: number;
}

export type Step =
    /** Fails if the record has changed since this round read it. */
    | { readonly do: "write the record"; readonly leadership: Leadership }
    | { readonly do: "mark the disk"; readonly marker: Marker }
    /** Replaces the marker by a note that the data was given up. */
    | { readonly do: "release the data" }
    /** Ends when the server has stopped. A primary first sends its last WAL to the replicas that answer. */
    | { readonly do: "stop" }
    /** The server follows no primary, and has no slot of an earlier term. */
    | { readonly do: "start as a replica" }
    | ({ readonly do: "follow" } & Source)
    | { readonly do: "stop following" }
    /** Removes the files of timelines that a replica has heard of and has not reached. Another history may use their numbers. */
    | { readonly do: "forget later timelines" }
    /** Starts or promotes the server, with the rule in force before its first commit. */
    | { readonly do: "lead"; readonly term: number; readonly rule: CommitRule }
    /** Ends when no commit can be acknowledged by another rule any more. */
    | { readonly do: "enforce"; readonly rule: CommitRule }
    /** Fails unless the rule's confirmers flush all present WAL within a second. */
    | { readonly do: "await the confirmers"; readonly rule: CommitRule }
    /** Changes the data in place. Fails if the source has left its term by the end. */
    | ({ readonly do: "rewind"; readonly fork: number } & Source)
    /** Copies beside the data that the disk has, and then replaces that and its marker at once. */
    | ({ readonly do: "copy"; readonly marker: Marker } & Source);

export const write = (leadership: Leadership): Step => ({ do: "write the record", leadership });
export const mark = (marker: Marker): Step => ({ do: "mark the disk", marker });

/** For a replica whose WAL is a beginning of this term's. */
export const enterTerm = ({ history }: Leadership): Step[] => [
    { do: "forget later timelines" },
    mark({ history, isPrimary: false }),
];

/** The next steps to a position that cannot change any more. A former primary never starts as one again. */
export function leaveTerm({ marker, server }: Seen): Step[] {
    if (!marker) return [];
    if (marker.isPrimary) return [mark({ ...marker, isPrimary: false }), { do: "stop" }];
    if (server.is === "primary") return [{ do: "stop" }];
    if (server.is === "stopped") return [{ do: "start as a replica" }];
    return server.follows === undefined ? [] : [{ do: "stop following" }];
}

const ruleText = ({ confirmers, needed, isAsync }: CommitRule): string =>
    needed === 0 || isAsync
        ? "no replica"
        : `${needed} of ${confirmers.join(", ") || "its replicas"}`;

function changeText(before: Leadership, { term, primary, votes, ...after }: Leadership): string {
    if (votes) return before.votes ? "votes" : "begins an election";
    if (term !== before.term)
        return `${before.votes ? "votes, which elects" : "hands over to"} ${primary}`;
    if (after.suspecting.length > before.suspecting.length) return `misses ${primary}`;
    if (after.suspecting.length < before.suspecting.length) return `hears ${primary} again`;
    if (after.rebuilding.length > before.rebuilding.length)
        return "asks for the data of the primary";
    if (after.rebuilding.length < before.rebuilding.length) return "has the data of the primary";
    const rule = ruleText(after.rules.at(-1)!);
    return after.rules.length > 1 ? `records that commits will wait for ${rule}` : "takes writes";
}

/** A line for the log, which follows the member's name. `before` is from the record of this round. */
export function describe(step: Step, before: Leadership | undefined): string {
    switch (step.do) {
        case "write the record":
            return changeText(before!, step.leadership);
        case "mark the disk":
            return `marks its disk as that of a ${step.marker.isPrimary ? "primary" : "replica"}`;
        case "release the data":
            return "gives up its data, on which no election depends";
        case "stop":
            return "stops its server";
        case "start as a replica":
            return "starts its server as a replica";
        case "follow":
            return `follows ${step.primary} in term ${step.term}`;
        case "stop following":
            return "stops following";
        case "forget later timelines":
            return "checks its timelines";
        case "lead":
            return `leads in term ${step.term}`;
        case "enforce":
            return `lets commits wait for ${ruleText(step.rule)}`;
        case "await the confirmers":
            return "waits until its confirmers have all writes";
        case "rewind":
            return `is rewound to the data of ${step.primary}`;
        case "copy":
            return `copies the data of ${step.primary}`;
    }
}
