// The results of rehearsals. The ConfigMap `<cluster>-rehearsals` has one for each change, and Pulumi's state has none.

/** How the answer of a query after the change compares with that before. `unstable`: it changes without the change, too. */
export type Answer = "equal" | "reordered" | "unstable" | "changed";

export interface RehearsedQuery {
    readonly name: string;
    /** The hash of the query's text. */
    readonly hash: string;
    readonly answer: Answer;
    /** The time of the faster of two runs, in seconds. `after` is left out if the query fails. */
    readonly seconds: { readonly before: number; readonly after?: number };
}

/** What a change did to a copy of the database. */
export interface Rehearsal {
    /** The change in words: `version 17 -> 18`. */
    readonly change: string;
    /** When the rehearsal ended, in RFC 3339. */
    readonly at: string;
    /** What broke, as clauses. The rehearsal has passed if there are none. */
    readonly failures: readonly string[];
    /** The size of the data, and the number of its tables and rows. */
    readonly data: Readonly<Record<"bytes" | "tables" | "rows", number>>;
    /** The duration of the update, in seconds. */
    readonly seconds: number;
    /** `longestGap` is the longest time without an acknowledged write, in seconds. `stops` are all such times of more than a second. */
    readonly writes: Readonly<Record<"acknowledged" | "failed" | "longestGap", number>> & {
        readonly stops: Readonly<Record<"count" | "seconds", number>>;
    };
    /** Empty if the update has failed. */
    readonly queries: readonly RehearsedQuery[];
    /** The errors that the servers have logged since the change began: their number, and the first different ones. */
    readonly logged: { readonly errors: number; readonly lines: readonly string[] };
}

/** The ID of a change -> its last rehearsal. */
export type Rehearsals = Readonly<Partial<Record<string, Rehearsal>>>;

/** Reads the ConfigMap's data. An entry that somebody has damaged counts as no rehearsal. */
export const readRehearsals = (data: Readonly<Record<string, string>> = {}): Rehearsals =>
    Object.fromEntries(
        Object.entries(data).flatMap(([id, text]) => {
            try {
                const found = JSON.parse(text) as Rehearsal;
                const { longestGap, stops } = found.writes;
                const numbers = [Date.parse(found.at), found.data.bytes, longestGap, stops.count];
                const lists = [found.failures, found.queries, found.logged.lines];
                const isWhole =
                    numbers.every(Number.isFinite) && lists.every((list) => list.every(Boolean));
                return isWhole ? [[id, found] as const] : [];
            } catch {
                return [];
            }
        }),
    );
