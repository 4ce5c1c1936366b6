// PostgreSQL 17 and 18 with Patroni: one primary, streaming replicas, and automatic failover by a lock in Kubernetes.

import * as path from "path";
import { allowedBy } from "../../specification/allowances";
import type { Problem } from "../../specification/problems";
import { GIB, MIB, parseQuantity } from "../../specification/quantity";
import { majorOf } from "../../specification/series";
import {
    type ClusterSpec,
    type CompleteSpec,
    durabilityOf,
    type PodSpec,
} from "../../specification/spec";
import type { JobFacts, PodFacts } from "../../plan/facts";
import { clusterLabels, podOf } from "../../plan/names";
import { type Member, SINGLE_ROLE } from "../../plan/topology";
import { PATHS } from "../../pod/paths";
import {
    type AccessRule,
    type Condition,
    type Engine,
    type JobPart,
    KINE_DATABASE,
    KINE_IDLE_SECONDS,
    KINE_USER,
    type KinePart,
    type MemberPlan,
    type Needs,
    type Port,
    type Probe,
    script,
} from "../engine";
import { removalAccess, SAME_OWNERS, sameBut } from "../shared";
import { sqlKeywords } from "../sql-keywords";
import { exporter } from "./exporter";
import { ARCHIVE_SLOT } from "./pod/backup/slot";
import {
    type AgentPart,
    dataDirectoryOn,
    DISK,
    MAX_LAG_MB,
    type MembershipPart,
    type PatroniSettings,
    programsOf,
    REST_PORT,
    SQL_PORT,
    type UpgradeCheckPart,
    type UsersPart,
} from "./pod/plans";
import { rehearsal } from "./rehearsal";

const SQL: Port = { name: "postgresql", port: SQL_PORT, scope: "client" };
/** Patroni's REST API: for probes, members, the membership job and metrics. */
const REST: Port = { name: "patroni", port: REST_PORT, scope: "peer" };

/**
 * The user id in Spilo's image. PostgreSQL accepts any user but root, and needs a name for it. pod/scripts/passwd has that name, so members
 * also run in an image where `postgres` has another id or does not exist.
 */
const POSTGRES_USER = 101;

const PGDATA = dataDirectoryOn(DISK);
/** The directory of Patroni's configuration and password files. It is in memory. */
const PRIVATE = "/run/quorum";
const SOCKETS = "/run/postgresql";
/** The members' certificate. Patroni and PostgreSQL read it again at each reload. */
const CERTIFICATE = {
    certfile: `${PATHS.certificates}/node.crt`,
    keyfile: `${PATHS.certificates}/node.key`,
};
/** The certificate of the CA that signs the members' certificate. */
const AUTHORITY = `${PATHS.certificates}/ca.crt`;
/**
 * Connection parameters by which a member verifies another one. Members connect to IP addresses, which no certificate contains. So the
 * CA is checked, and the name is not. All members have the same certificate.
 */
const VERIFIED = {
    sslmode: "verify-ca",
    sslrootcert: AUTHORITY,
    channel_binding: "require",
};

// Patroni requires loop_wait + 2 * retry_timeout <= ttl (docs/dynamic_configuration.rst).
/** How long the primary's lock lasts without renewal: Patroni's minimum (patroni/validator.py). Then a replica takes over. */
const TTL_SECONDS = 20;
/** The time between two iterations of Patroni's loop. In each of them, Patroni also checks whether its server has crashed. */
const LOOP_WAIT_SECONDS = 3;
/** How long Patroni retries while the API server does not answer: the maximum under the rule above. */
const RETRY_TIMEOUT_SECONDS = 8;

/** How long a crashed primary may take to restart before a replica takes over. Patroni's default is 300 s. */
const PRIMARY_START_SECONDS = 30;
/**
 * How long the server of a primary that hands over may take to stop. Then Patroni kills it: until it ends, no member accepts writes.
 * [Seen: PostgreSQL 18.6 never ends when it is stopped while it recovers on a full disk.] Patroni does that only with `durability: quorum`,
 * where a replica has every acknowledged write. A checkpoint before the stop leaves little to write.
 */
const PRIMARY_STOP_SECONDS = 30;
/** The most bytes that a replica may lag and still become primary, with `durability: async`. Patroni's default. */
const MAX_LAG_ON_FAILOVER = MIB;
/** How long the primary keeps WAL for a member that is away. After that the member must copy all data. Patroni's default. */
const MEMBER_SLOTS_TTL = "30min";
/** Share of the disk for that WAL: a member that is away must not fill the disks of the others. */
const SLOT_WAL_SHARE = 0.25;
/** Share of the disk for WAL between checkpoints. The maximum is PostgreSQL's default. */
const WAL_SHARE = 0.1;
const WAL_DEFAULT = GIB;
/** How long a replication connection may be silent before it is closed: as long as the lock lasts. PostgreSQL's default is 60 s. */
const PEER_TIMEOUT = `${TTL_SECONDS}s`;

/** Share of the memory for shared_buffers: "a reasonable starting value" (postgresql.org/docs/18/runtime-config-resource.html). */
const SHARED_BUFFERS_SHARE = 0.25;
/** Share of the memory for effective_cache_size. The page cache counts towards the limit, and PostgreSQL's wiki estimates half. */
const CACHE_SHARE = 0.5;
/** Share of the memory for one VACUUM or CREATE INDEX, and its maximum. Both are pgtune's. */
const MAINTENANCE_SHARE = 1 / 16;
const MAINTENANCE_MAX = 2 * GIB;
/** Share of the memory for /dev/shm, which parallel queries use. Container runtimes give it 64 MiB, whatever the memory limit is. */
const SHM_SHARE = 0.25;
/** Connections to one server: PostgreSQL's default. Idle ones cost memory, too, so a pooler is the better way to serve more clients. */
const MAX_CONNECTIONS = 100;
/**
 * Connections reserved for Quorum's accounts, beside the superuser's three. Patroni, the agent and the exporter keep four, which count here
 * if applications were faster. The others are for the archive, jobs and other members.
 */
export const RESERVED_CONNECTIONS = 7;
/** Replication connections to one server: enough for 50 members (spec.ts) and their base backups. Each costs a few kilobytes. */
const MAX_WAL_SENDERS = 64;

/**
 * Time for a member to stop: for the wait until no other member is stopping, a last checkpoint and the handover. Zalando's
 * operator has the same (pod_terminate_grace_period: 5m).
 */
const GRACE_SECONDS = 300;
/** Time for a member to start. It may have to wait until the database cluster is formed, or for pg_upgrade with a million objects. */
const STARTUP_SECONDS = 6 * 3600;
/** How long the readiness probe may fail: longer than a failover takes, so that replicas stay in the read Service meanwhile. */
const READINESS_SECONDS = TTL_SECONDS + 10;

const DEFAULT_VERSION = "18";

/** It has PostgreSQL 14 to 18. The tag is Spilo's own release number, which begins with Patroni's series. */
const IMAGE = "ghcr.io/zalando/spilo-18:4.1-p2";
/** The supported major versions. 17 is the first with a collation that does not depend on the image (initdb --locale-provider). */
const MAJORS = [17, 18];

const inMegabytes = (bytes: number): string => `${Math.floor(bytes / MIB)}MB`;

/** PostgreSQL's memory settings for a memory limit. */
export function memorySettings(memoryLimit: string): Record<string, string> {
    const limit = parseQuantity(memoryLimit);
    return {
        shared_buffers: inMegabytes(limit * SHARED_BUFFERS_SHARE),
        effective_cache_size: inMegabytes(limit * CACHE_SHARE),
        maintenance_work_mem: inMegabytes(Math.min(limit * MAINTENANCE_SHARE, MAINTENANCE_MAX)),
    };
}

/** PostgreSQL's limits on WAL, for a disk of this size. A reload applies them, so a larger disk needs no restart. */
export function walSettings(diskSize: string): Record<string, string> {
    const disk = parseQuantity(diskSize);
    return {
        max_wal_size: inMegabytes(Math.min(disk * WAL_SHARE, WAL_DEFAULT)),
        max_slot_wal_keep_size: inMegabytes(disk * SLOT_WAL_SHARE),
    };
}

/** Patroni's settings that do not depend on the specification. */
const FIXED_SETTINGS = {
    ttl: TTL_SECONDS,
    loop_wait: LOOP_WAIT_SECONDS,
    retry_timeout: RETRY_TIMEOUT_SECONDS,
    primary_start_timeout: PRIMARY_START_SECONDS,
    primary_stop_timeout: PRIMARY_STOP_SECONDS,
    member_slots_ttl: MEMBER_SLOTS_TTL,
    // Without it the primary demotes itself whenever the API server does not answer, for example while Kubernetes is upgraded.
    failsafe_mode: true,
};

/**
 * Patroni's settings for the whole cluster. The membership job applies them to the running cluster. They are in no pod template and no
 * configuration file, so scaling restarts no member. `diskSize` is that of the smallest disk.
 */
export function clusterSettings(spec: ClusterSpec, diskSize = spec.storage.size): PatroniSettings {
    const quorum = durabilityOf(spec) === "quorum";
    const durability = {
        synchronous_mode: quorum ? "quorum" : "off",
        // A primary without replicas acknowledges no write. So the loss of one machine loses no acknowledged write.
        synchronous_mode_strict: quorum,
        // Patroni counts WAL that was never acknowledged as lag, and then promotes nobody. With quorum the vote protects the writes.
        maximum_lag_on_failover: quorum ? Number.MAX_SAFE_INTEGER : MAX_LAG_ON_FAILOVER,
        // The replicas that must have a write: together with the primary, a majority.
        synchronous_node_count: Math.max(1, Math.floor(spec.replicas / 2)),
    };
    return {
        ...FIXED_SETTINGS,
        ...durability,
        quorum_durability: durability,
        // The job for users and databases adds the logical slots.
        slots: { [ARCHIVE_SLOT]: spec.backup ? { type: "physical" } : null },
        postgresql: { parameters: { ...spec.settings, ...walSettings(diskSize) } },
    };
}

/**
 * Settings that `quorum:settings` cannot have. Patroni sets or ignores most of them (patroni/postgresql/config.py, `CMDLINE_OPTIONS` and
 * `_RECOVERY_PARAMETERS`). The others say where files are, or encryption and durability depend on them.
 */
const PATRONI_SETTINGS = new RegExp(
    `^(${[
        "listen_addresses|port|cluster_name|hot_standby|wal_level|wal_log_hints|max_wal_senders|max_replication_slots",
        ".*_file|data_directory|external_pid_file|unix_socket_.*|ssl.*|config_file",
        "primary_.*|recovery_.*|restore_command|archive_cleanup_command|promote_trigger_file",
        "synchronous_standby_names|synchronous_commit|fsync|full_page_writes",
    ].join("|")})$`,
);

/** A size as Kubernetes, MySQL or PostgreSQL writes it, in any case. */
const FOREIGN_SIZE = /^[\d.]+ *[kmgt]i?b?$/i;

/** Why `quorum:settings` cannot have a setting. Those in a member's own configuration would take precedence, so they are refused. */
function settingRefusal(spec: CompleteSpec, name: string, value: string): string | undefined {
    const own = { ...memberParameters(spec), ...walSettings(spec.storage.size) };
    if (name === "wal_level") return "is Quorum's to set: quorum:logicalDecoding makes it logical";
    // An extension may read its values in its own way.
    if (!name.includes(".") && FOREIGN_SIZE.test(value) && !/(kB|[MGT]B)$/.test(value))
        return "has a unit that PostgreSQL lacks: write kB, MB, GB or TB, and min for minutes";
    return PATRONI_SETTINGS.test(name) || Object.hasOwn(own, name)
        ? "is Quorum's to set: durability, encryption or the start of a member depends on it. Remove it"
        : undefined;
}

/** Patroni's settings for a new database cluster. Later updates do not set these parameters, so an operator may change them. */
const FIRST_SETTINGS = {
    ...FIXED_SETTINGS,
    postgresql: {
        use_slots: true,
        use_pg_rewind: true,
        parameters: {
            max_connections: MAX_CONNECTIONS,
            max_wal_senders: MAX_WAL_SENDERS,
            max_replication_slots: MAX_WAL_SENDERS,
        },
    },
};

/** PostgreSQL's settings in each member's own configuration. */
const memberParameters = (spec: Pick<PodSpec, "resources">) => ({
    ...memorySettings(spec.resources.memory),
    unix_socket_directories: SOCKETS,
    ssl: "on",
    ssl_cert_file: CERTIFICATE.certfile,
    ssl_key_file: CERTIFICATE.keyfile,
    ssl_ca_file: AUTHORITY,
    // A pod may not use huge pages that it has not requested. With the default, `try`, the server ends with a bus error on a node that
    // has some.
    huge_pages: "off",
    password_encryption: "scram-sha-256",
    // Quorum's accounts (pod/accounts.ts) must get an answer when all other connections are in use.
    reserved_connections: `${RESERVED_CONNECTIONS}`,
    wal_sender_timeout: PEER_TIMEOUT,
    wal_receiver_timeout: PEER_TIMEOUT,
    // With quorum commit a primary that has just started waits for its replicas, and these retry only every 5 s by default.
    wal_retrieve_retry_interval: "500ms",
    // Linux notices after two hours by default that a client's machine is gone. Until then the client's session holds its locks.
    tcp_keepalives_idle: "60",
    tcp_keepalives_interval: "10",
    tcp_keepalives_count: "6",
    log_line_prefix: "%m [%p] %q%u@%d ",
    log_checkpoints: "off",
});

/** A command of Patroni that asks the agent (pod/agent/verbs.ts). It fails without an answer. */
const hook = (name: string): string => script("ask.sh", name).join(" ");

/** Patroni's configuration. The agent adds the passwords and what differs between members. */
function configuration({ spec }: PodFacts): Record<string, string> {
    // Patroni finds members and its own objects by these labels, and sets them on the objects that it creates.
    const labels = Object.fromEntries(
        Object.entries(clusterLabels(spec)).filter(([name]) => !name.endsWith("/managed-by")),
    );
    const patroni = {
        scope: spec.name,
        kubernetes: { namespace: spec.namespace, labels, use_endpoints: false },
        restapi: {
            listen: `0.0.0.0:${REST.port}`,
            ...CERTIFICATE,
            // Probes have no certificate. Patroni requires one for requests that change something.
            cafile: AUTHORITY,
            verify_client: "optional",
        },
        // With a client certificate, `insecure` skips only the check of the name (patroni/request.py, reload_config).
        ctl: { insecure: true, ...CERTIFICATE, cacert: AUTHORITY },
        watchdog: { mode: "off" },
        postgresql: {
            listen: `0.0.0.0:${SQL.port}`,
            data_dir: PGDATA,
            pgpass: `${PRIVATE}/pgpass`,
            // Patroni connects as the superuser by the socket only, where there is no peer to verify.
            authentication: { replication: VERIFIED, rewind: VERIFIED },
            // `use_unix_socket_repl` stays off. Patroni asks its own server for the timeline as the user `replication`, for which
            // VERIFIED requires channel binding, and a socket has none.
            use_unix_socket: true,
            pg_hba: [
                // The superuser needs no password here. Every process in the container could read it, and a member that starts
                // during a rotation of the passwords would have the wrong one.
                "local all postgres peer",
                "local all all scram-sha-256",
                "hostssl replication replication all scram-sha-256",
                // For the job that creates users and extensions. With the members' certificate and a password, a job can also change
                // Patroni's settings, and so run any command on a member.
                "hostssl all postgres all scram-sha-256 clientcert=verify-ca",
                "hostssl all all all scram-sha-256",
            ],
            // This command stops the server before Patroni does, also for a switchover. It saves up to two seconds: Patroni checks only
            // once a second whether its server has stopped, and keeps its lock for another second (patroni/postgresql/__init__.py,
            // STOP_POLLING_INTERVAL; ha.py, on_shutdown). If a checkpoint or a silent replica takes longer, Patroni completes the stop.
            before_stop: `pg_ctl stop --pgdata=${PGDATA} --mode=fast --timeout=2`,
            pre_promote: hook("promote"),
            callbacks: { on_start: hook("role"), on_role_change: hook("role") },
            basebackup: { checkpoint: "fast" },
            // If a member's data has diverged from the primary's and pg_rewind cannot repair it, the member removes its data and copies
            // the primary's. With `durability: quorum` the primary has every acknowledged write.
            remove_data_directory_on_rewind_failure: true,
            remove_data_directory_on_diverged_timelines: true,
            parameters: memberParameters(spec),
        },
    };
    // Only the member that forms the cluster gets this part. Without it Patroni never runs initdb.
    const form = {
        bootstrap: {
            dcs: FIRST_SETTINGS,
            // PostgreSQL's own collation. With the C library's, an image with another C library would silently corrupt every index
            // on text.
            initdb: [
                "data-checksums",
                { encoding: "UTF8" },
                { "locale-provider": "builtin" },
                { locale: "C.UTF-8" },
                // The same as in memberParameters, which the server gets only after initdb.
                { set: "huge_pages=off" },
            ],
            post_bootstrap: hook("bootstrap"),
        },
    };
    const file = (content: object) => `${JSON.stringify(content, undefined, 2)}\n`;
    return { "patroni.yml": file(patroni), "form.yml": file(form) };
}

/** What PostgreSQL's programs need in every container. */
const NEEDS = {
    files: { "/etc/passwd": "passwd" },
    // Independent of the image's locales: C.UTF-8 is part of the C library of all these images.
    env: { LC_ALL: "C.UTF-8", HOME: "/tmp" },
    scratch: { tmp: "/tmp" },
} satisfies Needs;

/** The same with the programs of the planned version. A member takes those of its data, so a major upgrade does not change its pod. */
const programs = ({ spec }: PodFacts) =>
    ({
        ...NEEDS,
        env: { QUORUM_PROGRAMS: programsOf(majorOf(spec.version)), ...NEEDS.env },
    }) satisfies Needs;

const https = (request: string): Probe["http"] => ({
    path: request,
    port: REST.port,
    scheme: "HTTPS",
});

function member({ spec }: PodFacts): MemberPlan {
    const limit = parseQuantity(spec.resources.memory);
    const needs = { ...NEEDS, env: { ...NEEDS.env, HOME: PRIVATE } };
    const agent: AgentPart = { home: PRIVATE, sockets: SOCKETS };
    return {
        graceSeconds: GRACE_SECONDS,
        labels: { "cluster-name": spec.name },
        agent,
        server: {
            ...needs,
            ports: [SQL, REST],
            // Patroni keeps its lock and its notes in Kubernetes.
            api: true,
            data: DISK,
            scratch: {
                ...needs.scratch,
                private: PRIVATE,
                sockets: SOCKETS,
                shm: { path: "/dev/shm", size: `${Math.floor((limit * SHM_SHARE) / MIB)}Mi` },
            },
            startup: {
                http: https("/liveness"),
                periodSeconds: 2,
                timeoutSeconds: 5,
                failureThreshold: STARTUP_SECONDS / 2,
            },
            readiness: {
                http: https(`/readiness?lag=${MAX_LAG_MB}MB`),
                periodSeconds: 2,
                timeoutSeconds: 5,
                failureThreshold: READINESS_SECONDS / 2,
            },
            // Succeeds while Patroni's loop runs, whatever the member's role and the state of the API server are.
            liveness: {
                http: https("/liveness"),
                periodSeconds: 10,
                timeoutSeconds: 5,
                failureThreshold: 3,
            },
        },
    };
}

/** The change that Patroni makes to its member's pod (patroni/dcs/kubernetes.py, touch_member). */
const STATE_ONLY: Condition = {
    expression: `object.spec == oldObject.spec && ${sameBut("labels", "role")} && ${sameBut("annotations", "status")} && ${SAME_OWNERS}`,
    message: "a member may change only the label role and the annotation status of its pod",
};

/** A member's rights. RBAC cannot restrict create, list and watch to names. All other verbs are restricted to names. */
function memberAccess(facts: PodFacts, self: Member): AccessRule[] {
    // Patroni names its objects after the scope. It watches all of them, and reads the leader's again after a conflict.
    const object = (name: string): string => `${facts.spec.name}-${name}`;
    const configMaps = { apiGroup: "", resource: "configmaps" };
    const onlyPatroniObjects = {
        expression: `object.metadata.name in ${JSON.stringify(["config", "failover", "leader", "sync"].map(object))}`,
        message: "a member may create only Patroni's ConfigMaps",
    };
    return [
        {
            ...configMaps,
            names: ["config", "leader", "sync"].map(object),
            verbs: ["get", "patch"],
        },
        { ...configMaps, names: [object("failover")], verbs: ["patch"] },
        { ...configMaps, verbs: ["create", "list", "watch"], only: [onlyPatroniObjects] },
        { apiGroup: "", resource: "pods", verbs: ["list", "watch"] },
        {
            apiGroup: "",
            resource: "pods",
            names: [podOf(self.name)],
            verbs: ["patch"],
            only: [STATE_ONLY],
        },
    ];
}

/** A job's access to Patroni's ConfigMaps. */
const patroniAccess = ({ spec }: PodFacts, ...keys: readonly string[]): AccessRule => ({
    apiGroup: "",
    resource: "configmaps",
    names: keys.map((key) => `${spec.name}-${key}`),
    verbs: ["get", "patch"],
});

function membership(facts: JobFacts): JobPart {
    const { spec } = facts;
    const patroni = clusterSettings(spec, facts.diskSizes.smallest);
    const own: MembershipPart = { patroni, hasOrigin: Boolean(spec.origin) };
    const values = spec.logicalDecoding
        ? { ...spec.settings, wal_level: "logical" }
        : spec.settings;
    if (!values) return { own };
    const memory = Math.floor(parseQuantity(spec.resources.memory) / MIB);
    const settings = { values, ofMembers: memberParameters(spec), memory };
    const needs = programs(facts);
    return {
        own: { ...own, settings } satisfies MembershipPart,
        // The job starts a server to try the settings. The files of a new server take 40 MB [measured].
        tools: {
            ...needs,
            scratch: { ...needs.scratch, data: { path: DISK, size: "128Mi" } },
            resources: { cpu: "50m", memory: "256Mi" },
        },
        followsImage: true,
    };
}

function upgradeCheck(facts: JobFacts): JobPart {
    const { version, allowChanges } = facts.spec;
    const own: UpgradeCheckPart = {
        major: majorOf(version),
        mayLack: allowedBy("image", allowChanges),
    };
    return { own, tools: { ...programs(facts), resources: { cpu: "50m", memory: "128Mi" } } };
}

/** Docker's official image, which has no Patroni (https://github.com/docker-library/postgres). */
const WITHOUT_PATRONI = /^(docker\.io\/)?(library\/)?postgres(?=[:@]|$)/;
/** Before 4.1, Patroni ignores the lag in a readiness probe (patroni/api.py). */
const WITH_OLD_PATRONI = /\bspilo-\d+:([1-3]\.|4\.0\b)/;

/** Extensions of PostgreSQL's own that can be created without their library, and then fail at every use. */
const PRELOADED = ["pg_stat_statements"];

function unloadedExtensions({ databases = {}, settings }: CompleteSpec): Problem[] {
    const loaded = settings?.["shared_preload_libraries"]?.split(/[\s,"']+/).filter(Boolean) ?? [];
    return Object.entries(databases).flatMap(([name, { extensions }]) =>
        extensions
            .filter((each) => PRELOADED.includes(each) && !loaded.includes(each))
            .map((each) => ({
                path: `databases.${name}.extensions`,
                value: extensions,
                reason: `${each} works only if the servers load it at their start: pulumi config set --path quorum:settings.shared_preload_libraries ${[...loaded, each].join(",")}`,
            })),
    );
}

function validate(spec: CompleteSpec): Problem[] {
    const { image, version } = spec;
    const problems = unloadedExtensions(spec);
    if (!MAJORS.includes(majorOf(version))) {
        const reason = `must be PostgreSQL ${MAJORS.join(" or ")}, for example ${DEFAULT_VERSION}`;
        problems.push({ path: "version", value: version, reason });
    }
    if (WITH_OLD_PATRONI.test(image)) {
        const reason = `has a Patroni before 4.1, which reports a lagging replica as ready: name ${IMAGE} with quorum:version ${version}`;
        problems.push({ path: "image", value: image, reason });
    }
    if (WITHOUT_PATRONI.test(image)) {
        const reason =
            "has no Patroni, by which the members elect the primary: leave quorum:image out, or name an image with PostgreSQL and Patroni";
        problems.push({ path: "image", value: image, reason });
    }
    return problems;
}

/** https://www.postgresql.org/docs/18/upgrading.html: a major version cannot read the data directory of another one. */
function upgradeRefusal(from: string, to: string): string | undefined {
    const [old, wanted] = [majorOf(from), majorOf(to)];
    if (wanted < old) {
        return `PostgreSQL cannot go back from ${from} to ${to}: an older major version cannot read a newer data directory`;
    }
    if (wanted > old) return undefined;
    const [minor, wantedMinor] = [from, to].map((version) => Number(version.split(".")[1]));
    return wantedMinor !== undefined && minor !== undefined && wantedMinor < minor
        ? `PostgreSQL goes back from ${from} to ${to}, and faults that ${from} has fixed come back: read the release notes of both first`
        : undefined;
}

/**
 * Connection parameters for clients that cannot verify a CA. Channel binding protects them, too: a client authenticates only to a server
 * that knows the password and is the other end of the same TLS connection. Kine's driver supports it from 0.16.3 on (pgx 5.9).
 */
const ENCRYPTED = { sslmode: "require", channel_binding: "require" };

const kine: KinePart = {
    validate: (spec) =>
        durabilityOf(spec) === "async" && spec.replicas > 1
            ? [
                  {
                      path: "durability",
                      value: durabilityOf(spec),
                      reason:
                          "Kine needs quorum: with async a failover may lose writes, and a control plane fails when revisions " +
                          "that it has acted on are lost and their numbers are used again",
                  },
              ]
            : [],
    // Without `sslmode` Kine verifies the server by its CA file (pkg/drivers/pgsql, prepareConfig).
    // After a failover the write Service may lead to the old primary for a moment. With `read-write` Kine refuses a session there.
    // Kine returns a list that the server has cut off as if it were whole. So the server's time limits must not apply.
    // Kine waits by a lock for a write that commits late. If that wait fails, its watches never get that write.
    // A default of a role or a database may turn `synchronous_commit` off, and a failover would then lose revisions.
    endpoint: ({ service }, password) =>
        `postgres://${KINE_USER}:${password}@${service("")}:${SQL.port}/${KINE_DATABASE}?` +
        "channel_binding=require&target_session_attrs=read-write&connect_timeout=5&statement_timeout=0&transaction_timeout=0&lock_timeout=0&synchronous_commit=on" +
        `&idle_in_transaction_session_timeout=${KINE_IDLE_SECONDS}s`,
    schema: path.join(__dirname, "kine/schema.sql"),
    database: () => ({ own: {} }),
};

/** PostgreSQL with Patroni. */
export const postgresql: Engine = {
    name: "postgresql",
    title: "PostgreSQL",
    defaultVersion: DEFAULT_VERSION,
    image: () => IMAGE,
    versionOfRepository: (repository) => /^spilo-(\d+)$/.exec(repository)?.[1],
    container: "postgresql",
    user: POSTGRES_USER,
    roles: SINGLE_ROLE,
    ports: () => [SQL, REST],
    services: [
        { suffix: "", ports: [SQL], target: { kind: "leader" } },
        { suffix: "-read", ports: [SQL], target: { kind: "ready" } },
    ],
    credentials: [
        // postgres: Patroni, and the job for users and databases
        { key: "superuser-password", length: 32 },
        // replication: the replicas' streams
        { key: "replication-password", length: 32 },
        // rewind: pg_rewind of a former primary
        { key: "rewind-password", length: 32 },
        // quorum: the membership job, no superuser
        { key: "admin-password", length: 32 },
        // quorum: changes by Patroni's REST API
        { key: "patroni-password", length: 32 },
        // The application's user.
        { key: "app-password", length: 32 },
    ],
    reservedNames: [
        {
            names: ["postgres", "template0", "template1"],
            reason: "is a database or an account of PostgreSQL's own",
        },
        {
            names: ["quorum", "replication", "rewind"],
            reason: "is an account that Quorum uses, with a password of its own",
        },
        {
            // https://www.postgresql.org/docs/18/sql-createrole.html, and check_rolespec_name in its source.
            names: /^(pg_.*|public|none)$/,
            reason: "is a name that PostgreSQL allows for no role",
        },
        sqlKeywords(),
    ],
    // A version is a major version, because the image decides the minor one.
    versionForm: /^\d+$/,
    minimumReplicas: 1,
    forcesFailover: true,
    // A lock in Kubernetes decides who is primary, not a vote of the members: a failover works with two members, too.
    votes: () => false,
    choices: {
        durability: ["quorum", "async"],
        settings: { refusal: settingRefusal, taken: "at once" },
        users: {
            rights: ["monitor", "replication"],
            emptyDatabase: "postgres",
            job: ({ spec }) => ({
                own: { slots: spec.logicalDecoding?.slots ?? {} } satisfies UsersPart,
            }),
            access: (facts) => [patroniAccess(facts, "config")],
        },
        databases: { hasExtensions: true },
        logicalDecoding: true,
        credentials: {
            job: () => ({ own: {} }),
            effect: "connections go on, and the old passwords end within two minutes, without a time in which both work",
        },
    },
    validate,
    clusterPerZoneRefusal: () =>
        "Patroni elects the leader by a lock in one Kubernetes cluster, which members in others cannot reach: use layout multi-zone",
    upgradeRefusal,
    majorUpgrade: (to) =>
        `pg_upgrade converts the data to PostgreSQL ${majorOf(to)}, in place. ALL READS AND WRITES STOP meanwhile, for about half a minute ` +
        "with some hundred tables, whatever their size. Unlogged tables are emptied, as in a failover. A check comes first, and a failure returns to the old version (docs/upgrades.md).",
    upgradeCheck,
    configuration,
    folder: path.join(__dirname, "pod"),
    driver: "pg",
    member,
    homeAccess: (facts) => [removalAccess(facts)],
    memberAccess,
    client: (facts) => ({ ...programs(facts), credentials: true, certificates: true }),
    membership,
    // Patroni's settings, and the notes of the last leader, which the job removes when that leader is lost for good.
    jobAccess: (facts) => [patroniAccess(facts, "config", "leader", "sync")],
    certificates: { keys: "EC", reloaded: true },
    exporter,
    protocol: {
        name: "postgresql",
        verifying: (authority) => ({
            ...ENCRYPTED,
            sslmode: "verify-full",
            sslrootcert: authority,
        }),
    },
    backup: {
        followsServers: true,
        tools: (facts) => {
            const { files, env } = programs(facts);
            return { files, env, configuration: true };
        },
        requests: { cpu: "10m", memory: "64Mi" },
    },
    rehearsal,
    kine,
    isPooled: true,
};
