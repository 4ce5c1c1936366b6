// What stands in the way of bringing a MySQL database along by mysqldump and replication.

import { about, type Source } from "../../archive/migration/source";
import { seriesOf, type Sql } from "./servers";

/** What mysqldump needs for a consistent copy with GTIDs, and what replication needs. */
const PRIVILEGES = [
    "SELECT",
    "SHOW VIEW",
    "TRIGGER",
    "EVENT",
    "RELOAD",
    "REPLICATION SLAVE",
    "REPLICATION CLIENT",
];

/** Accounts that are not copied: those of the server, of Quorum and of cloud providers, and the one that does the copy. */
export const OTHERS_ACCOUNT = `(user REGEXP '^(root|quorum|replication|clone|mysql[.].*|rds.*|cloudsql.*)$' OR CONCAT(user, '@', host) = CURRENT_USER())`;

/** Selects the accounts with whose rights the views, triggers, routines and events of a database run. */
export const definersOf = (database: string): string =>
    Object.entries({ views: "table", triggers: "trigger", routines: "routine", events: "event" })
        .map(
            ([kind, column]) =>
                `SELECT CONVERT(definer USING utf8mb4) COLLATE utf8mb4_bin AS definer FROM information_schema.${kind} WHERE ${column}_schema = '${database}'`,
        )
        .join(" UNION ");

/** Selects the number of channels by which a server takes writes from another one. */
export const IS_REPLICA = `SELECT COUNT(*) FROM performance_schema.replication_applier_status WHERE service_state = 'ON'
    AND (channel_name <> 'group_replication_applier' OR @@server_uuid IN
        (SELECT member_id FROM performance_schema.replication_group_members WHERE member_role = 'SECONDARY'))`;

interface Servers {
    readonly source: Sql;
    /** A new server of this cluster's image. */
    readonly target: Sql;
}

export async function obstaclesOf(
    { source, target }: Servers,
    { memberIds }: Source,
    database: string,
    freeBytes: number,
) {
    const list = async (sql: Sql, query: string) => (await sql(query)).map(([first]) => first!);
    const facts = "SELECT VERSION(), @@lower_case_table_names";
    const [[theirs, theirCase], [ours, ourCase]] = [
        (await source(facts))[0]!,
        (await target(facts))[0]!,
    ];
    if (/maria/i.test(theirs!) || seriesOf(theirs!) < 800 || seriesOf(theirs!) > seriesOf(ours!)) {
        return [`it is ${theirs!}, and must be MySQL from 8.0 to ${ours!}`];
    }
    const [mode, format, hasLog, id] = (
        await source("SELECT @@gtid_mode, @@global.binlog_format, @@log_bin, @@server_id")
    )[0]!;
    const granted = (await list(source, "SHOW GRANTS")).flatMap(
        (grant) => /^GRANT (.*) ON \*\.\* /.exec(grant)?.[1]?.split(/, ?/) ?? [],
    );
    const missing = granted.includes("ALL PRIVILEGES")
        ? []
        : PRIVILEGES.filter((name) => !granted.includes(name));
    const tables = `FROM information_schema.tables t WHERE table_schema = '${database}' AND table_type = 'BASE TABLE'`;
    const hasKey = `EXISTS (SELECT 1 FROM information_schema.statistics s WHERE (s.table_schema, s.table_name) = (t.table_schema, t.table_name)
        AND non_unique = 0 GROUP BY index_name HAVING MAX(nullable) = '')`;
    const [collations, plugins] = [
        await list(target, "SELECT collation_name FROM information_schema.collations"),
        await list(
            target,
            "SELECT plugin_name FROM information_schema.plugins WHERE plugin_status = 'ACTIVE'",
        ),
    ];
    const used = await list(
        source,
        `SELECT DISTINCT collation_name FROM information_schema.columns WHERE table_schema = '${database}' AND collation_name IS NOT NULL`,
    );
    const accounts = missing.includes("SELECT")
        ? undefined
        : await source(`SELECT CONCAT(user, '@', host), plugin, ${OTHERS_ACCOUNT} FROM mysql.user`);
    const definers = accounts ? await list(source, definersOf(database)) : [];
    return [
        (
            await list(
                source,
                `SELECT 1 FROM information_schema.schemata WHERE schema_name = '${database}'`,
            )
        ).length === 0 &&
            `it has no database ${database}: set quorum:database to the one that is brought along`,
        accounts &&
            (await list(source, IS_REPLICA))[0] !== "0" &&
            "it is a replica: name its primary",
        hasLog !== "1" &&
            "it has no binary log: turn log_bin on (RDS and Cloud SQL: turn automated backups on)",
        mode !== "ON" && "it has no GTIDs: set enforce_gtid_consistency and gtid_mode to ON",
        format !== "ROW" && "binlog_format is not ROW: set it",
        memberIds.includes(Number(id)) &&
            "its server_id is that of a member: choose another quorum:name",
        theirCase !== ourCase &&
            `its lower_case_table_names is ${theirCase!}: set the same in quorum:settings`,
        missing.length > 0 && `the user lacks privileges: GRANT ${missing.join(", ")} ON *.*`,
        about(
            await list(source, `SELECT table_name ${tables} AND engine <> 'InnoDB'`),
            (names) =>
                `${names} are not InnoDB tables, and members copy no others: ALTER TABLE ... ENGINE=InnoDB`,
        ),
        about(
            await list(source, `SELECT table_name ${tables} AND NOT ${hasKey}`),
            (names) => `${names} have no primary key: add one`,
        ),
        about(
            used.filter((name) => !collations.includes(name)),
            (names) => `quorum:image lacks the collations ${names}: convert these columns`,
        ),
        about(
            definers.filter((name) => !accounts!.some(([account]) => account === name)),
            (names) =>
                `the definers ${names} are no accounts: create them, or recreate their views, triggers, routines and events`,
        ),
        about(
            (accounts ?? [])
                .filter(
                    ([name, plugin, isOthers]) =>
                        isOthers === "0" && !plugins.includes(plugin!) && name !== `${database}@%`,
                )
                .map(([name]) => name!),
            (names) =>
                `${names} log in by a plugin that quorum:image lacks: ALTER USER ... IDENTIFIED WITH caching_sha2_password BY ...`,
        ),
        Number((await list(source, `SELECT SUM(data_length + index_length) ${tables}`))[0]) >
            freeBytes && "the database is larger than the disk: raise quorum:storage.size",
    ];
}
