// The generations of Kine's table. Within one, clients have seen nothing but the table's history. A failover, a restore or an import can
// undo revisions, and a connection that ends can cut off a list. API servers would keep both in their caches.
//
// So a new generation begins then, as after `etcdutl snapshot restore --bump-revision --mark-compacted`: the revision jumps forward, and all
// earlier ones count as compacted. Each watch fails when it resumes, and its API server lists again.
//
// The value of the row `compact_rev_key`, which Kine does not use, names the generation: "HASH-OF-THE-IDENTITY REVISION".

import { hash } from "node:crypto";
import { COMPACTION_ROW, type KineTable, type Sql } from "./table";

/** The shortest jump. Kine fills a gap with at most 1000 revisions in a second, so a running instance does not get across it. */
export const LEAST_JUMP = 1_000_000;

/** Rows in one deletion. A MySQL group refuses large transactions. */
const BATCH = 100;

export interface State {
    /** Undefined if the table is not the one for which its generation began, or if it is incomplete. */
    readonly generation: string | undefined;
    /** Undefined while the table is missing or incomplete. */
    readonly identity: string | undefined;
    readonly newest: number;
}

type Row = Record<"newest" | "compacted" | "known", string | number> & { value: Buffer | null };

/** `known` is a revision that was read before. If the table has lost it, it has no generation. */
export async function stateOf(table: KineTable, sql: Sql, known = 0): Promise<State> {
    const { isReplica, text } = await table.identity(sql);
    if (isReplica) throw new Error("the write Service leads to a replica");
    const [row] =
        text === null
            ? []
            : await sql<Row>(`SELECT value, prev_revision AS compacted, (SELECT MAX(id) FROM kine) AS newest,
                (SELECT COUNT(*) FROM kine WHERE id = ${known}) AS known FROM kine WHERE ${COMPACTION_ROW}`);
    if (!row) return { generation: undefined, identity: undefined, newest: 0 };
    const [identity, value] = [hash("sha256", text!).slice(0, 16), String(row.value)];
    const isWhole = Number(row.known) === 1 || known <= Number(row.compacted);
    const generation = isWhole && value.startsWith(identity) ? value : undefined;
    return { generation, identity, newest: Number(row.newest) };
}

/** Makes every instance stop. The next one that starts begins a generation, also if the caller is killed. */
export const endGeneration = (sql: Sql): Promise<unknown> =>
    sql(`UPDATE kine SET value = '' WHERE ${COMPACTION_ROW}`);

/**
 * Begins a generation, and resolves to its revision. The caller has the table's lock. Only the last statement makes it count.
 *
 * The revision is the time in microseconds. So it also exceeds the revisions that a restore has undone, which nobody knows any more.
 */
export async function beginGeneration(
    table: KineTable,
    sql: Sql,
    { identity, newest }: State,
    date: number,
): Promise<number> {
    const revision = Math.max(newest + LEAST_JUMP, date * 1000);
    await table.skipTo(sql, revision);
    // Kine compacts only above the last compaction. An older row of a deleted object would stay, and bring it back one day. In this order,
    // a deletion goes after the object's other rows.
    const replaced = await sql<{ id: string | number }>(`SELECT id FROM kine AS old
        WHERE id < ${revision} AND NOT (${COMPACTION_ROW}) AND (deleted <> 0 OR EXISTS (
            SELECT 1 FROM kine WHERE name = old.name AND id > old.id AND id < ${revision})) ORDER BY id`);
    for (let at = 0; at < replaced.length; at += BATCH) {
        const ids = replaced.slice(at, at + BATCH).map(({ id }) => Number(id));
        await sql(`DELETE FROM kine WHERE id IN (${ids.join()})`);
    }
    await sql(
        `UPDATE kine SET prev_revision = ${revision}, value = '${identity!} ${revision}' WHERE ${COMPACTION_ROW}`,
    );
    return revision;
}
