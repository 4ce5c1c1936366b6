// The output of a decision: the steps that the agent takes next. ../perform.ts has their statements.

import type { Changes } from "../../../../../pod/record";
import type { Transactions } from "../../transactions";
import type { Marker, Memory } from "./seen";

/** The member that is to lead, and the seconds that it has to catch up. */
export interface Successor {
    readonly member: string;
    readonly seconds: number;
}

export type Step =
    /** Logs a line, unless it repeats the previous one. With a remedy, the member's report has it as a problem. */
    | { readonly do: "say"; readonly text: string; readonly remedy?: string }
    /** Fails if another writer has changed the record since this round read it. */
    | { readonly do: "write the record"; readonly changes: Changes }
    | { readonly do: "mark the disk"; readonly marker: Marker }
    /** Kills the server, which starts again read-only and outside of any group. */
    | { readonly do: "restart"; readonly because: string }
    /** Replaces all data by the donor's. The server restarts at the end. */
    | { readonly do: "copy"; readonly donor: string }
    | { readonly do: "open for writes" }
    | { readonly do: "close for writes" }
    // Group replication
    | { readonly do: "start the group"; readonly name: string }
    | { readonly do: "join the group"; readonly name: string; readonly seeds: readonly string[] }
    | { readonly do: "leave the group" }
    /** Restarts the server if the handover hangs, because a commit waits for room on the disk and cannot be stopped. */
    | { readonly do: "hand over"; readonly id: string }
    | { readonly do: "renew the password" }
    // Asynchronous replication
    | { readonly do: "follow"; readonly primary: string }
    | { readonly do: "resume replication" }
    | { readonly do: "apply the relay log" }
    | { readonly do: "stop replication"; readonly forGood: boolean }
    | ({ readonly do: "check the successor" } & Successor)
    /** Closes the server for writes. Fails unless the successor then has all of its transactions. */
    | ({ readonly do: "close for the successor"; readonly endsSessions: boolean } & Successor)
    | { readonly do: "disconnect the clients" }
    /** Fails if the server has not applied these transactions after some seconds. */
    | { readonly do: "catch up"; readonly to: Transactions };

/** The steps run in order, until one fails. The next round then decides again. */
export interface Decision {
    readonly steps: readonly Step[];
    readonly memory: Memory;
}

/** The answer of a decision that depends on the other servers. The agent asks them, and decides again. */
export const NEEDS_SURVEY = "needs a survey";
export type Outcome = Decision | typeof NEEDS_SURVEY;

export const say = (text: string): Step => ({ do: "say", text });
export const warn = (text: string, remedy: string): Step => ({ do: "say", text, remedy });
export const write = (changes: Changes): Step => ({ do: "write the record", changes });
export const mark = (marker: Marker): Step => ({ do: "mark the disk", marker });

/** An outcome whose steps begin with `first`. */
export const after = (first: readonly Step[], outcome: Outcome): Outcome =>
    outcome === NEEDS_SURVEY ? outcome : { ...outcome, steps: [...first, ...outcome.steps] };
