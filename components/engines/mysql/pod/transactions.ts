// Sets of transactions (GTID sets), and the mark of a closed database in them.

type Interval = readonly [first: number, last: number];

/** The source of transactions (a UUID, with its tag if it has one) -> their numbers, as sorted intervals that do not touch. */
export type Transactions = ReadonlyMap<string, readonly Interval[]>;

/** The union of sets in MySQL's notation, for example `3e11fa47-...:1-5:9:tag:1` (manual, "GTID Format and Storage"). */
export function parseTransactions(...texts: readonly string[]): Transactions {
    const found = new Map<string, Interval[]>();
    for (const set of texts.join(",").toLowerCase().split(",")) {
        const [uuid = "", ...parts] = set.trim().split(":");
        let source = uuid;
        for (const part of parts) {
            const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? [];
            if (first === undefined) source = `${uuid}:${part}`;
            else found.set(source, [...(found.get(source) ?? []), [Number(first), Number(last)]]);
        }
    }
    return new Map([...found].map(([source, intervals]) => [source, merged(intervals)]));
}

function merged(intervals: Interval[]): Interval[] {
    const result: [number, number][] = [];
    for (const [first, last] of intervals.sort(([a], [b]) => a - b)) {
        const previous = result.at(-1);
        if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
        else result.push([first, last]);
    }
    return result;
}

/** Whether `all` has every transaction of `part`. */
export function includes(all: Transactions, part: Transactions): boolean {
    for (const [source, intervals] of part) {
        const own = all.get(source) ?? [];
        const isCovered = ([first, last]: Interval) =>
            own.some(([from, to]) => from <= first && last <= to);
        if (!intervals.every(isCovered)) return false;
    }
    return true;
}

/** The transactions of `part` that `all` lacks. */
export function lacking(all: Transactions, part: Transactions): Transactions {
    const without = (rest: readonly Interval[], [from, to]: Interval) =>
        rest
            .flatMap(([first, last]): Interval[] => [
                [first, Math.min(last, from - 1)],
                [Math.max(first, to + 1), last],
            ])
            .filter(([first, last]) => first <= last);
    return new Map(
        [...part]
            .map(([source, own]) => [source, (all.get(source) ?? []).reduce(without, own)] as const)
            .filter(([, rest]) => rest.length > 0),
    );
}

/** A set in MySQL's notation. */
export const formatTransactions = (transactions: Transactions): string =>
    [...transactions]
        .map(([source, intervals]) =>
            [source, ...intervals.map(([a, b]) => (a === b ? `${a}` : `${a}-${b}`))].join(":"),
        )
        .join(",");

/** The source of the empty transactions that mark a database as closed (odd numbers) or opened (even numbers): marks.ts. */
export const MARK = "c105ed00-0000-4000-8000-000000000000";

/** The number of the newest mark; 0 if there is none. */
export const lastMark = (executed: Transactions): number => executed.get(MARK)?.at(-1)?.[1] ?? 0;

/** Whether a server has every acknowledged transaction of a database that was closed for its removal. */
export const isClosed = (executed: Transactions): boolean => lastMark(executed) % 2 === 1;
