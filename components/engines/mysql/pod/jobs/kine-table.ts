// Kine's table on MySQL (k3s-io/kine, pkg/drivers/mysql).

import {
    gapAt,
    type Identity,
    INSERT,
    type KineTable,
    otherTypes,
    UNIQUE_INDEX,
} from "../../../../pod/jobs/kine/table";
import { KINE_IDLE_SECONDS, type KineAccount } from "../../../../pod/plans";
import type { Pod } from "../../../../pod/pod";
import { type Network, SESSION } from "../connection";
import { SQL_PORT } from "../plans";
import { STATEMENT_SECONDS } from "../servers";
import { quoteName } from "../sql";

/**
 * Only `name` differs from Kine's own table. That type is ASCII and ignores case and trailing spaces, so a request for the role ADMIN would
 * get admin.
 */
const COLUMNS = {
    id: "bigint unsigned",
    name: "varbinary(1025)",
    created: "int",
    deleted: "int",
    create_revision: "bigint unsigned",
    prev_revision: "bigint unsigned",
    lease: "int",
    value: "mediumblob",
    old_value: "mediumblob",
};

/** Kine inserts with IGNORE, so MySQL cuts off a name that is too long, in every sql_mode. The spare byte lets the check refuse that row. */
const ATTRIBUTES: Readonly<Record<string, string>> = {
    id: " AUTO_INCREMENT",
    name: " CHECK (LENGTH(name) <= 1024)",
};

const definitionOf = (name: string): string =>
    `${name} ${COLUMNS[name as keyof typeof COLUMNS]}${ATTRIBUTES[name] ?? ""}`;

const INDEXES = {
    kine_name_id_index: "(name, id)",
    kine_id_deleted_index: "(id, deleted)",
    [UNIQUE_INDEX]: "(name, prev_revision)",
};

/**
 * A write gets its revision when the previous write has committed. Otherwise a list could have revision 10 and lack 9, and the watch that
 * continues this list would never get 9. The trigger locks the one row of another table, and does not change it.
 */
const IN_TURN = [
    "CREATE TABLE IF NOT EXISTS kine_turn (id INT PRIMARY KEY)",
    "DROP TRIGGER IF EXISTS kine_in_turn",
    "CREATE TRIGGER kine_in_turn BEFORE INSERT ON kine FOR EACH ROW INSERT INTO kine_turn VALUES (1) ON DUPLICATE KEY UPDATE id = id",
];

const OWN = "table_schema = DATABASE() AND table_name = 'kine'";

/** An import may have brought the trigger without its table, or with another definer. */
const FACTS = `SELECT engine AS storage, EXISTS (SELECT 1 FROM information_schema.triggers, information_schema.tables AS turn
    WHERE (trigger_schema, trigger_name, definer) = (DATABASE(), 'kine_in_turn', CURRENT_USER())
    AND (turn.table_schema, turn.table_name) = (DATABASE(), 'kine_turn')) AS isInTurn FROM information_schema.tables WHERE ${OWN}`;

/** `Uptime` and UNIX_TIMESTAMP() both count up to the statement's beginning, so their difference is constant. */
const IDENTITY = `SELECT @@super_read_only AS isReplica, CONCAT(@@server_uuid, ' ', UNIX_TIMESTAMP() - variable_value, ' ',
    (SELECT UNIX_TIMESTAMP(create_time) FROM information_schema.tables WHERE ${OWN})) AS text
    FROM performance_schema.global_status WHERE variable_name = 'Uptime'`;

const SETTINGS = `${SESSION}, wait_timeout=${KINE_IDLE_SECONDS}, sql_select_limit=18446744073709551615, sql_safe_updates=OFF, transaction_isolation='READ-COMMITTED'`;

export const kineTable = (
    pod: Pod,
    { database, user }: KineAccount,
    password: () => string,
    network: Network,
): KineTable => ({
    async open(seconds) {
        const session = await network.open(
            { host: pod.serviceHost(), port: SQL_PORT, authority: pod.certificate("ca.crt") },
            { user, password: password(), database },
            SETTINGS,
            seconds ?? STATEMENT_SECONDS,
        );
        return {
            sql: (statement) => session.sql(statement, seconds),
            close: () => session.close(),
        };
    },
    async lock(sql) {
        const [row] = await sql<{ has: number }>("SELECT GET_LOCK('quorum.kine', -1) AS has");
        if (row!.has !== 1) throw new Error("the wait for the table's lock was interrupted");
    },
    async create(sql) {
        const columns = Object.keys(COLUMNS).map(definitionOf);
        await sql(`CREATE TABLE IF NOT EXISTS kine (${columns.join()}, PRIMARY KEY (id))`);
    },
    async conversions(sql) {
        const { storage, isInTurn } = (await sql<{ storage: string; isInTurn: number }>(FACTS))[0]!;
        const types = await sql<{ name: string; type: string }>(
            `SELECT column_name AS name, column_type AS type FROM information_schema.columns WHERE ${OWN} ORDER BY ordinal_position`,
        );
        const indexes = await sql<{ name: string }>(
            `SELECT index_name AS name FROM information_schema.statistics WHERE ${OWN}`,
        );
        const changes = [
            ...otherTypes(types, COLUMNS).map((name) => `MODIFY ${definitionOf(name)}`),
            ...Object.entries(INDEXES)
                .filter(([name]) => !indexes.some((each) => each.name === name))
                .map(
                    ([name, keys]) =>
                        `ADD ${name === UNIQUE_INDEX ? "UNIQUE " : ""}INDEX ${quoteName(name)} ${keys}`,
                ),
            ...(storage === "InnoDB" ? [] : ["ENGINE InnoDB"]),
        ];
        return [
            ...(changes.length > 0 ? [`ALTER TABLE kine ${changes.join()}`] : []),
            ...(isInTurn ? [] : IN_TURN),
        ];
    },
    async identity(sql) {
        const { isReplica, text } = (await sql<Identity>(IDENTITY))[0]!;
        const [kills] = await sql<{ Value: string }>("SHOW GLOBAL STATUS LIKE 'Com_kill'");
        return { isReplica, text: text && `${text} ${kills!.Value}` };
    },
    skipTo: (sql, revision) => sql(`${INSERT} VALUES (${revision}, ${gapAt(revision)})`),
});
