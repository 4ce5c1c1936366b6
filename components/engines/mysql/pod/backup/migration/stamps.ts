// Signs that a table's rows may have changed without a row in the binary log. TRUNCATE and ALTER TABLE do that, and such a statement
// may be skipped in the new cluster. InnoDB then has another table under the same name, or the log has the statement.

import type { Session } from "./session";
import { logStatus, mayChange, namedIn, type Position, readLog } from "./writes";

/** The statements about a database in the old server's log, from some moment on. It does not matter whether the channel applies them. */
export class Statements {
    /** By their places in the log. */
    private readonly found = new Map<string, (name: string) => boolean>();

    private constructor(
        private readonly old: Session,
        private readonly application: string,
        private start: Position,
    ) {}

    public static async fromNow(old: Session, application: string): Promise<Statements> {
        return new Statements(old, application, await logStatus(old));
    }

    /** Reads the rest of the log. */
    public async read(): Promise<void> {
        const end = await logStatus(this.old);
        const isComplete = await readLog(this.old, this.start, (type, info, place) => {
            if (type !== "Query" || !mayChange(info)) return;
            const has = namedIn(info);
            if ([this.old.database, this.application].some(has)) this.found.set(place, has);
        });
        if (!isComplete) {
            throw new Error(
                "the old server has removed a binary log during the comparison: let it keep its logs for longer",
            );
        }
        this.start = end;
    }

    /** The number of those that may name a table. */
    public about(table: string): number {
        return [...this.found.values()].filter((has) => has(table)).length;
    }
}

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
