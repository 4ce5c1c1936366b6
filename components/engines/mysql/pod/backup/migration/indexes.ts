// The indexes that MySQL creates by itself for foreign keys. A server drops such an implicit index when another one can take its place, and
// the other one may get its name. No query tells which indexes are implicit, so the copy has made them all explicit. The follower therefore
// repeats what only the old server has done.

import { isDeepStrictEqual } from "node:util";
import { log } from "../../../../../pod/log";
import type { Both } from "../../../../../pod/backup/migration/link";
import { quoteName, quoteString } from "../../sql";
import type { Session } from "./session";

export type Alteration = readonly [table: string, clauses: readonly string[]];

/** The indexes of a table, by name. `columns` begins with the `columns` of each shorter index that this one can replace. */
type Indexes = Map<string, { readonly columns: string; readonly isUnique: boolean }>;

async function indexesOf(session: Session): Promise<Map<string, Indexes>> {
    const rows =
        await session.rows(`SELECT table_name, index_name, MIN(non_unique), CONCAT(MIN(index_type),
        GROUP_CONCAT(JSON_ARRAY(column_name, sub_part) ORDER BY seq_in_index))
        FROM information_schema.statistics WHERE table_schema = ${quoteString(session.database)} GROUP BY 1, 2 ORDER BY 1, 2`);
    const tables = new Map<string, Indexes>();
    for (const [table, name, nonUnique, columns] of rows) {
        if (!tables.has(table!)) tables.set(table!, new Map());
        tables.get(table!)!.set(name!, { columns: columns!, isUnique: nonUnique === "0" });
    }
    return tables;
}

/** The clauses of ALTER TABLE that make our indexes theirs. There are none if implicit indexes do not explain the whole difference. */
function clausesFor(theirs: Indexes, ours: Indexes): string[] {
    const isSame = (their: string, our: string) =>
        isDeepStrictEqual(theirs.get(their), ours.get(our));
    const extra = new Set([...ours.keys()].filter((name) => !isSame(name, name)));
    const clauses = [];
    for (const name of [...theirs.keys()].filter((each) => !isSame(each, each))) {
        const twin = [...extra].find((each) => isSame(name, each));
        if (twin === undefined) return [];
        extra.delete(twin);
        clauses.push(`RENAME INDEX ${quoteName(twin)} TO ${quoteName(name)}`);
    }
    for (const name of extra) {
        const { columns, isUnique } = ours.get(name)!;
        const isReplaced = [...theirs.values()].some((other) => other.columns.startsWith(columns));
        if (isUnique || !isReplaced) return [];
        clauses.push(`DROP INDEX ${quoteName(name)}`);
    }
    return clauses;
}

/**
 * @param isNear waits a moment until the new cluster has all that the old server has now. False if it is too far behind.
 * @param alter alters tables of the new database.
 */
export async function carryIndexes(
    servers: Both<Session>,
    isNear: () => Promise<boolean>,
    alter: (alterations: readonly Alteration[]) => Promise<void>,
): Promise<void> {
    const theirs = await indexesOf(servers.old);
    const plan = async () =>
        [...(await indexesOf(servers.new))]
            .map(([table, ours]): Alteration => [
                table,
                clausesFor(theirs.get(table) ?? ours, ours),
            ])
            .filter(([, clauses]) => clauses.length > 0);
    if ((await plan()).length === 0 || !(await isNear())) return;
    // A difference that is only on its way must be left to the replication.
    const alterations = await plan();
    if (!isDeepStrictEqual(theirs, await indexesOf(servers.old))) return;
    for (const [table, clauses] of alterations)
        log(`alter table ${table} as the old server has done: ${clauses.join(", ")}`);
    await alter(alterations);
}
