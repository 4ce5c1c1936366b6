// Which primary has written which part of the WAL. PostgreSQL's timelines cannot say that: two members that are promoted without knowing of
// each other take the same number.

/** The time of one primary, from its election to the next one. */
interface Term {
    readonly number: number;
    /** The end of the WAL that the primary had when it was elected, in bytes. */
    readonly start: number;
}

/** The terms that lead to one log, the oldest first. Each ends where the next starts. */
export type History = readonly Term[];

/** Where a member's WAL ends. Its history has only the terms of which it has some WAL. */
export interface Position {
    readonly history: History;
    /** The end of the last complete record, in bytes. */
    readonly end: number;
}

/** A member whose WAL ends in an older term is copied again. */
export const KEPT_TERMS = 16;

/** The number of the last term; 0 if there is none. */
export const termOf = (history: History): number => history.at(-1)?.number ?? 0;

export const positionIn = (history: History, end: number): Position => ({
    history: history.filter(({ start }) => start < end),
    end,
});

/** Positive if the first log is newer. A longer log of an older term has only writes that were never acknowledged. */
export const compare = (one: Position, other: Position): number =>
    termOf(one.history) - termOf(other.history) || one.end - other.end;

/** The history of a term whose primary is promoted at this position. */
export const continued = ({ history, end }: Position, number: number): History =>
    [...history, { number, start: end }].slice(-KEPT_TERMS);

/** Up to where a log can agree with this history; `undefined` if its last term is not in it. `pg_rewind` would trust its timeline's number. */
export function forkOf(own: Position, history: History): number | undefined {
    const shared = history.findIndex(({ number }) => number === termOf(own.history));
    return shared < 0 ? undefined : (history[shared + 1]?.start ?? Infinity);
}
