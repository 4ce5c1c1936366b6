// Reads the rows of a table, and the values of sequences, on both servers.

import { Checksum } from "../../../../../pod/backup/migration/checksum";
import type { Both, Description } from "../../../../../pod/backup/migration/link";
import { relations, type StoredTable, withColumns } from "./relations";
import { AS_CLIENTS, codeOf, type Session } from "./session";
import { quoteString } from "../../sql";

/**
 * Types whose binary form is the same on every server. That of others has OIDs, or the sign of a NaN. A table with those is read as text,
 * which is exact with the session's settings.
 */
const PORTABLE =
    /^(smallint|integer|bigint|numeric|money|boolean|text|character|character varying|bytea|uuid|date|interval|time(stamp)? with(out)? time zone|jsonb?|inet|cidr|macaddr8?|bit|bit varying)(\[\])?$/;

/** The binary format sends its header with the first row, and ends with a message of two bytes. */
const [HEADER, TRAILER] = [19, Buffer.from([0xff, 0xff])];

export async function checksumOf(session: Session, table: StoredTable): Promise<Checksum> {
    const checksum = new Checksum();
    const isBinary = table.types.every((type) => PORTABLE.test(type));
    let skipped = isBinary ? HEADER : 0;
    await session.eachRow(
        `COPY ${withColumns(table)} TO STDOUT (FORMAT ${isBinary ? "binary" : "text"})`,
        (message) => {
            const row = message.subarray(skipped);
            skipped = 0;
            if (!isBinary || !row.equals(TRAILER)) checksum.add(row);
        },
    );
    return checksum;
}

/** Changes when the table or its schema is renamed, also if it gets its name back. No row while the name leads to another table. */
const NAMING = `SELECT concat_ws(' ', c.xmin, n.xmin) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE c.oid = $1 AND c.oid = to_regclass($2)`;

/**
 * Copies the rows of a table. COPY finds it by its name, and no lock stops the owner of two schemas from swapping their names. That owner
 * would get the rows of another owner's table. So `witness`, a session of the old database without a snapshot, watches the name.
 */
export async function copyTable(
    table: StoredTable,
    sessions: Both<Session> & { readonly witness: Session },
): Promise<void> {
    const naming = async () => (await sessions.witness.column(NAMING, table.oid, table.name))[0];
    const before = await naming();
    const changed = new Error(`${table.name} or its schema was changed just as its copy began`);
    if (before === undefined) throw changed;
    await sessions.new.run(AS_CLIENTS);
    await sessions.old.copyInto(sessions.new, withColumns(table), async () => {
        if ((await naming()) !== before) throw changed;
    });
}

/** How long writers may wait behind the request for the lock, and how long the server lets a silent session hold it. */
const PAUSE = { request: "500ms", silent: "3s" };
const [LOCK_TIMEOUT, DEADLOCK] = ["55P03", "40P01"];

/** Runs `work` while nobody can write to a table. Resolves to false if the lock cannot be had, or `work` does. */
export async function withoutWriters(
    locker: Session,
    table: string,
    work: () => Promise<boolean>,
): Promise<boolean> {
    // Autovacuum gives way after deadlock_timeout. Only a superuser may shorten it.
    const lock = `BEGIN; SELECT set_config('deadlock_timeout', '200ms', true) WHERE current_setting('is_superuser')::bool;
        SET LOCAL lock_timeout = '${PAUSE.request}'; SET LOCAL idle_in_transaction_session_timeout = '${PAUSE.silent}';
        LOCK TABLE ONLY ${table} IN SHARE MODE`;
    try {
        await locker.run(lock);
        return await work();
    } catch (error) {
        if (codeOf(error) === LOCK_TIMEOUT || codeOf(error) === DEADLOCK) return false;
        throw error;
    } finally {
        // It fails if the server has ended the session, and with it the lock.
        await locker.run("ROLLBACK");
    }
}

/** The number of sequences in one query. */
const BATCH = 200;

/** Only while the database is closed: otherwise the owner could put a view in a sequence's place. */
async function sequencesOf(session: Session) {
    const names = await relations(session, "relkind = 'S'");
    const found: { name: string; last: string; isCalled: boolean }[] = [];
    while (names.length > 0) {
        const queries = names
            .splice(0, BATCH)
            .map(
                (name) =>
                    `SELECT ${quoteString(name)} AS name, last_value AS last, is_called AS "isCalled" FROM ${name}`,
            );
        found.push(...(await session.rows<(typeof found)[number]>(queries.join(" UNION ALL "))));
    }
    return found;
}

/** Logical replication leaves sequences out. */
export async function carrySequences(sessions: Both<Session>): Promise<Both<Description>> {
    const old = await sequencesOf(sessions.old);
    await sessions.new.rows(
        `SELECT setval(name::regclass, last, "isCalled") FROM jsonb_to_recordset($1) AS given (name text, last bigint, "isCalled" bool)`,
        JSON.stringify(old),
    );
    const describe = (sequences: typeof old) =>
        new Map(
            sequences.map(({ name, last, isCalled }) => [
                `sequence ${name}`,
                `${isCalled ? "after" : "at"} ${last}`,
            ]),
        );
    return { old: describe(old), new: describe(await sequencesOf(sessions.new)) };
}
