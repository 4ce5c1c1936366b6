// Kine's table on PostgreSQL (k3s-io/kine, pkg/drivers/pgsql).

import {
    gapAt,
    type Identity,
    INSERT,
    type KineTable,
    otherTypes,
    UNIQUE_INDEX,
} from "../../../../pod/jobs/kine/table";
import { Refused } from "../../../../pod/log";
import { KINE_IDLE_SECONDS, type KineAccount } from "../../../../pod/plans";
import type { Pod } from "../../../../pod/pod";
import { verifiedLogin } from "../members";
import type { Network } from "../network";

const COLUMNS = {
    id: "bigint",
    name: 'text COLLATE "C"',
    created: "integer",
    deleted: "integer",
    create_revision: "bigint",
    prev_revision: "bigint",
    lease: "integer",
    value: "bytea",
    old_value: "bytea",
};

/**
 * Kine creates each index whose name is missing. Its queries need only the first two, and each further one slows every write. So the others
 * exist, and have no rows.
 */
const UNUSED = "(id) WHERE false";
const INDEXES = {
    [UNIQUE_INDEX]: "(name, prev_revision)",
    kine_list_query_index: "(name, id DESC, deleted)",
    kine_name_index: UNUSED,
    kine_name_id_index: UNUSED,
    kine_id_deleted_index: UNUSED,
    kine_prev_revision_index: UNUSED,
};

/** Keys of advisory locks, which are local to a database. */
const LOCKS = { write: 1, table: 2 };

/**
 * A write gets its revision when the previous write has committed. Otherwise a list could have revision 10 and lack 9, and the watch that
 * continues this list would never get 9.
 */
const inTurn = (revision: string): string =>
    `CASE WHEN pg_advisory_xact_lock(${LOCKS.write})::text = '' THEN ${revision} END`;
const SEQUENCE = "pg_get_serial_sequence('kine', 'id')";

const FACTS = `SELECT pg_get_userbyid(relowner) AS owner, relowner = current_user::regrole AS "isOwn", relpersistence = 'p' AS "isLogged",
    ${SEQUENCE} AS sequence, (SELECT seqtypid = 'bigint'::regtype AND seqcache = 1 FROM pg_sequence WHERE seqrelid = ${SEQUENCE}::regclass) AS "isLong",
    EXISTS (SELECT FROM pg_attrdef WHERE adrelid = c.oid AND pg_get_expr(adbin, adrelid) ~ 'pg_advisory_xact_lock') AS "isInTurn"
    FROM pg_class c WHERE oid = 'kine'::regclass`;
type Facts = Record<"isOwn" | "isLogged" | "isLong" | "isInTurn", boolean> &
    Record<"owner" | "sequence", string>;

const TYPES = `SELECT attname AS name, format_type(atttypid, atttypmod) || CASE WHEN attcollation = '"C"'::regcollation THEN ' COLLATE "C"' ELSE '' END AS type
    FROM pg_attribute WHERE attrelid = 'kine'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum`;

/** pg_dump adds the primary key after the rows and the sequence's value. */
const IDENTITY = `SELECT pg_is_in_recovery() AS "isReplica", CASE WHEN EXISTS (SELECT FROM pg_index WHERE indrelid = to_regclass('kine') AND indisprimary)
    THEN concat_ws(' ', pg_postmaster_start_time(), pg_relation_filenode(to_regclass('kine')), pg_stat_get_db_sessions_killed(oid)) END AS text
    FROM pg_database WHERE datname = current_database()`;

/** Waits for a running VACUUM. Writes do not wait behind this lock, and an ordinary autovacuum gives way to it. */
const AFTER_VACUUM = "BEGIN; LOCK kine IN SHARE UPDATE EXCLUSIVE MODE; COMMIT";

export const kineTable = (
    pod: Pod,
    { database, user }: KineAccount,
    password: () => string,
    network: Network,
): KineTable => ({
    async open(seconds = 0) {
        const host = pod.serviceHost();
        const login = verifiedLogin(pod, { host, database, user, password: password() });
        const session = await network.open({ ...login, seconds });
        const close = () => session.end();
        const idle = `'${KINE_IDLE_SECONDS}s'`;
        await session
            .rows(
                `SET search_path = public; SET idle_session_timeout = ${idle}; SET client_connection_check_interval = '1s'`,
            )
            .catch((error: unknown) => {
                close();
                throw error;
            });
        return { sql: (statement) => session.rows(statement), close };
    },
    lock: (sql) => sql(`SELECT pg_advisory_lock(${LOCKS.table})`),
    async create(sql) {
        const columns = Object.entries({ ...COLUMNS, id: "bigserial PRIMARY KEY" });
        await sql(
            `CREATE TABLE IF NOT EXISTS kine (${columns.map((each) => each.join(" ")).join()})`,
        );
    },
    async conversions(sql) {
        const { owner, isOwn, isLogged, sequence, isLong, isInTurn } = (
            await sql<Facts>(FACTS)
        )[0]!;
        if (!isOwn) {
            throw new Refused(
                `the table kine belongs to ${owner}. Give it to Kine: ALTER TABLE kine OWNER TO ${user}`,
            );
        }
        const changes = [
            ...otherTypes(await sql(TYPES), COLUMNS).map(
                (name) => `ALTER ${name} TYPE ${COLUMNS[name as keyof typeof COLUMNS]}`,
            ),
            ...(isLogged ? [] : ["SET LOGGED"]),
            ...(isInTurn ? [] : [`ALTER id SET DEFAULT ${inTurn(`nextval('${sequence}')`)}`]),
        ];
        const indexes = await sql<{ indexname: string; indexdef: string }>(
            "SELECT indexname, indexdef FROM pg_indexes WHERE (schemaname, tablename) = ('public', 'kine')",
        );
        const lacking = Object.entries(INDEXES).filter(
            ([name, keys]) =>
                !indexes.some((each) => each.indexname === name && each.indexdef.endsWith(keys)),
        );
        const statements = [
            ...(changes.length > 0 ? [`ALTER TABLE kine ${changes.join()}`] : []),
            ...(isLong ? [] : [`ALTER SEQUENCE ${sequence} AS bigint CACHE 1`]),
            ...lacking.map(
                ([name, keys]) =>
                    `DROP INDEX IF EXISTS ${name}; CREATE ${name === UNIQUE_INDEX ? "UNIQUE " : ""}INDEX ${name} ON kine ${keys}`,
            ),
        ];
        // Sent together, they are one transaction.
        return statements.length > 0 ? [AFTER_VACUUM, statements.join("; ")] : [];
    },
    identity: async (sql) => (await sql<Identity>(IDENTITY))[0]!,
    async skipTo(sql, revision) {
        const id = inTurn(`setval(${SEQUENCE}, ${revision})`);
        await sql(`${INSERT} VALUES (${id}, ${gapAt(revision)})`);
    },
    // Kine's CREATE INDEX IF NOT EXISTS would wait for a VACUUM, and all writes would wait behind it.
    beforeStart: (sql) => sql(AFTER_VACUUM),
});
