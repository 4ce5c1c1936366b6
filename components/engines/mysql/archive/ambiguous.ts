// Statements that an applier may read in another way than the server that checked their rights.
//
// A user can prepare a statement under one sql_mode or character set, and execute it under another. The log has the second setting. So what
// the server took for a string can be SQL for the applier, which checks no rights by default (seen on 9.7.4). A restore therefore applies
// such a statement by an account that has only the rights for what the original did.

import { randomBytes } from "node:crypto";
import type { Statement } from "./binlog";
import { onlyDatabase } from "./migration/accounts";
import { named, type Sql } from "./servers";

/** Privileges, and the databases on which they are granted. Default: all. */
export interface Rights {
    readonly privileges: string;
    readonly databases?: readonly string[];
}

/** All settings find the same words in ASCII without a backslash. */
const AMBIGUOUS = /[\\\x80-\xff]/;
/** Only statements with these words can name a second object. */
const SEVERAL_OBJECTS = /TABLE|VIEW|EVENT/i;
/** White space and comments before the first word. Every server executes what follows a version such as `/*!50001`. */
const LEADING = /^(\s|\/\*![3-5]\d{4} |\/\*(?!!).*?\*\/|(#|-- )[^\n\0]*\n)*/s;
/** Beginnings after which no text gives a right. The server writes the first two. Views and stored programs are checked when they run. */
const HARMLESS =
    /^((CREATE|ALTER) (OR REPLACE )?ALGORITHM=|CREATE DEFINER=|(ALTER\s+(PROCEDURE|FUNCTION)|SAVEPOINT|ROLLBACK|TRUNCATE|ANALYZE|OPTIMIZE|FLUSH)\s)/i;
/** Captures the database of the first name, if that has one. */
const FIRST_DATABASE = /^\w+\s+(?:TABLE|VIEW)\s+(?:IF\s+EXISTS\s+)?(?:(\w+)|`([\w-]+)`)\./i;

/** The rights with which a statement is applied; `undefined` if it needs no check. */
export function rightsFor(statement: Statement): Rights | undefined {
    const { isWhole, changed, defaultDatabase } = statement;
    if (isWhole && !(AMBIGUOUS.test(statement.text) && SEVERAL_OBJECTS.test(statement.text)))
        return undefined;
    const text = statement.text.replace(LEADING, "");
    // The second kind is about accounts, or an administrator's.
    if (HARMLESS.test(text) || changed?.includes("mysql")) return undefined;
    if (changed?.length) return { privileges: "ALL", databases: changed };
    // The log names no database for CREATE TABLE with SELECT or LIKE. A hidden query would need both SELECT and INSERT.
    if (/^CREATE\s/i.test(text)) {
        return {
            privileges: text.endsWith("START TRANSACTION") ? "CREATE, INSERT" : "CREATE, SELECT",
        };
    }
    const [, plain, quoted] = FIRST_DATABASE.exec(text) ?? [];
    return { privileges: "ALL", databases: [plain ?? quoted ?? defaultDatabase].filter(Boolean) };
}

export const CHECKED = "quorum_replay@localhost";

/** What ordinary statements need besides: the log's settings, a foreign key to another database, a tablespace, another definer. */
const BESIDES = `REPLICATION_APPLIER, SESSION_VARIABLES_ADMIN, REFERENCES, CREATE TABLESPACE, TABLE_ENCRYPTION_ADMIN,
    SET_ANY_DEFINER, ALLOW_NONEXISTENT_DEFINER, SYSTEM_USER`;

/** Creates the account {@link CHECKED}. */
export async function createChecked(sql: Sql, { privileges, databases }: Rights): Promise<void> {
    // With partial_revokes, a grant's database is no pattern.
    const isLiteral = (await sql("SELECT @@partial_revokes"))[0]![0] === "1";
    const scopes = databases?.map((name) => named(isLiteral ? name : onlyDatabase(name))) ?? ["*"];
    await sql(`CREATE USER ${CHECKED} IDENTIFIED BY '${randomBytes(16).toString("hex")}-Aa1' ACCOUNT LOCK;
        GRANT ${BESIDES} ON *.* TO ${CHECKED};
        ${scopes.map((scope) => `GRANT ${privileges} ON ${scope}.* TO ${CHECKED};`).join("\n")}`);
}
