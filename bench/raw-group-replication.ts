// MySQL group replication without Quorum, for comparison: a StatefulSet of three mysqld, whose seeds are the pods' DNS names. The group is
// started once by hand, and the members rejoin by `start_on_boot`. Time limits, TLS and the handover before a stop are those of Quorum's
// members. No Service follows the primary. Instead the client looks for the writable member at each connect, as MySQL Router does.
import { randomBytes } from "node:crypto";
import mysql from "mysql2/promise";
import { eventually } from "../test/harness/pods/kubernetes.js";
import { mysqlClient, sessionOf } from "../test/harness/pods/mysql-client.js";
import type { EngineClient } from "../test/harness/pods/workload.js";
import { MEMBERS } from "./cluster.js";
import type { Contender } from "./contender.js";
import { apply } from "./manifest.js";
import { inPod, killRawPod, RAW, rawObjects, rawPods } from "./raw.js";

const IMAGE = "localhost/mysql:9.7";
const DOMAIN = `${RAW}.${RAW}.svc.cluster.local`;
const GROUP = "2b1f5a52-6c6d-4f0e-9d1c-0c6f4a3d9e01";
const USER = "bench";
/** Time limit for a member's answer, in milliseconds. A member that does not answer is skipped. */
const PATIENCE = 500;

const SEEDS = Array.from({ length: MEMBERS }, (_, index) => `${RAW}-${index}.${DOMAIN}:33061`);

export const CONFIGURATION = `[mysqld]
datadir = /data/mysql
socket = /tmp/mysqld.sock
tmpdir = /tmp
mysqlx = OFF
secure_file_priv = NULL
skip_name_resolve = ON
gtid_mode = ON
enforce_gtid_consistency = ON
log_bin = binlog
super_read_only = ON
plugin_load_add = group_replication.so
group_replication_group_name = ${GROUP}
group_replication_group_seeds = ${SEEDS.join(",")}
group_replication_start_on_boot = OFF
group_replication_exit_state_action = OFFLINE_MODE
group_replication_member_expel_timeout = 0
group_replication_unreachable_majority_timeout = 20
group_replication_ssl_mode = REQUIRED
group_replication_recovery_use_ssl = ON
group_replication_ip_allowlist = 0.0.0.0/0
`;

const INIT = `
[[ -d /data/mysql ]] || mysqld --no-defaults --initialize-insecure --datadir=/data/mysql --init-file=/bench/init.sql
`;

// mysqld is not the first process of the container, because the benchmark kills all processes but the first.
const RUN = `
trap 'kill -TERM $child' TERM
mysqld --defaults-file=/bench/my.cnf --server-id=$((\${POD##*-} + 1)) --report-host=$POD.${DOMAIN} \\
  --group-replication-local-address=$POD.${DOMAIN}:33061 &
child=$!
wait $child
wait $child
`;

const SQL = "mysql --defaults-extra-file=/bench/client.cnf --batch --skip-column-names";
const OTHER =
    "SELECT member_id FROM performance_schema.replication_group_members " +
    "WHERE member_state='ONLINE' AND member_id <> @@server_uuid AND @@global.super_read_only = 0 LIMIT 1";
const HAND_OVER = `
next=$(${SQL} --execute="${OTHER}")
[[ -z $next ]] || ${SQL} --execute="SELECT group_replication_set_as_primary('$next')"
`;

/** Starts the cluster. Resolves when all members are online. */
export async function rawGroupReplication(): Promise<Contender & { isWhole: typeof isHealthy }> {
    const password = randomBytes(16).toString("hex");
    await apply(
        rawObjects({
            image: IMAGE,
            files: {
                "my.cnf": CONFIGURATION,
                "client.cnf": `[client]\nuser=${USER}\npassword=${password}\nsocket=/tmp/mysqld.sock\n`,
                "init.sql":
                    `SET sql_log_bin=0; CREATE USER ${USER}@'%' IDENTIFIED BY '${password}' REQUIRE SSL; ` +
                    `GRANT ALL ON *.* TO ${USER}@'%' WITH GRANT OPTION; ` +
                    `CREATE USER ${USER}@localhost IDENTIFIED BY '${password}'; ` +
                    `GRANT ALL ON *.* TO ${USER}@localhost WITH GRANT OPTION;`,
            },
            init: INIT,
            run: RUN,
            preStop: HAND_OVER,
            scratch: ["/tmp"],
        }),
    );
    let hosts: readonly string[] = [];
    const online = (seconds: number): Promise<void> =>
        eventually("raw group replication to be online", seconds, isHealthy);
    // An expelled member tries to rejoin three times, 5 minutes apart. An administrator would not wait for that.
    const healthy = async (): Promise<void> => {
        await online(60).catch(async () => {
            await startAgain(password);
            await online(300);
        });
        // A pod that has started again has another address.
        hosts = (await rawPods()).map(({ status }) => status.podIP!);
    };
    await startGroup(password);
    await healthy();
    await createDatabase(password, hosts);
    return {
        name: "raw group replication",
        client: () => Promise.resolve(routingClient(password, () => hosts)),
        // The client finds the members itself.
        hosts: () => Promise.resolve({ write: "", read: "" }),
        pods: rawPods,
        leadersPod: leader,
        moveLeadership,
        killLeader: async () => killRawPod((await leader()).metadata.name),
        healthy,
        isWhole: isHealthy,
    };
}

/** Starts the group, as an administrator does once: the first member bootstraps it, and the others join. */
async function startGroup(password: string): Promise<void> {
    for (let index = 0; index < MEMBERS; index++) {
        const pod = `${RAW}-${index}`;
        await eventually(`${pod} to answer`, 300, async () => (await sql(pod, "SELECT 1")) === "1");
        const start = `START GROUP_REPLICATION USER='${USER}', PASSWORD='${password}'`;
        const bootstrap = "SET GLOBAL group_replication_bootstrap_group";
        await sql(pod, index === 0 ? `${bootstrap}=ON; ${start}; ${bootstrap}=OFF` : start);
        await sql(
            pod,
            `SET PERSIST_ONLY group_replication_start_on_boot=ON; CHANGE REPLICATION SOURCE TO ` +
                `SOURCE_USER='${USER}', SOURCE_PASSWORD='${password}' FOR CHANNEL 'group_replication_recovery'`,
        );
    }
}

/**
 * Repairs the group after a fault, as an administrator does: members that are not online join the others. If none is online, the one
 * with all transactions bootstraps the group again.
 */
async function startAgain(password: string): Promise<void> {
    const own =
        "SELECT member_state FROM performance_schema.replication_group_members WHERE member_id=@@server_uuid";
    const pods = (await rawPods()).map(({ metadata }) => metadata.name);
    const states = await Promise.all(pods.map((pod) => sql(pod, own).catch(() => "")));
    const out = pods.filter((_, index) => states[index] !== "ONLINE");
    const first = out.length === pods.length ? [await mostAdvanced(pods)] : [];
    for (const pod of new Set([...first, ...out])) {
        const isAlone = first.includes(pod);
        const begin = (mode: string): string =>
            `SET GLOBAL group_replication_bootstrap_group=${mode}`;
        const start = `START GROUP_REPLICATION USER='${USER}', PASSWORD='${password}'`;
        await sql(
            pod,
            `STOP GROUP_REPLICATION; ${isAlone ? `${begin("ON")}; ${start}; ${begin("OFF")}` : start}`,
        );
    }
}

async function mostAdvanced(pods: readonly string[]): Promise<string> {
    const all = await Promise.all(pods.map((pod) => sql(pod, "SELECT @@gtid_executed")));
    const hasAll = `SELECT GTID_SUBSET('${all.join()}', @@gtid_executed)`;
    for (const pod of pods) if ((await sql(pod, hasAll)) === "1") return pod;
    throw new Error("no member of raw group replication has all transactions");
}

async function createDatabase(password: string, hosts: readonly string[]): Promise<void> {
    const connection = await writable(password, hosts, "mysql");
    await connection.query("CREATE DATABASE IF NOT EXISTS app");
    connection.destroy();
    await routingClient(password, () => hosts).prepare("");
}

/** Runs statements in a pod. `mysql` reads them from standard input, not from its arguments. */
async function sql(pod: string, statements: string): Promise<string> {
    return (await inPod(pod, `${SQL} <<'END'\n${statements};\nEND`)).trim();
}

async function view(pod: string): Promise<{ host: string; role: string; state: string }[]> {
    const rows = await sql(
        pod,
        "SELECT member_host, member_role, member_state FROM performance_schema.replication_group_members",
    );
    return rows.split("\n").map((row) => {
        const [host, role, state] = row.split("\t");
        return { host: host!.split(".")[0]!, role: role!, state: state! };
    });
}

async function leader() {
    const pods = await rawPods();
    const primary = (await view(pods[0]!.metadata.name)).find(({ role }) => role === "PRIMARY")!;
    return pods.find(({ metadata }) => metadata.name === primary.host)!;
}

async function moveLeadership(): Promise<void> {
    const primary = (await leader()).metadata.name;
    const next = await sql(primary, OTHER);
    await sql(primary, `SELECT group_replication_set_as_primary('${next}')`);
}

async function isHealthy(): Promise<boolean> {
    const pods = await rawPods();
    if (pods.length !== MEMBERS || pods.some(({ metadata }) => metadata.deletionTimestamp)) {
        return false;
    }
    for (const { metadata } of pods) {
        const online = (await view(metadata.name)).filter(({ state }) => state === "ONLINE");
        if (online.length !== MEMBERS) {
            return false;
        }
    }
    return true;
}

/** A client that connects to the writable member. A session there is the same as with any other MySQL client. */
function routingClient(password: string, hosts: () => readonly string[]): EngineClient {
    return {
        connect: async () => sessionOf(await writable(password, hosts(), "app")),
        prepare: async () => {
            const connection = await writable(password, hosts(), "mysql");
            const host = connection.config.host!;
            connection.destroy();
            await mysqlClient(password, USER, "app").prepare(host);
        },
    };
}

/** Opens a connection to the writable member. All members are asked at once. */
async function writable(
    password: string,
    hosts: readonly string[],
    database: string,
): Promise<mysql.Connection> {
    const asked = hosts.map(async (host) => {
        const connection = await mysql.createConnection({
            ...{ host, user: USER, password, database },
            connectTimeout: PATIENCE,
            ssl: { rejectUnauthorized: false },
        });
        connection.on("error", () => undefined);
        try {
            const [rows] = await connection.query({
                sql: "SELECT @@global.super_read_only AS readOnly",
                timeout: PATIENCE,
            });
            if ((rows as { readOnly: number }[])[0]!.readOnly === 0) {
                return connection;
            }
        } catch (error) {
            connection.destroy();
            throw error;
        }
        connection.destroy();
        throw new Error(`${host} takes no writes`);
    });
    return Promise.any(asked);
}
