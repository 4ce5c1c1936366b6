// Signs that a table's rows were replaced without a row in the binary log. TRUNCATE and the exchange of a partition do that, and the filter
// of the replication may leave these statements out. InnoDB then has another table under the same name.

import type { Session } from "./session";

/** InnoDB encodes other characters of a name. Names that differ only in those share their stamp. */
const plain = (name: string): string => name.replaceAll(/\W/g, "").toLowerCase();
const decoded = (file: string): string => plain(file.replaceAll(/@([\da-f]{4}|..)/g, ""));

export async function stampsOf(session: Session): Promise<(table: string) => string> {
    const ids = new Map<string, string>();
    const rows = await session.rows(
        "SELECT name, table_id FROM information_schema.innodb_tables ORDER BY table_id",
    );
    for (const [path, id] of rows) {
        const [database, table = ""] = path!.split(/[/#]/).map(decoded);
        if (database === plain(session.database)) ids.set(table, `${ids.get(table) ?? ""},${id!}`);
    }
    return (table) => ids.get(plain(table)) ?? "";
}
