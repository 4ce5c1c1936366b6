// MongoDB 7.0 to 8.3: one replica set. Its members elect the primary, and clients ask any member for it.

import * as path from "path";
import type { Problem } from "../../specification/problems";
import { GIB, MIB, parseQuantity } from "../../specification/quantity";
import { seriesOf } from "../../specification/series";
import type { CompleteSpec, PodSpec } from "../../specification/spec";
import type { JobFacts, PodFacts } from "../../plan/facts";
import { type Member, SINGLE_ROLE } from "../../plan/topology";
import {
    askingAgent,
    type Engine,
    type JobPart,
    type MemberPlan,
    type Needs,
    type Port,
} from "../engine";
import { exporter } from "./exporter";
import {
    COMPRESSOR,
    DATA,
    DISK,
    MAX_VOTERS,
    type NextRelease,
    type PlannedSet,
    PORT,
    PRIVATE,
    PRIVATE_FILES,
    USERS_DATABASE,
} from "./pod/plans";
import { withSettings } from "./pod/settings";
import { CONNECTION_LIMIT, settingRefusal } from "./settings";

const MONGODB: Port = { name: "mongodb", port: PORT, scope: "client" };

/** The user id in MongoDB's official image. */
const MONGODB_USER = 999;

/**
 * WiredTiger's cache: "50% of (RAM - 1 GB)" or 256 MB, whichever is larger. mongod would compute the same from the container's limit
 * (https://www.mongodb.com/docs/v8.0/reference/configuration-options/, storage.wiredTiger.engineConfig.cacheSizeGB).
 */
const CACHE_SHARE = 0.5;
const MEMORY_BESIDE_CACHE = GIB;
const LEAST_CACHE = 256 * MIB;
/**
 * The least memory of a member: for the smallest cache, 200 MB for index builds (maxIndexBuildMemoryUsageMegabytes; an initial sync
 * builds all indexes), 100 MB for each sort, 1 MB for each connection, and 183 MiB for an administrator's mongosh, which runs in the same
 * container [measured; the others are from the manual].
 */
const LEAST_MEMORY = "1Gi";
/** A member's memory by default: enough for all of that at the same time, with a cache of 512 MiB. */
const DEFAULT_MEMORY = "2Gi";
/** An empty member takes 201 MB, its journal 300 MB, and its oplog 990 MB or more. A disk of 1Gi filled itself [measured: 8.0.23]. */
const LEAST_DISK = "4Gi";

/**
 * The vendor's image sets this value to 0, for tcmalloc's caches per CPU. With that, mongod 8 does not start on Linux 6.19 and newer
 * (SERVER-121912), and any node may get such a kernel.
 */
const ON_EVERY_KERNEL = { GLIBC_TUNABLES: "glibc.pthread.rseq=1" };

/**
 * Time for a member to stop. It may wait up to 180 s until no other member is stopping (pod/agent/turns.ts). Then a primary steps down,
 * which gives a secondary 10 s to catch up, and mongod writes a last checkpoint.
 */
const GRACE_SECONDS = 300;
/**
 * How long a member may take to open its port. Recovery takes long when the last checkpoint is old. A member may also wait until the
 * database cluster is formed, or for other members. A restart would not help in any of these cases, so the limit is generous.
 */
const STARTUP_SECONDS = 3600;
/** How long the readiness probe may fail. An election is shorter (electionTimeoutMillis, 10 s), so it interrupts no reads. */
const READINESS_SECONDS = 15;
const READINESS_PERIOD_SECONDS = 5;

/**
 * 8.0 is the release series with the longest support (until October 2029). Support of a minor series ends when the next series comes
 * out, so no minor series can be a pinned default.
 */
const DEFAULT_VERSION = "8.0.40"; // renovate: mongo

/**
 * Release series, each with the older feature compatibility versions whose data its servers accept
 * (https://www.mongodb.com/docs/manual/release-notes/, "Upgrade").
 */
const SERIES: Readonly<Record<string, readonly string[]>> = {
    "7.0": [],
    "8.0": ["7.0"],
    "8.2": ["8.0"],
    "8.3": ["8.0", "8.2"],
};

/** WiredTiger's cache for a memory limit, in GiB. */
export function cacheSize(memoryLimit: string): number {
    const free = (parseQuantity(memoryLimit) - MEMORY_BESIDE_CACHE) * CACHE_SHARE;
    // Rounded down to whole MiB. The option accepts decimals.
    return Math.floor(Math.max(free, LEAST_CACHE) / MIB) / (GIB / MIB);
}

/**
 * The voting members: an odd number, at most {@link MAX_VOTERS}, spread over the zones, and always the preferred primary. The others hold
 * all data, but do not vote and are never elected. Of two members both vote: a write is acknowledged when a majority of the voters has
 * it, and with one voter that would be a single disk.
 */
export function votersOf(members: readonly Member[], primary: Member): Member[] {
    const { length } = members;
    const count = length === 2 ? length : Math.min(MAX_VOTERS, length - ((length + 1) % 2));
    const voters = [primary];
    const inZone = (zone: string) => voters.filter((voter) => voter.zone === zone).length;
    while (voters.length < count) {
        const [next] = members
            .filter((member) => !voters.includes(member))
            .sort((a, b) => inZone(a.zone) - inZone(b.zone) || (a.name < b.name ? -1 : 1));
        voters.push(next!);
    }
    return voters;
}

/** The replica set that the membership job makes. */
export function replicaSetOf({ spec, members, primary }: JobFacts): PlannedSet {
    const voters = votersOf(members, primary);
    // In layout cluster-per-zone, the members' own names are those outside. With a NodePort, a member's name and port are not known.
    const hasOtherNames =
        spec.access.members.type === "LoadBalancer" && spec.layout !== "cluster-per-zone";
    return {
        members: members.map((each) => ({
            name: each.name,
            zone: each.zone,
            votes: voters.includes(each) ? 1 : 0,
        })),
        outsideDomain: hasOtherNames ? spec.names.domain : undefined,
    };
}

/** mongod's configuration file. It is YAML, and JSON is valid YAML. */
function configuration({ spec }: PodFacts): Record<string, string> {
    const mongod = {
        net: {
            port: MONGODB.port,
            bindIpAll: true,
            // For the member's agent, and for `quorum sql --admin`.
            ...(spec.settings?.[CONNECTION_LIMIT] !== undefined && {
                maxIncomingConnectionsOverride: ["127.0.0.1"],
            }),
            // Nothing uses the socket, and its directory is on no volume.
            unixDomainSocket: { enabled: false },
            // Members verify one another's certificates by name, and authenticate with the keyfile. Clients have passwords.
            tls: {
                mode: "requireTLS",
                certificateKeyFile: `${PRIVATE}/${PRIVATE_FILES.pair}`,
                CAFile: `${PRIVATE}/${PRIVATE_FILES.authority}`,
                allowConnectionsWithoutCertificates: true,
            },
        },
        // Otherwise mongod logs a warning for each connection of a client or a probe.
        setParameter: { suppressNoTLSPeerCertificateWarning: true },
        // A keyfile also enables authorization.
        security: { keyFile: `${PRIVATE}/${PRIVATE_FILES.keyfile}` },
        replication: { replSetName: spec.name },
        storage: {
            dbPath: `${DISK}/${DATA}`,
            wiredTiger: { engineConfig: { cacheSizeGB: cacheSize(spec.resources.memory) } },
        },
    };
    return {
        "mongod.conf": `${JSON.stringify(withSettings(mongod, spec.settings), undefined, 2)}\n`,
    };
}

/** What `client.sh` needs. mongosh writes its history and settings below HOME. */
const CLIENT = {
    credentials: true,
    certificates: true,
    env: { HOME: "/tmp" },
    scratch: { tmp: "/tmp" },
} as const satisfies Needs;

function member(facts: PodFacts, self: Member): MemberPlan {
    return {
        graceSeconds: GRACE_SECONDS,
        // At its start, mongod looks for its own host name in the stored configuration. If DNS does not have the new pod's address yet,
        // mongod does not recognise the name. Then it is REMOVED until another member sends a heartbeat, and after an outage of all
        // members none does (findSelfInConfig, log 21405). So the name is 127.0.0.1 inside the pod, which mongod recognises when it
        // listens on all addresses (isself.cpp).
        ownNames: [facts.address(self)],
        agent: {},
        server: {
            ...CLIENT,
            env: { ...CLIENT.env, ...ON_EVERY_KERNEL },
            scratch: { ...CLIENT.scratch, private: PRIVATE },
            ports: [MONGODB],
            data: DISK,
            startup: {
                tcp: PORT,
                periodSeconds: 2,
                timeoutSeconds: 5,
                failureThreshold: STARTUP_SECONDS / 2,
            },
            readiness: askingAgent({
                periodSeconds: READINESS_PERIOD_SECONDS,
                failureThreshold: READINESS_SECONDS / READINESS_PERIOD_SECONDS,
            }),
            // A server that accepts connections and does not answer is busy, not dead.
            liveness: { tcp: PORT, periodSeconds: 20, timeoutSeconds: 5, failureThreshold: 3 },
        },
    };
}

function upgradeCheck({ spec: { version, settings = {} } }: PodFacts): JobPart {
    const series = seriesOf(version);
    const own: NextRelease = { series, sources: [series, ...SERIES[series]!] };
    if (Object.keys(settings).length === 0) return { own };
    // A mongod that ends after it has read its settings takes up to 140 MiB [measured: 8.3.7].
    const tools = { env: ON_EVERY_KERNEL, resources: { cpu: "50m", memory: "192Mi" } };
    return { own: { ...own, settings }, tools };
}

function validate(spec: CompleteSpec): Problem[] {
    const problems: Problem[] = [];
    const { version } = spec;
    if (!(seriesOf(version) in SERIES)) {
        problems.push({
            path: "version",
            value: version,
            reason: `must be MongoDB ${Object.keys(SERIES).join(", ")}, for example ${DEFAULT_VERSION}`,
        });
    }
    const { memory } = spec.resources;
    if (parseQuantity(memory) < parseQuantity(LEAST_MEMORY)) {
        problems.push({
            path: "resources.memory",
            value: memory,
            reason: `MongoDB needs at least ${LEAST_MEMORY}`,
        });
    }
    const { size } = spec.storage;
    if (parseQuantity(size) < parseQuantity(LEAST_DISK)) {
        problems.push({
            path: "storage.size",
            value: size,
            reason: `MongoDB needs at least ${LEAST_DISK}, because its journal and oplog alone take 1.5 GB`,
        });
    }
    const { clients } = spec.access;
    if (clients.type !== "ClusterIP") {
        problems.push({
            path: "access.clients.type",
            value: clients.type,
            reason:
                "MongoDB's drivers connect to each member by its own name, so one address for all members is of no use to them: " +
                "remove quorum:access.clients, and set quorum:access.members.type to LoadBalancer and quorum:names.domain",
        });
    }
    return problems;
}

function upgradeRefusal(from: string, to: string): string | undefined {
    const [old, wanted] = [seriesOf(from), seriesOf(to)];
    if (old === wanted) {
        return undefined;
    }
    const known = Object.keys(SERIES);
    if (known.indexOf(wanted) < known.indexOf(old)) {
        return (
            `MongoDB cannot go back from ${from} to ${to}: the vendor supports downgrades only from 8.3 on, and Quorum supports none. ` +
            `After quorum:finalizeUpgrade, an older server does not start on the data`
        );
    }
    const sources = SERIES[wanted] ?? [];
    return sources.includes(old)
        ? undefined
        : `MongoDB cannot go from ${from} to ${to}: ` +
              `a server of ${wanted} accepts only data of ${sources.join(" or ")}, so upgrade to that first`;
}

/** With the replica set's name a driver gets the list of all members from any of them, and finds the primary itself. */
const setParameters = ({ name, database }: PodSpec) => ({ replicaSet: name, authSource: database });

/** MongoDB. */
export const mongodb: Engine = {
    name: "mongodb",
    title: "MongoDB",
    defaultVersion: DEFAULT_VERSION,
    image: (version) => `mongo:${version}`,
    defaultMemory: DEFAULT_MEMORY,
    container: "mongodb",
    user: MONGODB_USER,
    roles: SINGLE_ROLE,
    ports: () => [MONGODB],
    // Any ready member will do: it tells the driver which member is primary.
    services: [
        { suffix: "", ports: [MONGODB], target: { kind: "ready" } },
        { suffix: "-read", ports: [MONGODB], target: { kind: "ready" } },
    ],
    credentials: [
        // The members among themselves. They read it only when they start.
        { key: "keyfile", length: 512, isPermanent: true },
        // quorum: jobs and agents
        { key: "admin-password", length: 32 },
        // The application's user.
        { key: "app-password", length: 32 },
    ],
    reservedNames: [
        {
            // https://www.mongodb.com/docs/manual/reference/method/db.createUser/: rights on `admin` are rights on all databases.
            names: ["admin", "local", "config"],
            reason: "is a database of MongoDB's own, and its owner administrates the whole cluster",
        },
        { names: ["quorum"], reason: "is an account that Quorum uses" },
    ],
    versionForm: /^\d+\.\d+(\.\d+)?$/,
    minimumReplicas: 1,
    rejoinsByJob: true,
    // An even number is fine: one member then has no vote (votersOf).
    votes: () => false,
    validate,
    clusterPerZoneRefusal: () => undefined,
    upgradeRefusal,
    choices: {
        settings: {
            isCaseSensitive: true,
            refusal: settingRefusal,
            taken: "by a restart",
            stored: { [COMPRESSOR.name]: COMPRESSOR.standard },
        },
        users: {
            // A change stream needs only the access `read`.
            rights: ["monitor"],
            emptyDatabase: USERS_DATABASE,
            parameters: { authSource: USERS_DATABASE },
            job: () => ({ own: {} }),
        },
        databases: { hasExtensions: false },
        credentials: {
            job: () => ({ own: {} }),
            effect: "connections go on, and new ones need the new password at once. The members' keyfile stays",
        },
        finalizeUpgrade: {
            series: seriesOf,
            effect: "setFeatureCompatibilityVersion, after which no older series can read the data",
        },
    },
    certificates: { keys: "EC", reloaded: true },
    upgradeCheck,
    configuration,
    folder: path.join(__dirname, "pod"),
    driver: "mongodb",
    member,
    client: () => CLIENT,
    membership: (facts) => ({ own: replicaSetOf(facts) }),
    backup: {
        tools: () => ({ certificates: true, env: ON_EVERY_KERNEL }),
        requests: { cpu: "10m", memory: "256Mi" },
    },
    exporter,
    protocol: {
        name: "mongodb",
        verifying: (authority, spec) => ({
            ...setParameters(spec),
            tls: "true",
            tlsCAFile: authority,
        }),
    },
};
