// Logins to the members, and private servers. Passwords are in files: none is ever an argument.

import { randomBytes } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import type { BackupContext } from "../../../../pod/backup/database";
import type { Cluster } from "../../../../pod/backup/cluster";
import type { Process, Runner } from "../../../../pod/runner";
import { FOLDERS } from "../../../../pod/backup/task";
import { messageOf } from "../../../../pod/log";
import { waitFor } from "../../../../pod/wait";
import { RESERVED_PORT, SQL_PORT } from "../plans";
import { clientOf, type ClientSql, optionFile } from "../sql";
import { PRIVATE_ID } from "./relay";

/** The time limit of a query that only reads variables, in seconds. */
export const QUERY_SECONDS = 15;

/** A number that orders release series: 804 for 8.4.3. */
export const seriesOf = (version: string): number =>
    version.split(".", 2).reduce((series, part) => series * 100 + parseInt(part), 0);

/** Writes the certificate of a cluster's CA, and resolves to its path. */
export const authorityOf = async (runner: Runner, cluster: Cluster): Promise<string> =>
    runner.file("ca.crt", await cluster.authority());

/** A client of a member's server, or of the one behind the Service for writes. It takes the reserved port if no connection is free. */
export async function memberAt(runner: Runner, cluster: Cluster, host: string): Promise<ClientSql> {
    const password = (await cluster.passwords())("admin");
    const verified = {
        "ssl-mode": "VERIFY_IDENTITY",
        "ssl-ca": await authorityOf(runner, cluster),
    };
    const login = optionFile(runner, host, { host, user: "quorum", password, ...verified });
    return (...query) =>
        clientOf(
            runner,
            login,
        )(...query).catch(async (error: unknown) => {
            if (!messageOf(error).includes("ERROR 1040")) throw error;
            const member = host === cluster.writeHost ? await primaryHostOf(cluster) : host;
            return clientOf(
                runner,
                login,
                `--host=${member}`,
                `--port=${RESERVED_PORT}`,
            )(...query).catch(() => {
                throw error;
            });
        });
}

export async function primaryHostOf(cluster: Cluster): Promise<string> {
    const { primary } = await cluster.record();
    const hosts = await cluster.memberHosts();
    return hosts.find((host) => host.startsWith(`${primary}.`)) ?? cluster.writeHost;
}

const IS_CROWDED = `SELECT 1 FROM performance_schema.global_status
    WHERE variable_name = 'Threads_connected' AND variable_value >= @@max_connections AND @@admin_address <> ''`;

/** Where a private server connects to a host. Pods of other namespaces cannot reach the reserved port, so it is the second choice. */
export async function endpointOf(runner: Runner, cluster: Cluster, host: string) {
    const sql = await memberAt(runner, cluster, host);
    if ((await sql(IS_CROWDED, QUERY_SECONDS)).length === 0) return { host, port: SQL_PORT };
    return {
        host: host === cluster.writeHost ? await primaryHostOf(cluster) : host,
        port: RESERVED_PORT,
    };
}

/** Selects a set of GTIDs on one line. */
export const gtids = (name: "executed" | "purged"): string =>
    `REPLACE(@@global.gtid_${name}, '\\n', '')`;

/** The account by which the program logs in to a private server. The data's own accounts have passwords that it does not know. */
export const LOCAL_ADMIN = "quorum_visitor@localhost";

/**
 * The options of a private server. It writes no binary log, so its own statements get no GTID. It runs no scheduled event, and no
 * replication that the original had. It may lose its last commits in a crash, because its work would begin again then.
 */
const PRIVATE = [
    ...[
        "--skip-networking",
        "--mysqlx=OFF",
        "--skip-log-bin",
        "--skip-replica-start",
        "--event-scheduler=OFF",
    ],
    ...[`--server-id=${PRIVATE_ID}`, "--gtid-mode=ON", "--enforce-gtid-consistency=ON"],
    ...[
        "--innodb-flush-log-at-trx-commit=0",
        "--innodb-doublewrite=OFF",
        "--innodb-buffer-pool-size=64M",
    ],
    ...["--innodb-log-buffer-size=16M", "--performance-schema=OFF", "--max-allowed-packet=1G"],
    ...["--secure-file-priv=NULL", "--log-error-verbosity=1"],
    // Without a binary log, several workers wait for one another for ever on REPLACE with a second unique key (seen on 9.7.4).
    "--replica-parallel-workers=1",
];

/**
 * Turns off the checks that only refuse statements: the original has accepted all that a private server gets. Other checks are off by
 * default, or the log says for each statement whether they apply (sql_mode, foreign_key_checks, sql_require_primary_key).
 */
const LENIENT = [
    ...["--innodb-strict-mode=OFF", "--restrict-fk-on-non-standard-key=OFF"],
    ...["--regexp-time-limit=0", "--regexp-stack-limit=2147483647"],
    "--max-points-in-geometry=1048576",
];

export interface PrivateServer {
    readonly sql: ClientSql;
    /** The option by which clients log in. */
    readonly login: string;
    /** The same login for a driver. */
    readonly admin: { socketPath: string; user: string; password: string };
    readonly process: Process;
}

/** Starts a private server. A data directory that does not exist is initialised. */
export async function startServer(
    { clock, runner, kind, folder }: BackupContext,
    data: string,
    options: readonly string[] = [],
): Promise<PrivateServer> {
    const own = [
        ...["mysqld", "--no-defaults", `--datadir=${data}`, `--tmpdir=${folder}`],
        ...Object.entries(kind.settings).map(([name, value]) => `--${name}=${value}`),
    ];
    if (!existsSync(data)) await runner.run([...own, "--initialize-insecure", ...PRIVATE]);
    const [socket, pid] = [`${FOLDERS.run}/mysqld.sock`, `${FOLDERS.run}/mysqld.pid`];
    for (const file of [socket, `${socket}.lock`, pid]) rmSync(file, { force: true });
    const password = `${randomBytes(16).toString("hex")}-Aa1`;
    const visit = [
        `DROP USER IF EXISTS ${LOCAL_ADMIN};`,
        `CREATE USER ${LOCAL_ADMIN} IDENTIFIED BY '${password}';`,
        `GRANT ALL ON *.* TO ${LOCAL_ADMIN} WITH GRANT OPTION;\n`,
    ];
    const files = [
        `--socket=${socket}`,
        `--pid-file=${pid}`,
        `--init-file=${runner.file("visit.sql", visit.join("\n"))}`,
    ];
    const process = runner.start([...own, ...files, ...PRIVATE, ...LENIENT, ...options]);
    const user = LOCAL_ADMIN.split("@")[0]!;
    const login = optionFile(runner, "private", { socket, user, password });
    const sql = clientOf(runner, login);
    await waitFor({ seconds: Infinity, every: 0.5, clock }, () => {
        if (process.hasEnded()) throw process.failure();
        return existsSync(pid) && sql("SELECT 1", QUERY_SECONDS).catch(() => undefined);
    });
    return { sql, login, admin: { socketPath: socket, user, password }, process };
}

/** The fields of SHOW REPLICA STATUS for the default channel. */
export async function replicaStatus({ runner }: BackupContext, { login }: PrivateServer) {
    const query = "SHOW REPLICA STATUS FOR CHANNEL ''";
    const rows = await clientOf(
        runner,
        login,
        "--vertical",
        "--column-names",
    )(query, QUERY_SECONDS);
    const fields = rows.map(([line]) => /^\s*(\w+): (.*)$/.exec(line!)?.slice(1) ?? []);
    return Object.fromEntries(fields) as Partial<Record<string, string>>;
}
