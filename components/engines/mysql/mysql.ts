// MySQL 8.4 and 9.x: one primary and read-only replicas. With replication `group` the members elect their primary. With `async`
// (asynchronous replication with GTIDs) the configuration names the primary.

import * as path from "path";
import type { Problem } from "../../specification/problems";
import { MIB, parseQuantity } from "../../specification/quantity";
import { type CompleteSpec, replicationOf } from "../../specification/spec";
import type { PodFacts } from "../../plan/facts";
import { type Member, SINGLE_ROLE } from "../../plan/topology";
import { databaseNames } from "../../plan/users";
import { PATHS } from "../../pod/paths";
import { KINE_DATABASE, KINE_IDLE_SECONDS, KINE_USER } from "../../pod/plans";
import { hashOf } from "../bundle";
import {
    askingAgent,
    type Engine,
    type JobPart,
    type KinePart,
    type MemberPlan,
    type Port,
} from "../engine";
import { removalAccess } from "../shared";
import { exporter } from "./exporter";
import { differencesQuery } from "./in-force";
import { type MysqlAgentPlan, type MysqlJobPlan, RESERVED_PORT, RUN, SQL_PORT } from "./pod/plans";
import { settingRefusal } from "./settings";
import { trustProblems } from "./trust";
import { PERMANENT, STORED } from "./pod/stored";

const SQL: Port = { name: "mysql", port: SQL_PORT, scope: "client" };
const RESERVED: Port = { name: "mysql-admin", port: RESERVED_PORT, scope: "peer" };

const DISK = "/var/lib/mysql";
/** Directory for temporary files of sorts, index builds and large transactions. The agent empties it before each start of the server. */
const TEMPORARY = `${DISK}/tmp`;

/** The user of the official image, who owns the files on the members' disks. */
const MYSQL_USER = 999;

/**
 * The least memory of a member. With less, a server would reach its limit even with the smallest buffer pool. Measured for a group: 520 MiB
 * of ordinary writes bring each member to 750 MiB, with a pool of 192 MiB.
 */
const LEAST_MEMORY = { group: "1Gi", async: "640Mi" } as const;
/** InnoDB's smallest useful buffer pool, and the unit of the pool's size (innodb_buffer_pool_chunk_size). */
const POOL_UNIT = 64 * MIB;

/**
 * The parts of a server's memory, in bytes. Their sum is at most the limit. Measured on 9.7.4 with three members in a group, each with a
 * limit of 1 GiB: docs/engines/mysql.md has the figures.
 */
export interface MemoryPlan {
    /** An idle server without its buffer pool: 155 MiB, with {@link SMALL_SCHEMA}. */
    readonly idle: number;
    readonly pool: number;
    /** group_replication_message_cache_size: messages kept for members that are away. The manual's minimum is 128 MiB. */
    readonly messages: number;
    /** A group's write sets since the last cleanup, which runs every minute: 76 MiB after inserts of 8000 rows. */
    readonly certification: number;
    /** The largest transaction of a group, and the largest row and packet. The server refuses larger ones. */
    readonly transaction: number;
    /** The peak of one such transaction, with its copies in the session, the message and the applier. */
    readonly transactionPeak: number;
    /** Sessions, sorts, joins, temporary tables, and memory that the allocator does not return: 200 MiB after small writes. */
    readonly sessions: number;
}

const IDLE = 160 * MIB;
const LEAST_MESSAGES = 128 * MIB;
/** Memory for a transaction, as a multiple of its size. A row of 33 MB raised a member's memory by 425 MiB, one of 50 MB by 600 MiB. */
const TRANSACTION_COPIES = 13;
/** The highest size limit of a transaction. Group replication's default is 150,000,000 bytes. */
const MOST_TRANSACTION = 128 * MIB;

/** Divides a memory limit among the parts of a server. */
export function memoryPlan(memoryLimit: string, group: boolean): MemoryPlan {
    const limit = parseQuantity(memoryLimit);
    const share = (part: number, least: number, most: number): number =>
        Math.floor(Math.min(most, Math.max(least, limit * part)) / MIB) * MIB;
    const transaction = share(1 / 80, 8 * MIB, MOST_TRANSACTION);
    const messages = group ? share(1 / 16, LEAST_MESSAGES, 1024 * MIB) : 0;
    const certification = group ? share(1 / 12, 48 * MIB, 512 * MIB) : 0;
    const sessions = share(1 / 3, 160 * MIB, 256 * MIB + limit / 16);
    const transactionPeak = TRANSACTION_COPIES * transaction;
    const beside = IDLE + messages + certification + transactionPeak + sessions;
    const pool = Math.max(1, Math.floor((limit - beside) / POOL_UNIT)) * POOL_UNIT;
    return { idle: IDLE, pool, messages, certification, transaction, transactionPeak, sessions };
}

/**
 * Settings with which performance_schema takes 106 MiB instead of 230 MiB [measured, 9.7.4]. Most of the default is for histories and
 * digests, which Quorum does not read.
 */
const SMALL_SCHEMA = `performance_schema_digests_size = 1000
performance_schema_events_statements_history_long_size = 100
performance_schema_events_transactions_history_long_size = 100
performance_schema_events_stages_history_long_size = 100
performance_schema_events_waits_history_long_size = 100
performance_schema_error_size = 0
`;

/**
 * The grace period of a member's pod. InnoDB flushes its buffer pool on shutdown; operators' defaults range from 60 s to 600 s (Percona). A
 * member may wait for others for 180 of these seconds (pod/agent/turns.ts). Closing a database that is being removed takes 60 or so.
 */
const GRACE_SECONDS = 300;
/**
 * TCP keepalive: the server notices after two minutes that a client's machine is lost. With Linux's default, the client would hold its
 * locks for two hours. MySQL has no setting for that. Kubernetes accepts these from 1.29 on.
 */
const KEEPALIVE = {
    "net.ipv4.tcp_keepalive_time": "60",
    "net.ipv4.tcp_keepalive_intvl": "10",
    "net.ipv4.tcp_keepalive_probes": "6",
};

/** `quorum:settings` as lines of an option file. */
const settingsOf = ({ settings = {} }: PodFacts["spec"]): string =>
    Object.entries(settings)
        .map(([name, value]) => `${name} = "${value}"\n`)
        .join("");

function configuration({ spec }: Pick<PodFacts, "spec">): Record<string, string> {
    const memory = memoryPlan(spec.resources.memory, isGroup(spec));
    // Every server starts as a read-only replica. Only the primary is opened for writes, by its agent or by its group.
    const common = `[mysqld]
datadir = ${DISK}/data
socket = ${RUN}/mysqld.sock
pid_file = ${RUN}/mysqld.pid
tmpdir = ${TEMPORARY}
innodb_tmpdir = ${TEMPORARY}
replica_load_tmpdir = ${TEMPORARY}
bind_address = 0.0.0.0
admin_port = ${RESERVED_PORT}
create_admin_listener_thread = ON
require_secure_transport = ON
mysqlx = OFF
secure_file_priv = NULL
skip_name_resolve = ON
log_error_verbosity = 2

gtid_mode = ON
enforce_gtid_consistency = ON
log_bin = binlog
log_replica_updates = ON
relay_log = relay
binlog_expire_logs_seconds = 604800
sync_binlog = 1
innodb_flush_log_at_trx_commit = 1
plugin_load_add = mysql_clone.so
# Applications create triggers and functions without SUPER. That is safe, because the log has rows and not statements.
log_bin_trust_function_creators = ON

max_allowed_packet = ${memory.transaction}
replica_pending_jobs_size_max = ${memory.transaction}
innodb_log_buffer_size = ${16 * MIB}
innodb_ddl_buffer_size = ${8 * MIB}
temptable_max_ram = ${16 * MIB}
# Each session keeps 1 MiB of that. The rest is in mapped files: when those run out too, a query with WITH fails with error 1146 (MySQL's
# bug 112704). 8.4 needs a switch for them, which 9.7 does not know.
temptable_max_mmap = ${65_536 * MIB}
loose_temptable_use_mmap = ON
tmp_table_size = ${16 * MIB}
key_buffer_size = ${MIB}
table_open_cache = 1000
${SMALL_SCHEMA}# For the progress of ALTER TABLE.
performance_schema_consumer_events_stages_current = ON

innodb_buffer_pool_size = ${memory.pool}
innodb_buffer_pool_chunk_size = ${POOL_UNIT}
innodb_flush_method = O_DIRECT
`;
    const replica = `[mysqld]
super_read_only = ON
# The agent starts replication. A channel that imports data (docs/import.md) has lost its filter in a restart, and must not write to a
# server that is out of its group.
skip_replica_start = ON
replica_net_timeout = 10
`;
    const given = settingsOf(spec);
    const files: Record<string, string> = {
        "primary.cnf": common,
        "replica.cnf": replica,
        ...(isGroup(spec) ? { "group.cnf": groupConfiguration(memory) } : { "async.cnf": ASYNC }),
        // MySQL uses the last value of a setting.
        ...(given !== "" && { "settings.cnf": `[mysqld]\n${given}` }),
    };
    const includes = Object.keys(files).map((name) => `!include ${PATHS.configuration}/${name}\n`);
    return { "my.cnf": includes.join(""), ...files };
}

/**
 * The settings of asynchronous replication. By default a replica silently skips the transactions that have its own `server_id`. A former
 * primary that has lost its data needs them [measured: MySQL 9.7.4]. GTIDs keep it from applying one twice.
 */
const ASYNC = `[mysqld]
replicate_same_server_id = ON
`;

/**
 * The settings of group replication. The agent sets the group's name and seeds, and starts it.
 *
 * `expel_timeout` 0: a member that is silent for 5 s (the period of the failure detector) is expelled at once. If a healthy member is
 * expelled, little is lost: its agent joins it to the group again, and it fetches only what it missed. With a longer timeout, the loss of
 * the primary would block writes for longer.
 *
 * `unreachable_majority_timeout` 20: a member that cannot reach a majority leaves its group after 20 s. Until then it commits nothing, and
 * its clients' writes hang. This is for a member whose agent does not run. Otherwise the agent restarts the server after some seconds.
 */
const groupConfiguration = (memory: MemoryPlan): string => `[mysqld]
plugin_load_add = group_replication.so
disabled_storage_engines = MyISAM,BLACKHOLE,FEDERATED,ARCHIVE,MEMORY
# A group refuses writes to tables without a primary key.
sql_generate_invisible_primary_key = ON
group_replication_start_on_boot = OFF
group_replication_bootstrap_group = OFF
group_replication_single_primary_mode = ON
group_replication_exit_state_action = OFFLINE_MODE
group_replication_member_expel_timeout = 0
group_replication_unreachable_majority_timeout = 20
group_replication_autorejoin_tries = 0
group_replication_ssl_mode = REQUIRED
group_replication_recovery_use_ssl = ON
group_replication_ip_allowlist = 0.0.0.0/0,::/0
group_replication_message_cache_size = ${memory.messages}
group_replication_transaction_size_limit = ${memory.transaction}
`;

/** The names of all settings in the configuration files above. */
const ownSettings = (spec: CompleteSpec): string[] =>
    Object.values(configuration({ spec: { ...spec, settings: undefined } })).flatMap((text) =>
        [...text.matchAll(/^(\w+) = /gm)].map(([, name]) => name!),
    );

/** The most members of a group (https://dev.mysql.com/doc/refman/9.7/en/group-replication-frequently-asked-questions.html). */
const LARGEST_GROUP = 9;

const isGroup = (spec: Pick<CompleteSpec, "replication">): boolean =>
    replicationOf(spec) === "group";

/** A running server is known by the name of its option file. So that name must stay the same for the same settings, in every release. */
function jobPlan({ spec }: PodFacts): MysqlJobPlan {
    const { settings: values = {} } = spec;
    const lines = settingsOf(spec);
    const optionFile = `my-${hashOf(lines || "\n").slice(0, 16)}.cnf`;
    return {
        isGroup: isGroup(spec),
        settings: {
            values,
            optionFile,
            ...(lines !== "" && { differences: differencesQuery(values) }),
        },
    };
}

const TMP = { tmp: "/tmp" };

function member(facts: PodFacts, self: Member): MemberPlan {
    const agent: MysqlAgentPlan = { ...jobPlan(facts), serverId: self.id, run: RUN };
    return {
        agent,
        graceSeconds: GRACE_SECONDS,
        sysctls: KEEPALIVE,
        server: {
            data: DISK,
            ports: [SQL, RESERVED],
            // For the administrator's client.
            credentials: true,
            scratch: { run: RUN, ...TMP },
            // The agent restarts a server that hangs, in place of a liveness probe (pod/agent/watchdog.ts).
            readiness: askingAgent({ periodSeconds: 3, failureThreshold: 2 }),
        },
    };
}

const upgradeCheck = (facts: PodFacts): JobPart => ({
    own: jobPlan(facts),
    // The room is for an empty server and its files (pod/jobs/scratch-server.ts).
    tools: {
        configuration: true,
        scratch: { tmp: { path: "/tmp", size: "192Mi" } },
        resources: { cpu: "50m", memory: "384Mi" },
    },
});

function validate(spec: CompleteSpec): Problem[] {
    const problems: Problem[] = [];
    const { version } = spec;
    if (series(version) === undefined) {
        problems.push({
            path: "version",
            value: version,
            reason: "must be MySQL 8.4 or 9.x, for example 9.7.4",
        });
    }
    const { memory } = spec.resources;
    const least = isGroup(spec) ? LEAST_MEMORY.group : LEAST_MEMORY.async;
    if (parseQuantity(memory) < parseQuantity(least)) {
        problems.push({
            path: "resources.memory",
            value: memory,
            reason: `MySQL needs at least ${least}`,
        });
    }
    // The application's user gets every database whose name begins with its own and an underscore (pod/jobs/application.ts).
    for (const name of Object.keys(spec.databases ?? {})) {
        if (!name.startsWith(`${spec.database}_`)) continue;
        const reason = `begins with ${spec.database}_, so the user ${spec.database} would have all rights in it: choose another name`;
        problems.push({ path: `databases.${name}`, value: name, reason });
    }
    const partialRevokes = spec.settings?.["partial_revokes"] ?? "OFF";
    const escaped = databaseNames(spec).find((name) => name.includes("_"));
    if (escaped !== undefined && !/^(off|false|0)$/i.test(partialRevokes)) {
        const reason = `would take all rights in the database ${escaped} from its users, because its name has an underscore: remove the setting`;
        problems.push({ path: "settings.partial_revokes", value: partialRevokes, reason });
    }
    return [...problems, ...trustProblems(spec)];
}

const DEFAULT_VERSION = "9.7.4"; // renovate: mysql

/** The release series as a number, in upgrade order. 8.4 and 9.7 have long-term support; the 9.x between them are innovation releases. */
function series(version: string): number | undefined {
    const [major, minor] = version.split(".").map(Number);
    return (major === 8 && minor === 4) || (major === 9 && minor !== undefined)
        ? major * 100 + minor
        : undefined;
}

function upgradeRefusal(from: string, to: string): string | undefined {
    const [old, wanted] = [series(from), series(to)];
    if (old === undefined || wanted === undefined) {
        return undefined;
    }
    // https://dev.mysql.com/doc/refman/9.7/en/upgrade-paths.html and the downgrade notes: the first start of a newer server upgrades the
    // data dictionary, and an older series cannot read it afterwards.
    return wanted < old
        ? `MySQL cannot go back from ${from} to ${to}: the data dictionary was upgraded`
        : undefined;
}

const KINE_READ_SECONDS = 30;

/**
 * Parameters of Kine's connections (github.com/go-sql-driver/mysql).
 * - No `tls`: with that parameter Kine would ignore the CA that it is given.
 * - `rejectReadOnly`: when a member that no longer leads refuses a write, the connection is closed, and the next one goes to the primary.
 * - `interpolateParams`: otherwise the server prepares each statement, and runs it only once.
 * - `readTimeout`: the longest wait for an answer of a lost machine. Kine's watch has no limit of its own.
 * - `innodb_lock_wait_timeout`: each write waits by a lock for the previous one.
 * - `wait_timeout`: MySQL has no limit that applies only inside a transaction.
 * - `max_execution_time`, `sql_select_limit`: Kine returns a list that the server has cut off as if it were whole.
 * - `autocommit`, `completion_type`: Kine acknowledges an insert without a commit. `quorum:settings.init_connect` may change both.
 * - `sql_big_selects`, `sql_safe_updates`: limits for people must not refuse Kine's lists and compactions.
 * - `transaction_isolation`: with MySQL's default, an insert locks the rows that it reads.
 */
const KINE_PARAMETERS = [
    "rejectReadOnly=true",
    "interpolateParams=true",
    "timeout=5s",
    `readTimeout=${KINE_READ_SECONDS}s`,
    "writeTimeout=30s",
    `innodb_lock_wait_timeout=${KINE_READ_SECONDS}`,
    `wait_timeout=${KINE_IDLE_SECONDS}`,
    "max_execution_time=0",
    "sql_select_limit=18446744073709551615",
    "autocommit=1",
    "completion_type=0",
    "sql_big_selects=1",
    "sql_safe_updates=0",
    "transaction_isolation=%27READ-COMMITTED%27",
].join("&");

const kine: KinePart = {
    validate: () => [],
    endpoint: ({ service }, password) =>
        `mysql://${KINE_USER}:${password}@tcp(${service("")}:${SQL.port})/${KINE_DATABASE}?${KINE_PARAMETERS}`,

    // validate_password with policy MEDIUM requires these characters. The passwords of the other accounts also have them
    // (pod/jobs/passwords.ts).
    passwordEnd: "-Aa1",
    // Otherwise a compaction logs every object that it deletes. A group refuses so large a transaction (memoryPlan), and Kine exits.
    settings: (spec) => (isGroup(spec) ? { binlog_row_image: "NOBLOB" } : undefined),
    options: {
        // Writes wait during each step of a compaction. 100 revisions are Kine's minimum, and 1000 its default.
        KINE_COMPACT_BATCH_SIZE: "100",
        // Kine closes an idle connection before `wait_timeout` does.
        KINE_DATASTORE_CONNECTION_MAX_IDLE_TIME: `${KINE_IDLE_SECONDS / 2}s`,
        // Kine exits if `readTimeout` ends a step.
        KINE_COMPACT_TIMEOUT: `${KINE_READ_SECONDS - 5}s`,
    },

    database: () => ({ own: {} }),
};

/** MySQL. */
export const mysql: Engine = {
    name: "mysql",
    title: "MySQL",
    defaultVersion: DEFAULT_VERSION,
    image: (version) => `mysql:${version}`,
    container: "mysql",
    user: MYSQL_USER,
    roles: SINGLE_ROLE,
    ports: () => [SQL, RESERVED],
    choices: {
        replication: ["group", "async"],
        settings: {
            refusal: (spec, name, value) =>
                settingRefusal(name, value, {
                    own: ownSettings(spec),
                    allowChanges: spec.allowChanges,
                }),
            taken: "by a restart",
            permanent: PERMANENT,
            stored: STORED,
        },
        users: { rights: ["monitor", "replication"], emptyDatabase: "", job: () => ({ own: {} }) },
        databases: { hasExtensions: false },
        credentials: {
            job: () => ({ own: {} }),
            effect: "the current passwords stay valid until the next rotation, and the previous ones end now",
        },
    },
    services: [
        { suffix: "", ports: [SQL], target: { kind: "leader" } },
        { suffix: "-read", ports: [SQL], target: { kind: "ready" } },
    ],
    credentials: [
        // root@localhost and quorum_admin@% on every member
        { key: "root-password", length: 32 },
        // quorum@%: the membership job
        { key: "admin-password", length: 32 },
        // replication@%: the replicas' channel
        { key: "replication-password", length: 32 },
        // clone@%: seeding new members
        { key: "clone-password", length: 32 },
        // The application's user.
        { key: "app-password", length: 32 },
    ],
    reservedNames: [
        {
            // https://dev.mysql.com/doc/refman/9.7/en/system-schema.html; ndbinfo: MySQL Cluster.
            names: ["mysql", "sys", "information_schema", "performance_schema", "ndbinfo"],
            reason: "is a schema of MySQL itself: an account that may write there is an administrator",
        },
        {
            // The application's user gets every database whose name begins with its own and an underscore (pod/jobs/application.ts).
            names: ["performance"],
            reason: "is the beginning of performance_schema, on which the application would get all rights",
        },
        {
            names: ["root", "quorum", "replication", "clone"],
            reason: "is an account of Quorum, which has another password",
        },
    ],
    // A hotfix has a fourth number, as in 9.7.4.1 (docker-library/official-images, library/mysql).
    versionForm: /^\d+(\.\d+){1,3}$/,
    minimumReplicas: 1,
    forcesFailover: true,
    maximumReplicas: (spec) => (isGroup(spec) ? LARGEST_GROUP : undefined),
    votes: isGroup,
    validate,
    // Members of a group recognise one another by the address of a connection. In layout cluster-per-zone that is a node's address.
    clusterPerZoneRefusal: (spec) =>
        isGroup(spec)
            ? "a replication group needs one network in which members see one another's own addresses: " +
              "use quorum:replication async, or layout multi-zone"
            : undefined,
    upgradeRefusal,
    upgradeCheck,
    configuration,
    folder: path.join(__dirname, "pod"),
    driver: "mysql2",
    member,
    homeAccess: (facts) => [removalAccess(facts)],
    client: () => ({ credentials: true, certificates: true, scratch: TMP }),
    membership: (facts) => ({ own: jobPlan(facts) }),
    certificates: { keys: "EC", reloaded: true },
    exporter,
    protocol: {
        name: "mysql",
        // https://dev.mysql.com/doc/refman/9.7/en/connecting-using-uri-or-key-value-pairs.html
        verifying: (authority) => ({ "ssl-mode": "VERIFY_IDENTITY", "ssl-ca": authority }),
    },
    backup: {
        followsServers: true,
        tools: () => ({}),
        // The receiver's empty server.
        requests: { cpu: "10m", memory: "192Mi" },
    },
    rehearsal: {
        closed: (settings) => ({ ...settings, event_scheduler: "OFF" }),
        loggedError: /\[ERROR\].*/,
        handsBack: true,
    },
    kine,
};
