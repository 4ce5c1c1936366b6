// YugabyteDB: masters hold the catalogue and decide where data is. Tservers hold the data, in tablets with three copies each, and answer
// SQL by PostgreSQL's protocol (YSQL). Together they are a universe, YugabyteDB's word for a database cluster.
// Facts are from the vendor's documentation (docs.yugabyte.com/stable) unless a comment says otherwise.

import * as path from "path";
import type { Problem } from "../../specification/problems";
import { GIB, parseQuantity } from "../../specification/quantity";
import { compareSeries, seriesOf } from "../../specification/series";
import type { CompleteSpec } from "../../specification/spec";
import type { JobFacts, PodFacts } from "../../plan/facts";
import { MAIN_ROLE, type Member, type Role, zonesOf } from "../../plan/topology";
import { KINE_DATABASE, KINE_IDLE_SECONDS, KINE_USER } from "../../pod/plans";
import { readText } from "../bundle";
import {
    askingAgent,
    type Engine,
    type JobPart,
    type KinePart,
    type MemberPlan,
    type Port,
} from "../engine";
import { sqlKeywords } from "../sql-keywords";
import {
    type AgentPart,
    type MembershipPart,
    PORTS,
    REPLICATION_FACTOR,
    type UpgradeCheckPart,
    VERSION_PAGE,
    YSQL_PORT,
} from "./pod/plans";

const YSQL: Port = { name: "ysql", port: YSQL_PORT, scope: "client" };
const MASTER_RPC: Port = { name: "master-rpc", port: PORTS.master.rpc, scope: "peer" };
const TSERVER_RPC: Port = { name: "tserver-rpc", port: PORTS.tserver.rpc, scope: "peer" };
/** The consoles show the cluster's state and metrics, and have no password. */
const MASTER_WEB: Port = { name: "master-http", port: PORTS.master.console, scope: "peer" };
const TSERVER_WEB: Port = { name: "tserver-http", port: PORTS.tserver.console, scope: "peer" };
const YSQL_METRICS: Port = { name: "ysql-metrics", port: 13000, scope: "peer" };
const MASTER_PORTS = [MASTER_RPC, MASTER_WEB];
const TSERVER_PORTS = [YSQL, TSERVER_RPC, TSERVER_WEB, YSQL_METRICS];

/** The user id in YugabyteDB's chart. The vendor's image starts as root by default, and works as any user. */
const YUGABYTE_USER = 10001;

const DISK = "/quorum/data";
/** Where the vendor's programs may write. */
const WRITABLE = { scratch: { tmp: "/tmp" }, env: { HOME: "/tmp" } };

const MASTER = "master";

/** YugabyteDB places data by cloud, region and zone. Quorum knows zones only, so these two are constant. */
const CLOUD = "quorum";
const REGION = "region";

/** Share of a container's memory limit for a master's process, as in YugabyteDB's chart (templates: memory_limit_hard_bytes). */
const MASTER_SHARE = 0.85;
/** A master's memory in proportion to a tserver's. The chart has 2 GiB and 4 GiB. */
const MASTER_TO_TSERVER = 0.5;
/**
 * Share of a container's memory limit for a tserver's process. The rest is for PostgreSQL's backends in the same container. The vendor's
 * documentation divides a node's memory (yb-tserver, use_memory_defaults_optimized_for_ysql): 45, 48, 57 or 60 % for the tserver, 25 to
 * 28 % for PostgreSQL, and 20 to 10 % for a master. Here the master has a container of its own, so the tserver's share is larger.
 */
const TSERVER_SHARES: readonly { readonly upTo: number; readonly share: number }[] = [
    { upTo: 4 * GIB, share: 0.45 / 0.8 },
    { upTo: 8 * GIB, share: 0.48 / 0.85 },
    { upTo: 16 * GIB, share: 0.57 / 0.9 },
    { upTo: Infinity, share: 0.6 / 0.9 },
];
/** The least memory of a tserver. With less, it starts but has no memory for a single client. The documentation asks for 2 GB. */
const MIN_MEMORY = GIB;
/** A tserver's memory by default, as in the chart (resource.tserver). */
const DEFAULT_MEMORY = "4Gi";

/** Time for a member to stop, as in the chart. It includes the wait until no other member is stopping (pod/agent/turns.ts). */
const GRACE_SECONDS = 300;
/** Time for a process to start: a tserver replays its logs before it listens. */
const STARTUP_SECONDS = 600;
/** How long the readiness probe may fail: while masters restart one by one, a tserver may get no answer from them. */
const READINESS_SECONDS = 30;
/** How long a console may be silent before its process is restarted. The masters count a tserver as dead after the same time. */
const LIVENESS_SECONDS = 60;

const DEFAULT_VERSION = "2026.1.3.3-b3"; // renovate: yugabytedb/yugabyte
/** The oldest supported series: the first with PostgreSQL 15. Older data needs a special procedure (YSQL major upgrade). */
const FIRST_SERIES = "2025.1";

const ROLES: readonly Role[] = [
    { name: MASTER, count: () => REPLICATION_FACTOR, pinned: true },
    { name: MAIN_ROLE, count: (spec) => spec.replicas },
];

const mebibytes = (bytes: number): number => Math.floor(bytes / 2 ** 20);

/** A master's memory, for a tserver's memory. */
export function masterMemory(tserverLimit: string): string {
    return `${mebibytes(parseQuantity(tserverLimit) * MASTER_TO_TSERVER)}Mi`;
}

/** `--memory_limit_hard_bytes` for a process of this role, from the memory limit of its container. */
export function memoryLimit(role: string, containerLimit: string): number {
    const limit = parseQuantity(containerLimit);
    const share =
        role === MASTER ? MASTER_SHARE : TSERVER_SHARES.find(({ upTo }) => limit <= upTo)!.share;
    return Math.floor(limit * share);
}

/**
 * The release of a version: the part before the build. Processes report it as `version_number`. `finalizeUpgrade` names a release and not a
 * series, because an upgrade within a series must be finalized, too (upgrade guide, "Finalize").
 */
const releaseOf = (version: string): string => version.split("-")[0]!;

const addresses = (facts: PodFacts): string =>
    facts.pinned.map((master) => `${facts.address(master)}:${MASTER_RPC.port}`).join(",");

const mastersOf = ({ pinned }: PodFacts): string[] => pinned.map(({ name }) => name);

/** The flags of a master or tserver. The agent adds its address, its certificates, and what depends on the cluster record. */
function flagsOf(facts: PodFacts, self: Member, memory: string): string[] {
    const common = {
        fs_data_dirs: DISK,
        webserver_interface: "0.0.0.0",
        placement_cloud: CLOUD,
        placement_region: REGION,
        placement_zone: self.zone,
        memory_limit_hard_bytes: memoryLimit(self.role, memory),
        use_node_to_node_encryption: true,
        use_client_to_server_encryption: true,
        allow_insecure_connections: false,
        // PostgreSQL's backends connect to their tserver by name. By default they use its IP address, which no certificate contains, and
        // every SQL connection ends with "Endpoint does not match". The chart sets it for masters, too.
        use_node_hostname_for_local_tserver: true,
        // The log goes to the container's output. Log files would fill the disk.
        logtostderr: true,
        // No diagnostics are sent to the vendor.
        callhome_enabled: false,
    };
    const own =
        self.role === MASTER
            ? { master_addresses: addresses(facts), replication_factor: REPLICATION_FACTOR }
            : {
                  tserver_master_addrs: addresses(facts),
                  pgsql_proxy_bind_address: `0.0.0.0:${YSQL.port}`,
                  ysql_enable_auth: true,
                  // A new universe's superuser has a well-known password, until the membership job sets another one after all
                  // tservers have joined. So this user also needs a client certificate of the cluster's CA.
                  ysql_hba_conf_csv: "hostssl all yugabyte all md5 clientcert=verify-ca",
                  // Quorum does not offer Cassandra's and Redis's protocols. The latter would need no password.
                  start_cql_proxy: false,
                  start_redis_proxy: false,
                  // YugabyteDB's default is off, for old applications: READ COMMITTED then means SNAPSHOT, and applications written for
                  // PostgreSQL get serialization errors.
                  yb_enable_read_committed_isolation: true,
                  // By default each connection caches 100 numbers of a sequence. Kine's revisions would then not be in order.
                  ysql_sequence_cache_minval: 1,
              };
    return Object.entries({ ...common, ...own }).map(([name, value]) => `--${name}=${value}`);
}

function member(facts: PodFacts, self: Member): MemberPlan {
    const { cpu, memory } = facts.spec.resources;
    const isMaster = self.role === MASTER;
    const limit = isMaster ? masterMemory(memory) : memory;
    const ports = PORTS[isMaster ? "master" : "tserver"];
    const timing = (periodSeconds: number, seconds: number) => ({
        periodSeconds,
        timeoutSeconds: 10,
        failureThreshold: Math.ceil(seconds / periodSeconds),
    });
    return {
        graceSeconds: GRACE_SECONDS,
        server: {
            ...WRITABLE,
            // For pod/scripts/yb-admin.sh.
            env: { ...WRITABLE.env, MASTERS: addresses(facts) },
            ports: isMaster ? MASTER_PORTS : TSERVER_PORTS,
            credentials: !isMaster,
            data: DISK,
            resources: { cpu, memory: limit },
            // It does not ask about the universe, which does not exist yet when the first master starts.
            startup: { tcp: ports.rpc, ...timing(2, STARTUP_SECONDS) },
            readiness: askingAgent(timing(5, READINESS_SECONDS)),
            // It does not check roles or quorum, because a restart would repair neither.
            liveness: {
                http: { path: VERSION_PAGE, port: ports.console },
                ...timing(10, LIVENESS_SECONDS),
            },
        },
        agent: {
            masters: mastersOf(facts),
            flags: flagsOf(facts, self, limit),
            hasZonePerCopy:
                new Set(facts.pinned.map(({ zone }) => zone)).size === REPLICATION_FACTOR,
        } satisfies AgentPart,
    };
}

/** The container in which a job runs yb-admin and ysqlsh. */
const TOOLS: JobPart["tools"] = {
    ...WRITABLE,
    certificates: true,
    resources: { cpu: "50m", memory: "256Mi" },
};

const membership = (facts: JobFacts): JobPart => ({
    own: {
        masters: mastersOf(facts),
        placement: zonesOf(facts.spec)
            .map((zone) => `${CLOUD}.${REGION}.${zone}:1`)
            .join(","),
    } satisfies MembershipPart,
    tools: TOOLS,
});

const upgradeCheck = (facts: JobFacts): JobPart => ({
    own: {
        masters: mastersOf(facts),
        release: releaseOf(facts.spec.version),
    } satisfies UpgradeCheckPart,
    tools: TOOLS,
});

function validate(spec: CompleteSpec): Problem[] {
    const problems: Problem[] = [];
    const version = spec.version;
    if (compareSeries(seriesOf(version), FIRST_SERIES) < 0 || !/^\d{4}\.\d/.test(version)) {
        const reason = `must be a stable release from ${FIRST_SERIES} on, for example ${DEFAULT_VERSION}`;
        problems.push({ path: "version", value: version, reason });
    }
    if (spec.zones.length > REPLICATION_FACTOR) {
        const reason = `each of the ${REPLICATION_FACTOR} copies has a zone of its own: name at most ${REPLICATION_FACTOR} zones`;
        problems.push({ path: "zones", value: spec.zones, reason });
    }
    if (parseQuantity(spec.resources.memory) < MIN_MEMORY) {
        const reason = "must be at least 1Gi: a tserver and its PostgreSQL backends share it";
        problems.push({ path: "resources.memory", value: spec.resources.memory, reason });
    }
    return problems;
}

/** Upgrades may skip series. The previous upgrade must be finalized, which the upgrade check verifies. */
function upgradeRefusal(from: string, to: string): string | undefined {
    const numbers = (version: string) => version.split(/[.-]b?/).join(".");
    const isFrom = (version: string, first: string) => compareSeries(numbers(version), first) >= 0;
    // The release notes of 2026.1.
    if (
        isFrom(from, "2025.2.6") &&
        !isFrom(from, "2026") &&
        isFrom(to, "2026") &&
        !isFrom(to, "2026.1.2")
    )
        return `YugabyteDB upgrades only to a later release, and ${to} lacks changes of ${from}: choose ${DEFAULT_VERSION}`;
    return compareSeries(numbers(to), numbers(from)) < 0
        ? `YugabyteDB goes back from ${from} to ${to} only while the upgrade is not finalized, and tservers before masters: ` +
              `read "Rollback phase" of its upgrade guide`
        : undefined;
}

const kine: KinePart = {
    validate: () => [],
    // Any tserver accepts writes. The driver is Quorum's own (kine/main.go). The time limits have the same reasons as on PostgreSQL.
    endpoint: ({ service }, password) =>
        `yugabytedb://${KINE_USER}:${password}@${service("")}:${YSQL.port}/${KINE_DATABASE}?sslmode=verify-full&connect_timeout=5&statement_timeout=0&lock_timeout=0` +
        `&idle_in_transaction_session_timeout=${KINE_IDLE_SECONDS}s`,
    plainRefusal:
        "is plain Kine, which on YugabyteDB refuses some writes as duplicates: " +
        "build the image kine-yugabytedb (docs/kine.md) and name it here",
    database: () => ({
        own: { schema: readText(path.join(__dirname, "kine/schema.sql")) },
        tools: TOOLS,
    }),
};

/** YugabyteDB. */
export const yugabytedb: Engine = {
    name: "yugabytedb",
    title: "YugabyteDB",
    isExperimental: true,
    defaultVersion: DEFAULT_VERSION,
    image: (version) => `yugabytedb/yugabyte:${version}`,
    defaultMemory: DEFAULT_MEMORY,
    container: "yugabytedb",
    user: YUGABYTE_USER,
    roles: ROLES,
    ports: () => [...MASTER_PORTS, ...TSERVER_PORTS],
    services: [{ suffix: "", ports: [YSQL], target: { kind: "ready" } }],
    leaderless: true,
    credentials: [
        // yugabyte: the membership job, and operators
        { key: "superuser-password", length: 32 },
        // The application's user.
        { key: "app-password", length: 32 },
    ],
    reservedNames: [
        {
            names: ["yugabyte", "postgres", "template0", "template1", "system_platform"],
            reason: "is a database or an account of YugabyteDB's own",
        },
        {
            // https://docs.yugabyte.com/stable/secure/authorization/rbac-model/, and PostgreSQL's own rule.
            names: /^(pg_.*|yb_.*|public|none)$/,
            reason: "is a name of YugabyteDB's own roles",
        },
        sqlKeywords(),
    ],
    // The vendor's tags contain the build.
    versionForm: /^\d+(\.\d+){3}-b\d+$/,
    copies: REPLICATION_FACTOR,
    minimumReplicas: REPLICATION_FACTOR,
    // The copies of each tablet vote, always three of them. The number of tservers does not matter.
    votes: () => false,
    validate,
    clusterPerZoneRefusal: () =>
        "YugabyteDB's processes listen on the address that their own name resolves to, which is a load balancer with this layout: " +
        "use layout multi-zone",
    upgradeRefusal,
    choices: {
        finalizeUpgrade: {
            series: releaseOf,
            effect: "its AutoFlags are promoted and the YSQL catalogue is upgraded",
        },
    },
    // RSA keys, as in the vendor's documentation (secure/tls-encryption/server-certificates).
    certificates: { keys: "RSA" },
    upgradeCheck,
    configuration: () => ({}),
    folder: path.join(__dirname, "pod"),
    member,
    client: () => ({ ...WRITABLE, credentials: true, certificates: true }),
    membership,
    protocol: {
        name: "postgresql",
        verifying: (authority) => ({ sslmode: "verify-full", sslrootcert: authority }),
    },
    backup: {
        tools: () => ({ certificates: true }),
        requests: { cpu: "10m", memory: "64Mi" },
        dumps: {
            means: "an export of each database by ysql_dump",
            loadWarning:
                "The dump is loaded as superuser, and functions in its constraints and indexes run with these rights. So the load is " +
                'refused until quorum:allowChanges names each role of the original, as in ["owner:app"].',
        },
    },
    kine,
};
