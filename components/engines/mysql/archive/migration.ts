// Brings a database along from any MySQL server: mysqldump with its GTIDs, and then a replication channel on the primary. A channel does
// not move with the primary, so the follower sets it up on whichever member leads.

import { statfsSync } from "node:fs";
import type { Cluster } from "../../archive/cluster";
import { log, messageOf } from "../../archive/log";
import {
    about,
    type Migration,
    refuseObstacles,
    type Source,
} from "../../archive/migration/source";
import { FOLDERS } from "../../archive/task";
import { lacking, parseTransactions } from "../agent/decide/transactions";
import { definersOf, IS_REPLICA, obstaclesOf, OTHERS_ACCOUNT } from "./obstacles";
import { opened } from "./recover";
import {
    clientOf,
    gtids,
    memberAt,
    named,
    optionFile,
    QUERY_SECONDS,
    quoted,
    type Sql,
    startServer,
    type Workshop,
} from "./servers";

const CHANNEL = "FOR CHANNEL 'origin'";

/**
 * The events that are enabled on the source. They stay disabled here until the cutover, or they would run twice. The table exists as long
 * as the cluster follows its source.
 */
const EVENTS = "quorum.origin_events";
const IS_FOLLOWING =
    "(SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = 'quorum' AND table_name = 'origin_events')";

/** Runs the first statements of every new member. */
const ACCOUNTS = `source /quorum/scripts/sql.sh && source /quorum/scripts/accounts.sh && first_statements | mysql "$1"`;
/**
 * mysqldump begins with a global read lock. While it waits for that behind a long statement, all writers wait, so it gives up soon. Newer
 * releases would report that they cannot read masking policies.
 */
const DUMP = `mysqldump "$1" --single-transaction --set-gtid-purged=ON --routines --events --no-tablespaces --hex-blob --max-allowed-packet=1G \\
    --init-command="SET SESSION lock_wait_timeout=5" --loose-skip-masking-policies --databases "$3" | mysql "$2" --max-allowed-packet=1G`;

export function migrationOf(workshop: Workshop): Migration {
    const { runner, kind } = workshop;
    const loginOf = ({ host, port, username, password, tls }: Source) =>
        optionFile(runner, "source", {
            ...{ host, port, user: username, password },
            ...(tls === "off"
                ? { "ssl-mode": "DISABLED", "get-server-public-key": 1 }
                : { "ssl-mode": "REQUIRED" }),
        });
    const primaryOf = (cluster: Cluster) => memberAt(runner, cluster, cluster.writeHost);
    const removeChannels = async (cluster: Cluster) => {
        for (const host of await cluster.memberHosts()) {
            // It fails on a member without the channel. A member that is away cannot start it, because it does not have the password.
            await (
                await memberAt(runner, cluster, host)
            )(`STOP REPLICA ${CHANNEL}; RESET REPLICA ALL ${CHANNEL}`, QUERY_SECONDS).catch(
                () => undefined,
            );
        }
    };
    return {
        copy: async (source, data, passwordOf) => {
            const server = await startServer(workshop, data, ["--innodb-buffer-pool-size=128M"]);
            const [ask, { bavail, bsize }] = [clientOf(runner, loginOf(source)), statfsSync(data)];
            refuseObstacles(
                source,
                await obstaclesOf(
                    { source: ask, target: server.sql },
                    source,
                    kind.database,
                    bavail * bsize,
                ),
            );
            for (const account of ["root", "admin", "replication", "clone"])
                runner.file(`${account}-password`, passwordOf(account));
            const bash = ["bash", "-o", "pipefail", "-c"];
            await runner.run([
                "env",
                `QUORUM_CREDENTIALS=${FOLDERS.run}`,
                ...bash,
                ACCOUNTS,
                "accounts",
                server.login,
            ]);
            log(`copy database ${kind.database} from ${source.host}`);
            // A view cannot be created on another one whose definer is missing.
            const grants = await copyAccounts(ask, server.sql, kind.database);
            await runner.run([...bash, DUMP, "copy", loginOf(source), server.login, kind.database]);
            await grant(server.sql, grants);
            await server.sql(`CREATE DATABASE quorum;
                CREATE TABLE ${EVENTS} (name VARCHAR(64) PRIMARY KEY) COLLATE utf8mb4_bin
                    SELECT event_name AS name FROM information_schema.events WHERE status = 'ENABLED'`);
            await switchEvents(server.sql, kind.database, "DISABLE");
            return opened(workshop, server);
        },
        follow: async (source, cluster) => {
            const own = await primaryOf(cluster);
            // The source is asked first. If it is closed by then, it has no transaction that this answer lacks.
            const theirs = clientOf(runner, loginOf(source))(
                `SELECT @@global.read_only; SELECT ${gtids("executed")}; ${IS_REPLICA}`,
                QUERY_SECONDS,
            );
            await theirs.catch(() => undefined);
            const [isFollowing, isReadOnly, executed, running, error] = (
                await own(STATE, QUERY_SECONDS)
            )[0]!;
            if (isReadOnly !== "0") throw new Error("the cluster has no primary");
            if (isFollowing === "0") return undefined;
            if (running !== "2") {
                await removeChannels(cluster);
                await own(channelTo(source, kind.database), QUERY_SECONDS);
            }
            if (error !== "NULL") throw new Error(error);
            // A channel that ends at once may give no error. It counts only when the next look finds it running.
            if (running !== "2") throw new Error("its channel is being started on the primary");
            const [[isClosed], [all], [isReplica]] = (await theirs) as [
                [string],
                [string],
                [string],
            ];
            // A replica is read-only, too, while its primary takes writes.
            if (isReplica !== "0")
                throw new Error("it has become a replica: its host must lead to the primary");
            const behind = [
                ...lacking(parseTransactions(executed!), parseTransactions(all)).values(),
            ].flat();
            const count = behind.reduce((sum, [first, last]) => sum + last - first + 1, 0);
            return {
                lag: count > 0 ? `${count} transactions` : undefined,
                isClosed: isClosed === "1",
                blocker:
                    isClosed === "1"
                        ? undefined
                        : "close the source: SET GLOBAL super_read_only = ON (RDS and Cloud SQL: read_only)",
            };
        },
        cutOver: async (_, cluster) => {
            const own = await primaryOf(cluster);
            if ((await own(`SELECT ${IS_FOLLOWING}`))[0]![0] === "0") return;
            await removeChannels(cluster);
            await switchEvents(own, kind.database, "ENABLE");
            await own(`DROP TABLE ${EVENTS}`);
        },
    };
}

const threads = (columns: string, table: string) =>
    `SELECT ${columns} FROM performance_schema.replication_${table} WHERE channel_name = 'origin'`;
const STATE = `SELECT ${IS_FOLLOWING}, @@global.super_read_only, ${gtids("executed")},
    (${threads("COUNT(*)", "connection_status")} AND service_state <> 'OFF') + (${threads("COUNT(*)", "applier_status")} AND service_state = 'ON'),
    (SELECT REPLACE(MAX(NULLIF(last_error_message, '')), '\\n', ' ') FROM (${[
        "connection_status",
        "applier_status_by_coordinator",
        "applier_status_by_worker",
    ]
        .map((table) => threads("last_error_message", table))
        .join(" UNION ")}) AS errors)`;

/** The password is given at the start, so that the server does not store it. */
const channelTo = ({ host, port, username, password, tls }: Source, database: string): string => `
    CHANGE REPLICATION SOURCE TO SOURCE_HOST='${host}', SOURCE_PORT=${port}, SOURCE_AUTO_POSITION=1, SOURCE_SSL=${Number(tls !== "off")},
        GET_SOURCE_PUBLIC_KEY=1, SOURCE_CONNECT_RETRY=2 ${CHANNEL};
    CHANGE REPLICATION FILTER REPLICATE_WILD_DO_TABLE=('${database.replaceAll("_", "\\_")}.%') ${CHANNEL};
    START REPLICA USER=${quoted(username)} PASSWORD=${quoted(password)} ${CHANNEL}`;

const accountOf = (text: string): string => {
    const at = text.lastIndexOf("@");
    return `${named(text.slice(0, at))}@${named(text.slice(at + 1))}`;
};

/** ALTER EVENT would make the session's user the event's definer, so the statements name it. */
async function switchEvents(
    sql: Sql,
    database: string,
    state: "ENABLE" | "DISABLE",
): Promise<void> {
    const events =
        await sql(`SELECT event_name, definer FROM information_schema.events WHERE event_schema = '${database}'
        AND CONVERT(event_name USING utf8mb4) COLLATE utf8mb4_bin IN (SELECT name FROM ${EVENTS})`);
    for (const [name, definer] of events) {
        await sql(
            `ALTER DEFINER=${accountOf(definer!)} EVENT ${named(database)}.${named(name!)} ${state}`,
        );
    }
}

/**
 * Creates the source's accounts with their passwords, and returns their rights, which need the tables. A definer that is not copied, such as root@%, becomes a locked account.
 */
async function copyAccounts(source: Sql, target: Sql, database: string): Promise<string[]> {
    const accounts = (
        await source(`SELECT CONCAT(user, '@', host) FROM mysql.user WHERE NOT ${OTHERS_ACCOUNT}`)
    ).flat();
    const creations: string[] = [];
    const grants: string[] = [];
    for (const account of accounts) {
        const [creation, ...rights] = (
            await source(
                `SET print_identified_with_as_hex=ON; SHOW CREATE USER ${accountOf(account)}; SHOW GRANTS FOR ${accountOf(account)}`,
            )
        ).flat();
        // The application's user gets a new password, whatever plugin it had.
        creations.push(
            account === `${database}@%` ? `CREATE USER ${accountOf(account)}` : creation!,
        );
        grants.push(...rights);
    }
    // Roles first, because other accounts name them as their default.
    for (const creation of creations.sort(
        (a, b) => Number(a.includes(" DEFAULT ROLE ")) - Number(b.includes(" DEFAULT ROLE ")),
    )) {
        await target(creation);
    }
    const existing = (await target("SELECT CONCAT(user, '@', host) FROM mysql.user")).flat();
    for (const definer of (await source(definersOf(database)))
        .flat()
        .filter((name) => !existing.includes(name))) {
        await target(
            `CREATE USER ${accountOf(definer)} ACCOUNT LOCK; GRANT ALL ON ${named(database)}.* TO ${accountOf(definer)}`,
        );
    }
    // Rights on whole databases are granted already now, because definers need them.
    for (const statement of grants) await target(statement).catch(() => undefined);
    return grants;
}

/** A right that this release does not know is left out. */
async function grant(target: Sql, statements: readonly string[]): Promise<void> {
    const left: string[] = [];
    for (const statement of statements) {
        await target(statement).catch((error: unknown) =>
            left.push(`${statement.replace(/.* TO /, "")} (${messageOf(error)})`),
        );
    }
    const note = about(left, (names) => `some rights were not copied, of ${names}`);
    if (note) log(note);
}
