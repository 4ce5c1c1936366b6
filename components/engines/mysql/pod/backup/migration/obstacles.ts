// What stands in the way of bringing a MySQL database along, and what does not come along. Both are checked again at the cutover.

import type { Both } from "../../../../../pod/backup/migration/link";
import { about, type Source } from "../../../../../pod/backup/migration/source";
import { hasRoom } from "../../../../../pod/backup/room";
import type { Clock } from "../../../../../pod/wait";
import { seriesOf } from "../servers";
import { quoteName, quoteString } from "../../sql";
import {
    type Account,
    accountOf,
    accountsOf,
    allAccountsOf,
    hasAll,
    isProvided,
    privilegesOnDatabase,
    splitAccount,
    staysBehind,
} from "./accounts";
import { emojiColumnsOf } from "./columns";
import { fulltextObstacles, fulltextNote } from "./fulltext";
import { namesOf, needsDefiner, programsOf, titleOf } from "./programs";
import { type Session, tolerating } from "./session";
import { logStatus } from "./writes";
import { settingObstacles, zoneNote } from "./zone";

type Found = (string | false | undefined)[];
const present = (found: Found): string[] => found.filter((each) => typeof each === "string");

/** What the user needs on the server: to read the accounts, to replicate, and to see the sessions that block the cutover. */
const ON_SERVER = ["SELECT", "PROCESS", "REPLICATION SLAVE", "REPLICATION CLIENT"];
/** What it needs on the database: to read the schema, to take a snapshot, and to close the database. */
const ON_DATABASE = ["SHOW VIEW", "TRIGGER", "EVENT", "LOCK TABLES", "ALTER"];

/** Selects the number of channels by which a server takes writes from another one. They also write to a read-only database. */
const IS_REPLICA = `SELECT COUNT(*) FROM performance_schema.replication_applier_status WHERE service_state = 'ON'
    AND (channel_name <> 'group_replication_applier' OR @@server_uuid IN
        (SELECT member_id FROM performance_schema.replication_group_members WHERE member_role = 'SECONDARY'))`;

/** The server looks for a stored function of that name, which needs a current database. */
const NO_SUCH_FUNCTION = [1046, 1305];

/** Whether the server has MD5() and SHA1(). */
export const hasHashes = (session: Session): Promise<boolean> =>
    session.run("DO MD5('')").then(() => true, tolerating(...NO_SUCH_FUNCTION));

/** The later checks depend on the earlier ones. */
export async function obstaclesOf(servers: Both<Session>, source: Source): Promise<string[]> {
    for (const check of [releaseObstacles, accessObstacles]) {
        const found = present(await check(servers));
        if (found.length > 0) return found;
    }
    return present([
        ...(await serverObstacles(servers, source)),
        ...(await nameObstacles(servers)),
        ...(await tableObstacles(servers)),
        ...(await settingObstacles(servers.old)),
        ...(await fulltextObstacles(servers)),
        ...(await programObstacles(servers)),
    ]);
}

async function releaseObstacles(servers: Both<Session>): Promise<Found> {
    const theirs = await servers.old.value("SELECT VERSION()");
    const ours = await servers.new.value("SELECT VERSION()");
    // ALTER SCHEMA ... READ ONLY came with 8.0.22.
    const isTooOld = seriesOf(theirs) < 800 || /^8\.0\.(1?\d|2[01])\b/.test(theirs);
    return [
        (/maria/i.test(theirs) || isTooOld || seriesOf(theirs) > seriesOf(ours)) &&
            `it is ${theirs}, and must be MySQL from 8.0.22 to ${ours}`,
    ];
}

async function accessObstacles({ old }: Both<Session>): Promise<Found> {
    const grants = await old.list("SHOW GRANTS");
    const lacking = (wanted: string[], scopes: string[]) => {
        const granted = grants.flatMap((grant) => {
            const [, list = "", scope = ""] = /^GRANT (.*?) ON (.*?)\.\* TO /.exec(grant) ?? [];
            return scopes.includes(scope.replaceAll("\\", "")) ? list.split(/, ?/) : [];
        });
        const missing = wanted.filter((name) => !granted.includes(name));
        return (
            !granted.includes("ALL PRIVILEGES") &&
            missing.length > 0 &&
            `the user lacks privileges: GRANT ${missing.join(", ")} ON ${scopes[0]!}.*`
        );
    };
    const missing = [
        lacking(ON_SERVER, ["*"]),
        lacking(ON_DATABASE, [quoteName(old.database), "*"]),
    ];
    if (missing.some(Boolean)) return missing;
    const exists = `SELECT 1 FROM information_schema.schemata WHERE schema_name = ${quoteString(old.database)}`;
    return [
        (await old.value(exists)) === "" &&
            `it has no database ${old.database}: set quorum:origin.server.database to the one that is brought along`,
    ];
}

async function serverObstacles({ old, new: own }: Both<Session>, source: Source): Promise<Found> {
    const [facts] = await old.rows(
        "SELECT @@gtid_mode, @@global.binlog_format, @@log_bin, @@server_id, @@lower_case_table_names",
    );
    const [mode, format, hasLog, id, letterCase] = facts!;
    const { only, ignored } = await logStatus(old);
    const plugins = await own.list(
        "SELECT plugin_name FROM information_schema.plugins WHERE plugin_status = 'ACTIVE'",
    );
    const accounts = [...(await accountsOf(old, own.database))];
    return [
        (await old.value(IS_REPLICA)) !== "0" && "it is a replica: name its primary",
        hasLog !== "1" &&
            "it has no binary log: turn log_bin on (RDS and Cloud SQL: turn automated backups on)",
        mode !== "ON" && "it has no GTIDs: set enforce_gtid_consistency and gtid_mode to ON",
        format !== "ROW" && "binlog_format is not ROW: set it",
        ((only.length > 0 && !only.includes(old.database)) || ignored.includes(old.database)) &&
            `its binary log leaves ${old.database} out: remove binlog_do_db and binlog_ignore_db, and restart it`,
        source.memberIds.includes(Number(id)) &&
            "its server_id is that of a member: choose another quorum:name",
        letterCase !== (await own.value("SELECT @@lower_case_table_names")) &&
            `its lower_case_table_names is ${letterCase!}: set the same in quorum:settings`,
        about(
            accounts.filter(([, { plugin }]) => !plugins.includes(plugin)).map(([name]) => name),
            (names) =>
                `${names} log in by a plugin that quorum:image lacks: ALTER USER ... IDENTIFIED WITH caching_sha2_password BY ...`,
        ),
        about(
            accounts.filter(([, { hasFactors }]) => hasFactors).map(([name]) => name),
            (names) =>
                `${names} log in with several factors, and only the first can come along: DROP USER, or ALTER USER ... DROP 2 FACTOR`,
        ),
    ];
}

/** What has the name of the new database and its user on the old server. */
async function nameObstacles({ old, new: own }: Both<Session>): Promise<Found> {
    const remedy = `choose another quorum:database, and name ${old.database} in quorum:origin.server.database`;
    const accounts = [...(await allAccountsOf(old, own.database))];
    const namesake = `SELECT 1 FROM information_schema.schemata WHERE schema_name = ${quoteString(own.database)} AND schema_name <> ${quoteString(old.database)}`;
    return [
        // The channel cannot leave out a statement that names that database.
        (await old.value(namesake)) !== "" &&
            `it has another database ${own.database}, whose statements would change the new one: ${remedy}`,
        about(
            accounts
                .filter(([, each]) => each.user === own.database && !hasAll(each))
                .map(([name]) => name),
            (names) =>
                `${names} would become the application's user, and gain all rights on the database: GRANT ALL on it, or RENAME USER, or ${remedy}`,
        ),
    ];
}

const HASH = "\\b(md5|sha1?)`?\\s*\\(";

async function tableObstacles({ old, new: own }: Both<Session>): Promise<Found> {
    const database = quoteString(old.database);
    const tables = `FROM information_schema.tables WHERE table_schema = ${database} AND table_type = 'BASE TABLE'`;
    const withKey =
        await old.list(`SELECT table_name FROM information_schema.statistics WHERE table_schema = ${database}
        AND non_unique = 0 GROUP BY table_name, index_name HAVING MAX(nullable) = '' AND COUNT(expression) = 0`);
    const collations = await own.list("SELECT collation_name FROM information_schema.collations");
    const used =
        await old.list(`SELECT DISTINCT REPLACE(collation_name, 'utf8_', 'utf8mb3_') FROM information_schema.columns
        WHERE table_schema = ${database} AND collation_name IS NOT NULL`);
    const expressions = [
        `table_name, CONCAT(generation_expression, IF(extra LIKE '%DEFAULT_GENERATED%', column_default, ''))
            FROM information_schema.columns WHERE table_schema = ${database}`,
        `table_name, expression FROM information_schema.statistics WHERE table_schema = ${database}`,
        `constraint_name, check_clause FROM information_schema.check_constraints WHERE constraint_schema = ${database}`,
    ];
    const hashing = [];
    for (const query of seriesOf(await own.value("SELECT VERSION()")) < 906 ? [] : expressions) {
        const rows = await old.rows(`SELECT ${query}`);
        hashing.push(...rows.filter(([, text]) => new RegExp(HASH, "i").test(text!)));
    }
    return [
        about(
            await old.list(`SELECT table_name ${tables} AND engine <> 'InnoDB'`),
            (names) =>
                `${names} are not InnoDB tables, and members copy no others: ALTER TABLE ... ENGINE=InnoDB`,
        ),
        about(
            (await old.list(`SELECT table_name ${tables}`)).filter(
                (name) => !withKey.includes(name),
            ),
            (names) => `${names} have no primary key: add one`,
        ),
        about(
            (await own.value("SELECT @@global.restrict_fk_on_non_standard_key")) === "1"
                ? await looseKeysOf(old)
                : [],
            (names) =>
                `the foreign keys ${names} refer to columns that are no unique key, so this release would refuse to alter their parents: set quorum:settings.restrict_fk_on_non_standard_key OFF`,
        ),
        about(
            await emojiColumnsOf(old),
            (names) =>
                `${names} have an emoji in an ENUM or SET, which MySQL shows as "?": make them VARCHAR. If it is a question mark, GRANT CREATE TEMPORARY TABLES, so that Quorum can tell`,
        ),
        about(
            used.filter((name) => !collations.includes(name)),
            (names) => `quorum:image lacks the collations ${names}: convert these columns`,
        ),
        about(
            [...new Set(hashing.map(([name]) => name!))],
            (names) =>
                `${names} have MD5() or SHA1() in a column, an index or a check, which MySQL refuses from 9.6 on: use SHA2(), or quorum:version 8.4`,
        ),
        about(
            await old.list(`SELECT constraint_name FROM information_schema.referential_constraints
                WHERE constraint_schema = ${database} AND unique_constraint_schema <> ${database}`),
            (names) =>
                `the foreign keys ${names} refer to another database, which stays there: drop them`,
        ),
    ];
}

/** The foreign keys whose columns in the parent are not those of a unique index. */
async function looseKeysOf(old: Session): Promise<string[]> {
    const database = quoteString(old.database);
    const unique =
        await old.list(`SELECT LOWER(CONCAT(table_name, '/', GROUP_CONCAT(column_name ORDER BY seq_in_index)))
        FROM information_schema.statistics WHERE table_schema = ${database} AND non_unique = 0 GROUP BY table_name, index_name`);
    const keys = await old.rows(`SELECT constraint_name,
            LOWER(CONCAT(referenced_table_name, '/', GROUP_CONCAT(referenced_column_name ORDER BY ordinal_position)))
        FROM information_schema.key_column_usage WHERE table_schema = ${database} AND referenced_table_name IN
            (SELECT table_name FROM information_schema.tables WHERE table_schema = ${database})
        GROUP BY constraint_name, referenced_table_name`);
    return keys.filter(([, columns]) => !unique.includes(columns!)).map(([name]) => name!);
}

async function programObstacles({ old, new: own }: Both<Session>): Promise<Found> {
    const programs = await programsOf(old);
    const accounts = await old.list("SELECT CONCAT(user, '@', host) FROM mysql.user");
    const using = (pattern: string, among = programs) =>
        among
            .filter(({ text }) =>
                new RegExp(pattern, "i").test(Buffer.from(text, "latin1").toString()),
            )
            .map(titleOf);
    const escaped = (name: string) => name.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&");
    const objects = [
        ...programs.map(({ name }) => name),
        ...(await old.list(
            `SELECT table_name FROM information_schema.tables WHERE table_schema = ${quoteString(old.database)}`,
        )),
    ];
    const qualified = (database: string, names: readonly string[]) =>
        `(?<![\\w$])${escaped(database)}[\`"]?\\s*\\.\\s*[\`"]?(${names.map(escaped).join("|")})(?![\\w$])`;
    const triggers = programs.filter(({ kind }) => kind === "TRIGGER");
    const others =
        triggers.length === 0
            ? []
            : await old.rows(`SELECT * FROM (SELECT table_schema AS place, table_name FROM information_schema.tables
            UNION SELECT routine_schema, routine_name FROM information_schema.routines) AS objects
        WHERE place NOT IN (${quoteString(old.database)}, 'mysql', 'sys', 'information_schema', 'performance_schema')`);
    const reaching = others.flatMap(([schema, table]) =>
        using(qualified(schema!, [table!]), triggers),
    );
    return [
        about(
            [...new Set(reaching)],
            (names) =>
                `${names} use a table or routine of another database, which stays there, so every write that fires them would fail: move that object, or drop them`,
        ),
        about(
            [...new Set(programs.map(({ definer }) => definer))].filter(
                (name) => !accounts.includes(name),
            ),
            (names) =>
                `the definers ${names} are no accounts: create them, or recreate their views, triggers, routines and events`,
        ),
        about(
            await old.list(`SELECT DISTINCT view_name FROM information_schema.view_table_usage
                WHERE view_schema = ${quoteString(old.database)} AND table_schema NOT IN (view_schema, 'information_schema')`),
            (names) => `the views ${names} read another database, which stays there: drop them`,
        ),
        about(
            (await hasHashes(own)) ? [] : using(HASH),
            (names) => `${names} call MD5() or SHA1(), which quorum:image lacks: use SHA2()`,
        ),
        about(
            old.database === own.database
                ? []
                : using(
                      qualified(old.database, objects),
                      programs.filter(({ kind }) => kind !== "VIEW"),
                  ),
            (names) =>
                `${names} name the database ${old.database}, which is called ${own.database} here: remove that name from them`,
        ),
    ];
}

export async function spaceObstacle(clock: Clock, old: Session, dataFolder: string) {
    const bytes =
        await old.value(`SELECT SUM(data_length + index_length) FROM information_schema.tables
        WHERE table_schema = ${quoteString(old.database)}`);
    return (
        !(await hasRoom(clock, dataFolder, Number(bytes))) &&
        "the database is larger than the disk: raise quorum:storage.size"
    );
}

/** Names every account that stays behind, loses something, or may gain something. */
async function accountNotes(old: Session, application: string): Promise<Found> {
    // A note has few names, so those of the server and the provider come last.
    const all = [...(await allAccountsOf(old, application))].sort(
        ([, a], [, b]) => Number(isProvided(a.user)) - Number(isProvided(b.user)),
    );
    const kept = all.filter(([, { user }]) => !staysBehind(user, application));
    const roles = await old.list("SELECT from_user FROM mysql.role_edges");
    const note = (among: typeof all, fits: (account: Account) => boolean, text: string) =>
        about(
            among.filter(([, account]) => fits(account)).map(([name]) => name),
            (names) => `${names} ${text}`,
        );
    // An account without rights of its own on a database has those of its name at a wider host pattern. That is not so for global rights.
    const mayInherit = (account: Account) =>
        privilegesOnDatabase(account).length === 0 &&
        kept.some(
            ([, other]) =>
                other.user === account.user &&
                (other.hasGlobalRights || other.lostRoles.length > 0),
        );
    const confined = all.filter(([name]) => !name.endsWith("@`%`"));
    return [
        note(
            confined,
            ({ user }) => user === application,
            "are confined to some addresses, but the application's user can log in from every pod: set quorum:access.namespaces to restrict that",
        ),
        note(
            confined,
            ({ user }) => !staysBehind(user, application),
            "stay confined to their addresses: RENAME USER after the cutover if their clients get other ones",
        ),
        note(
            all,
            ({ user }) => user === application,
            `become the application's user ${application}@%, with its rights and the binding's password: give their clients that password`,
        ),
        note(
            all,
            ({ user }) =>
                user !== application &&
                staysBehind(user, application) &&
                !user.startsWith("mysql."),
            "stay behind: give their clients other accounts",
        ),
        note(
            kept,
            ({ hasOtherRights }) => hasOtherRights,
            "keep only their rights on the database: GRANT others, such as PROCESS, after the cutover",
        ),
        note(
            kept,
            ({ lostRoles }) => lostRoles.length > 0,
            "have roles that stay behind, and get those roles' rights on the database as their own",
        ),
        note(
            kept,
            ({ hasTiedGrants }) => hasTiedGrants,
            "have several patterns that match the database equally well, and get only the rights that all of them give: GRANT on its exact name",
        ),
        note(
            all,
            ({ user, hasPatternGrant }) => hasPatternGrant && roles.includes(user),
            "are roles with a pattern that matches the database. Their members get its rights, also those whose more exact grant has hidden it: GRANT on the exact name",
        ),
        note(
            kept,
            ({ isAging }) => isAging,
            "have passwords with a lifetime, which begins anew, and by default is this cluster's default_password_lifetime: ALTER USER ... PASSWORD EXPIRE ends it",
        ),
        note(
            kept,
            mayInherit,
            "may gain the rights on the database of an account with the same name and another host: RENAME USER to prevent that",
        ),
    ];
}

/** What does not come along, and refuses nothing. `largestRows` has the tables that were compared so far. */
export async function notesOf(
    { old, new: own }: Both<Session>,
    largestRows: ReadonlyMap<string, number>,
) {
    const definers = (await namesOf(old))
        .filter((program) => needsDefiner(program, own.database))
        .map(({ definer }) => accountOf(...splitAccount(definer)));
    const limit = Number(await own.value("SELECT @@global.max_allowed_packet"));
    return present([
        await fulltextNote({ old, new: own }),
        await zoneNote(old),
        ...(await accountNotes(old, own.database)),
        about(
            [...new Set(definers)],
            (names) =>
                `the views, triggers, routines and events of ${names} run as the user ${own.database}`,
        ),
        about(
            // An update has the row twice in its transaction.
            [...largestRows].filter(([, bytes]) => 2 * bytes > limit).map(([table]) => table),
            (names) =>
                `${names} have rows that are too large for an update within the limit of ${limit >> 20} MiB: raise quorum:resources.memory`,
        ),
        !(await hasHashes(own)) &&
            "quorum:image lacks MD5() and SHA1(): use SHA2() in applications",
    ]);
}
