// PostgreSQL 17 and 18 with one primary and streaming replicas. The members' agents choose the primary (pod/leadership/README.md).

import * as path from "path";
import { allowedBy } from "../../specification/allowances";
import type { Problem } from "../../specification/problems";
import { GIB, MIB, parseQuantity } from "../../specification/quantity";
import { majorOf } from "../../specification/series";
import { type CompleteSpec, durabilityOf, type PodSpec } from "../../specification/spec";
import type { JobFacts, PodFacts } from "../../plan/facts";
import { podOf } from "../../plan/names";
import { SINGLE_ROLE } from "../../plan/topology";
import { PATHS } from "../../pod/paths";
import { KINE_DATABASE, KINE_IDLE_SECONDS, KINE_USER } from "../../pod/plans";
import {
    type AccessRule,
    askingAgent,
    type Engine,
    type JobPart,
    type KinePart,
    type MemberPlan,
    type Needs,
    type Port,
} from "../engine";
import { recordAccess, removalAccess } from "../shared";
import { sqlKeywords } from "../sql-keywords";
import { exporter } from "./exporter";
import { OF_A_TERM } from "./pod/leadership/names";
import { isOfPatroni } from "./pod/leadership/record";
import {
    type AgentPart,
    DISK,
    FILES,
    type MembershipPart,
    patroniObjects,
    programsOf,
    SQL_PORT,
    type UpgradeCheckPart,
    type UsersPart,
} from "./pod/plans";
import { rehearsal } from "./rehearsal";

const SQL: Port = { name: "postgresql", port: SQL_PORT, scope: "client" };

/**
 * The owner of the files on all disks. PostgreSQL accepts any user but root, and needs a name for it. pod/scripts/passwd has that name, so
 * members run in an image where `postgres` has another id or does not exist.
 */
const POSTGRES_USER = 101;

/** The directory of the server's configuration and password file. It is in memory. */
const PRIVATE = "/run/quorum";
const SOCKETS = "/run/postgresql";

/** Share of the disk for the WAL of slots. A member that is away for longer must copy all data, and does not fill the others' disks. */
const SLOT_WAL_SHARE = 0.25;
/** Share of the disk for WAL between checkpoints. The maximum is PostgreSQL's default. */
const WAL_SHARE = 0.1;
const WAL_DEFAULT = GIB;
/** How long a replication connection may be silent before it is closed. A primary's stop waits so long for it. The default is 60 s. */
const PEER_TIMEOUT = "20s";

/** Share of the memory for shared_buffers: "a reasonable starting value" (postgresql.org/docs/18/runtime-config-resource.html). */
const SHARED_BUFFERS_SHARE = 0.25;
/** Share of the memory for effective_cache_size. The page cache counts towards the limit, and PostgreSQL's wiki estimates half. */
const CACHE_SHARE = 0.5;
/** Share of the memory for one VACUUM or CREATE INDEX, and its maximum. Both are pgtune's. */
const MAINTENANCE_SHARE = 1 / 16;
const MAINTENANCE_MAX = 2 * GIB;
/** Share of the memory for /dev/shm, which parallel queries use. Container runtimes give it 64 MiB, whatever the memory limit is. */
const SHM_SHARE = 0.25;
/**
 * Connections reserved for Quorum's accounts, beside the superuser's three. The agents of three members and the exporter keep
 * four on the primary, which count here if applications were faster. The others are for the archive, jobs and other members.
 */
export const RESERVED_CONNECTIONS = 7;
/**
 * Time for a member to stop: for the wait until no other member is stopping, a last checkpoint and the handover. Zalando's
 * operator has the same (pod_terminate_grace_period: 5m).
 */
const GRACE_SECONDS = 300;
/** How long the readiness probe may fail: longer than a failover or a restart of the agent, so that replicas stay in the read Service. */
const READINESS_SECONDS = 30;

const DEFAULT_VERSION = "18";

/**
 * The supported major versions, each with Docker's official image. 17 is the first with a collation that does not depend on the image
 * (initdb --locale-provider), and with the settings that keep an owner's code out of Quorum's sessions.
 */
const IMAGE = "postgres:18.7-trixie";
const IMAGES: Readonly<Record<string, string>> = { 17: "postgres:17.12-trixie", 18: IMAGE };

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

/** Settings that `quorum:settings` cannot have. They say where files are, or replication, encryption and durability depend on them. */
const OWN_SETTINGS = new RegExp(
    `^(${[
        "quorum\\..*|include.*",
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
    return OWN_SETTINGS.test(name) || Object.hasOwn(own, name)
        ? "is Quorum's to set: durability, encryption or the start of a member depends on it. Remove it"
        : undefined;
}

/** PostgreSQL's settings in each member's own configuration. */
const memberParameters = (spec: Pick<PodSpec, "resources">) => ({
    ...memorySettings(spec.resources.memory),
    listen_addresses: "0.0.0.0",
    unix_socket_directories: SOCKETS,
    ssl: "on",
    ssl_cert_file: `${PATHS.certificates}/node.crt`,
    ssl_key_file: `${PATHS.certificates}/node.key`,
    ssl_ca_file: `${PATHS.certificates}/ca.crt`,
    // pg_rewind needs it for data without checksums.
    wal_log_hints: "on",
    // A pod may not use huge pages that it has not requested. With the default, `try`, the server ends with a bus error on a node that
    // has some.
    huge_pages: "off",
    password_encryption: "scram-sha-256",
    // Quorum's accounts (pod/accounts.ts) must get an answer when all other connections are in use.
    reserved_connections: `${RESERVED_CONNECTIONS}`,
    wal_sender_timeout: PEER_TIMEOUT,
    wal_receiver_timeout: PEER_TIMEOUT,
    // With quorum commit a primary that has just started waits for its replicas, and these retry only every 5 s by default.
    wal_retrieve_retry_interval: "200ms",
    // Linux notices after two hours by default that a client's machine is gone. Until then the client's session holds its locks.
    tcp_keepalives_idle: "60",
    tcp_keepalives_interval: "10",
    tcp_keepalives_count: "6",
    log_line_prefix: "%m [%p] %q%u@%d ",
    log_checkpoints: "off",
});

const ACCESS = [
    // The superuser needs no password here. Every process in the container could read it, and a member that starts during a rotation of the
    // passwords would have the wrong one.
    "local all,replication postgres peer",
    "local all all scram-sha-256",
    "hostssl replication replication all scram-sha-256",
    // For the job that creates users and extensions.
    "hostssl all postgres all scram-sha-256 clientcert=verify-ca",
    "hostssl all all all scram-sha-256",
];

/** The agent adds the settings from the cluster record, and those of the member's role. */
const configuration = ({ spec }: PodFacts): Record<string, string> => ({
    [FILES.settings]: `${JSON.stringify({ cluster_name: spec.name, ...memberParameters(spec) }, undefined, 2)}\n`,
    [FILES.access]: ACCESS.map((line) => `${line}\n`).join(""),
});

/** What PostgreSQL's programs need in every container. */
const NEEDS = {
    files: { "/etc/passwd": "passwd" },
    // Independent of the image's locales: C.UTF-8 is part of the C library of all these images.
    env: { LC_ALL: "C.UTF-8", HOME: "/tmp" },
    scratch: { tmp: "/tmp" },
} satisfies Needs;

/** The same with the programs of the planned version. A member takes those of its data. */
const programs = ({ spec }: PodFacts) =>
    ({
        ...NEEDS,
        env: { QUORUM_PROGRAMS: programsOf(majorOf(spec.version)), ...NEEDS.env },
    }) satisfies Needs;

/** PostgreSQL's files of the version that the data has before a major upgrade. Most images have only one version. */
const previousFiles = ({ previous }: PodFacts): Needs =>
    previous
        ? {
              borrows: {
                  image: previous.image,
                  folders: ["lib", "share"].map(
                      (each) => `/usr/${each}/postgresql/${previous.major}`,
                  ),
              },
          }
        : {};

function member(facts: PodFacts): MemberPlan {
    const { spec } = facts;
    const limit = parseQuantity(spec.resources.memory);
    const needs = { ...NEEDS, env: { ...NEEDS.env, HOME: PRIVATE } };
    const agent: AgentPart = { home: PRIVATE, sockets: SOCKETS };
    return {
        graceSeconds: GRACE_SECONDS,
        agent,
        server: {
            ...needs,
            ...previousFiles(facts),
            ports: [SQL],
            data: DISK,
            scratch: {
                ...needs.scratch,
                private: PRIVATE,
                sockets: SOCKETS,
                shm: { path: "/dev/shm", size: `${Math.floor((limit * SHM_SHARE) / MIB)}Mi` },
            },
            // No probe restarts the container: the agent starts a server that has ended, and the replicas replace one that hangs.
            readiness: askingAgent({ periodSeconds: 1, failureThreshold: READINESS_SECONDS }),
        },
    };
}

/** The membership job carries a cluster over from Patroni (pod/jobs/carry-over.ts). */
const carryOverAccess = ({ spec, members }: JobFacts): AccessRule[] => [
    {
        apiGroup: "",
        resource: "pods",
        names: members.map(({ name }) => podOf(name)),
        verbs: ["get"],
    },
    { apiGroup: "", resource: "configmaps", names: patroniObjects(spec.name), verbs: ["delete"] },
];

/** The settings are in no pod, so a larger disk restarts no member. */
function membership(facts: JobFacts): JobPart {
    const { spec } = facts;
    const values = spec.logicalDecoding
        ? { ...spec.settings, wal_level: "logical" }
        : spec.settings;
    const own: MembershipPart = {
        durability: durabilityOf(spec),
        parameters: {
            ...values,
            ...walSettings(facts.diskSizes.smallest),
            // Otherwise the primary removes rows of the catalogue that the replicas' logical slots need.
            ...(spec.logicalDecoding && { hot_standby_feedback: "on" }),
        },
        isArchived: Boolean(spec.backup),
        hasOrigin: Boolean(spec.origin),
    };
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
    return {
        own,
        tools: {
            ...programs(facts),
            ...previousFiles(facts),
            resources: { cpu: "50m", memory: "128Mi" },
        },
    };
}

/** Images for Alpine Linux have their programs in another place, and another C library. */
const OF_ALPINE = /:[^/]*\balpine/;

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
    for (const name of Object.keys(spec.logicalDecoding?.slots ?? {}).filter((slot) =>
        OF_A_TERM.test(slot),
    )) {
        problems.push({
            path: `logicalDecoding.slots.${name}`,
            value: name,
            reason: "has the form of the members' own slots: choose another name",
        });
    }
    if (!(majorOf(version) in IMAGES)) {
        const reason = `must be PostgreSQL ${Object.keys(IMAGES).join(" or ")}, for example ${DEFAULT_VERSION}`;
        problems.push({ path: "version", value: version, reason });
    }
    if (OF_ALPINE.test(image)) {
        const reason = `is built on Alpine Linux, and members need the layout of Debian's packages: name its variant for Debian, such as ${IMAGE}`;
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

/**
 * Each of Kine's queries is best answered by lookups in indexes, whatever its values are. Planning them takes longer than running them, so a
 * connection plans each one once. The planner does not know then how few rows are new, and would read the whole table in each poll.
 */
const KINE_PLANS = [
    "plan_cache_mode=force_generic_plan&jit=off",
    ...["seqscan", "bitmapscan", "hashjoin", "mergejoin", "material"].map(
        (way) => `enable_${way}=off`,
    ),
].join("&");

const kine: KinePart = {
    validate: (spec) =>
        durabilityOf(spec) === "async" && spec.replicas > 1
            ? [
                  {
                      path: "durability",
                      value: durabilityOf(spec),
                      reason: "Kine needs quorum: with async a failover may lose writes that the control plane has acted on",
                  },
              ]
            : [],
    // Without `sslmode` Kine verifies the server by its CA file (pkg/drivers/pgsql, prepareConfig).
    // After a failover the write Service may lead to the old primary for a moment. With `read-write` Kine refuses a session there.
    // Kine returns a list that the server has cut off as if it were whole. So the server's time limits must not apply.
    // Each write waits by a lock for the previous one.
    // A default of a role or a database may turn `synchronous_commit` off, and a failover would then lose revisions.
    endpoint: ({ service }, password) =>
        `postgres://${KINE_USER}:${password}@${service("")}:${SQL.port}/${KINE_DATABASE}?` +
        "channel_binding=require&target_session_attrs=read-write&connect_timeout=5&statement_timeout=0&transaction_timeout=0&lock_timeout=0&synchronous_commit=on" +
        `&idle_in_transaction_session_timeout=${KINE_IDLE_SECONDS}s&client_connection_check_interval=1s&${KINE_PLANS}`,

    database: () => ({ own: {} }),
};

export const postgresql: Engine = {
    name: "postgresql",
    title: "PostgreSQL",
    defaultVersion: DEFAULT_VERSION,
    image: (version) => IMAGES[majorOf(version)] ?? IMAGE,
    versionOfRepository: (repository) => /^spilo-(\d+)$/.exec(repository)?.[1],
    versionOfTag: (tag) => /\bpg(\d+)\b/.exec(tag)?.[1],
    container: "postgresql",
    user: POSTGRES_USER,
    roles: SINGLE_ROLE,
    ports: () => [SQL],
    services: [
        { suffix: "", ports: [SQL], target: { kind: "leader" } },
        { suffix: "-read", ports: [SQL], target: { kind: "ready" } },
    ],
    credentials: [
        // postgres: the job for users and databases
        { key: "superuser-password", length: 32 },
        // replication: the replicas' streams
        { key: "replication-password", length: 32 },
        // rewind: pg_rewind of a former primary
        { key: "rewind-password", length: 32 },
        // quorum: the membership job, no superuser
        { key: "admin-password", length: 32 },
        // quorum: the pooler's console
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
    // The cluster record says whose votes an election needs, so a failover works with two or four members, too.
    votes: () => false,
    choices: {
        durability: ["quorum", "preferred", "async"],
        settings: { refusal: settingRefusal, taken: "at once" },
        users: {
            rights: ["monitor", "replication"],
            emptyDatabase: "postgres",
            job: ({ spec }) => ({
                own: { slots: spec.logicalDecoding?.slots ?? {} } satisfies UsersPart,
            }),
            access: (facts) => [recordAccess(facts)],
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
        "the members reach one another at the addresses of their pods, which other Kubernetes clusters cannot: use layout multi-zone",
    upgradeRefusal,
    majorUpgrade: (to) =>
        `pg_upgrade converts the data to PostgreSQL ${majorOf(to)}, in place. ALL READS AND WRITES STOP meanwhile, for about half a minute ` +
        "with some hundred tables, whatever their size. Unlogged tables are emptied, as in a failover. A check comes first, and a failure returns to the old version (docs/upgrades.md).",
    stopOfAll: (record) =>
        isOfPatroni(record)
            ? "the members' agents replace Patroni. ALL MEMBERS STOP TOGETHER, and reads and writes stop for up to 30 s. Unlogged tables are emptied, as in a failover, and no other write is lost. " +
              "The previous release can take the cluster back until all members have their new pods, and not afterwards (CHANGELOG.md)."
            : undefined,
    upgradeCheck,
    configuration,
    folder: path.join(__dirname, "pod"),
    driver: "pg",
    member,
    homeAccess: (facts) => [removalAccess(facts)],
    client: (facts) => ({ ...programs(facts), credentials: true, certificates: true }),
    membership,
    jobAccess: carryOverAccess,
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
            return { files, env };
        },
        requests: { cpu: "10m", memory: "64Mi" },
    },
    rehearsal,
    kine,
    isPooled: true,
};
