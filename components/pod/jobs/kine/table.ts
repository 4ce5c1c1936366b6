// Kine's table on the primary, as Kine's job, supervisor and exporter reach it. They log in as Kine, because the table's owner is not trusted.

import { Refused } from "../../log";

/** Sends one statement, and resolves to its rows. */
export type Sql = <Row extends object>(statement: string) => Promise<Row[]>;

export interface Session {
    readonly sql: Sql;
    /** Rejects every waiting statement. */
    readonly close: () => void;
}

export interface Identity {
    readonly isReplica: boolean | number;
    readonly text: string | null;
}

/** The index by which the second of two writes to one object fails. It is the only unique one. */
export const UNIQUE_INDEX = "kine_name_prev_revision_uindex";

/** What an engine implements for Kine's table. */
export interface KineTable {
    /**
     * Logs in through the write Service. `seconds` is the time limit of each statement; by default there is none. The server ends the
     * session when it has been idle for `KINE_IDLE_SECONDS`.
     */
    open(seconds?: number): Promise<Session>;
    /** Waits for a lock that one session has at a time, until that session ends. Kine does not need it. */
    lock(sql: Sql): Promise<unknown>;
    /** Creates the table if it is missing. */
    create(sql: Sql): Promise<void>;
    /**
     * The statements that give a table the types, indexes and order of commits that Quorum needs. Empty if it has them.
     *
     * @throws Refused if it is no table of Kine.
     */
    conversions(sql: Sql): Promise<string[]>;
    /**
     * `text` changes when another server leads, when the server restarts or ends a session on request, and when the table is replaced.
     * It is null while the table is missing or incomplete.
     */
    identity(sql: Sql): Promise<Identity>;
    /** Inserts a row without an object at this revision, after all running writes. Later rows get higher revisions. */
    skipTo(sql: Sql, revision: number): Promise<unknown>;
    /** Resolves when the statements with which Kine starts would not make writes wait. */
    beforeStart?(sql: Sql): Promise<unknown>;
}

/** The row in which Kine notes up to which revision it has compacted (k3s-io/kine, pkg/drivers/generic). */
export const COMPACTION_ROW = "name = 'compact_rev_key'";

export const INSERT =
    "INSERT INTO kine (id, name, created, deleted, create_revision, prev_revision, lease)";

/** The values after `id` of a row without an object. Kine fills unused revisions with such rows. */
export const gapAt = (revision: number): string => `'gap-${revision}', 0, 1, 0, 0, 0`;

export async function using<T>(opening: Promise<Session>, work: (sql: Sql) => Promise<T>) {
    const { sql, close } = await opening;
    return work(sql).finally(close);
}

/** The columns whose type differs from the wanted one. Both have name -> type. */
export function otherTypes(
    found: readonly { readonly name: string; readonly type: string }[],
    wanted: Readonly<Record<string, string>>,
): string[] {
    const [names, needed] = [found.map(({ name }) => name), Object.keys(wanted)];
    if (names.toSorted().join() !== needed.toSorted().join()) {
        throw new Refused(
            `the table kine has the columns ${names.join(", ")}, and Kine needs ${needed.join(", ")}. It was not changed. Rename it, and run pulumi up`,
        );
    }
    return found.filter(({ name, type }) => type !== wanted[name]).map(({ name }) => name);
}

export async function convert(table: KineTable, sql: Sql, log: (text: string) => void) {
    const statements = await table.conversions(sql);
    if (statements.length > 0) log("convert the table");
    for (const statement of statements) await sql(statement);
}

/** The job's part: creates the table, or converts one that is there. */
export const prepareTable = (table: KineTable, log: (text: string) => void): Promise<void> =>
    using(table.open(), async (sql) => {
        await table.lock(sql);
        await table.create(sql);
        if ((await table.identity(sql)).text === null) {
            throw new Refused(
                "the table kine has no primary key, as after a broken import. Import the dump again (docs/kine.md), or drop the table. Then run pulumi up",
            );
        }

        await convert(table, sql, log);
        // An import has this row too, so a table without it is never served.
        await sql(`INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease)
            SELECT 'compact_rev_key', 1, 0, 0, 0, 0 WHERE NOT EXISTS (SELECT 1 FROM kine WHERE ${COMPACTION_ROW})`);
    });
