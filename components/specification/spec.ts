// The specification of one database cluster: every key with its type, default and description.

import { z } from "zod";
import { allowanceSchema } from "./allowances";
import { accessSchema, namesSchema } from "./keys/access";
import { backupSchema, originSchema, RCLONE_IMAGE } from "./keys/backup";
import { dynamicKeys } from "./keys/dynamic";
import { gceDiskKeys } from "./keys/gce-disk";
import { defaultSystemMachine, gkeSchema, machinesSchema } from "./keys/gke";
import { kineSchema } from "./keys/kine";
import { localKeys } from "./keys/local";
import { monitoringSchema } from "./keys/monitoring";
import { podSchema } from "./keys/pod";
import { poolerSchema } from "./keys/pooler";
import { pricesSchema } from "./keys/prices";
import { databasesSchema, logicalDecodingSchema, usersSchema } from "./keys/users";
import {
    asText,
    bytes,
    dnsLabel,
    dnsName,
    imageReference,
    isCpu,
    nonEmpty,
    ownName,
    quantity,
    serverSettings,
} from "./schema";

/** Names of the engines. Their definitions are in the registry, `engines/index.ts`. */
export const ENGINE_NAMES = [
    "kaiwudb",
    "cockroachdb",
    "yugabytedb",
    "mongodb",
    "mysql",
    "postgresql",
] as const;
export type EngineName = (typeof ENGINE_NAMES)[number];

/** How members replicate, for engines with a choice. */
const REPLICATIONS = ["group", "async"] as const;
export type Replication = (typeof REPLICATIONS)[number];

/** When a write is acknowledged: once a majority of the members has it, once it has it unless the replicas are away, or at once. */
const DURABILITIES = ["quorum", "preferred", "async"] as const;
export type Durability = (typeof DURABILITIES)[number];

/** Whether members may share a node. */
const SPREADS = ["required", "preferred"] as const;

/** How members are distributed over zones and Kubernetes clusters. */
const LAYOUTS = ["single-zone", "multi-zone", "cluster-per-zone"] as const;

/** Where the Kubernetes cluster comes from. */
export const PLATFORM_NAMES = ["existing", "gke"] as const;

/** Where the disks come from. */
export const DRIVER_NAMES = ["dynamic", "local", "gce-disk"] as const;
export type DriverName = (typeof DRIVER_NAMES)[number];

/** What runs beside the database. */
export const ADDON_NAMES = ["backup", "kine", "monitoring", "pooler"] as const;
export type AddonName = (typeof ADDON_NAMES)[number];

/** From this number of members on, writes wait for a majority by default, because two of three survive the loss of one. */
const QUORUM_REPLICAS = 3;

/** Longest name of a cluster: a pod name, `<cluster>-<zone>-<index>-0`, must fit in a label (63 characters). */
const MAX_NAME_LENGTH = 25;
/** Largest number of members. A larger number is a mistake in the configuration. */
const MAX_REPLICAS = 50;
/** Largest `membershipTimeout`, in seconds: a week. No copy of data takes longer. */
const MAX_TIMEOUT = 7 * 24 * 3600;

/** Largest value of `credentials.rotate`. It leaves room for a date, such as 20270131. */
const MAX_ROTATION = 99_999_999;

/** The smallest and the largest accepted quantities. A value outside of them has a wrong unit, or none. */
const BOUNDS = {
    /** The largest machines on offer have about 2000 cores. */
    cpu: ["10m", "2048"],
    /** No engine starts with less memory than the minimum. No machine on offer has more than the maximum. */
    memory: ["256Mi", "64Ti"],
    /** The minimum has room for the files and logs of a new server. */
    disk: ["1Gi", "1Pi"],
} as const;

/** From this number on, a CPU request without a unit has most likely lost its `m`. */
const MANY_CORES = 200;

/** Default of `agentImage`: Docker's official image of a Node.js release with long-term support. */
export const AGENT_IMAGE = "node:26.15.1-bookworm-slim";

/** Longest name of a zone. The longest zones of today's clouds (`northamerica-northeast1-a`) have 25 characters. */
const MAX_ZONE_LENGTH = 26;
const ZONE_NAME = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/;
/** Name of a zone. A number is accepted as text, because Azure labels nodes without a zone with `0`, `1` or `2`. */
const zoneName = asText(
    z
        .string()
        .max(MAX_ZONE_LENGTH, `must have at most ${MAX_ZONE_LENGTH} characters`)
        .regex(
            ZONE_NAME,
            "must be a zone as nodes carry it in topology.kubernetes.io/zone: lower-case letters, digits and '-'",
        ),
);

/** Whether a specification accepts a text as the name of a zone. */
export const isZoneName = (text: string): boolean => zoneName.safeParse(text).success;

const storageSchema = z.strictObject({
    /**
     * Where the disks come from: `dynamic` (through a StorageClass), `local` (directories on named nodes) or `gce-disk` (disks
     * on Google Cloud, created outside of Kubernetes).
     *
     * @default `gce-disk` on platform `gke`, otherwise `dynamic`
     */
    driver: z.enum(DRIVER_NAMES).optional(),
    /**
     * Smallest size of each member's disk, as a Kubernetes quantity. A disk that has grown beyond it keeps its size, and new members get the
     * size of the largest disk.
     *
     * @example 100Gi
     */
    size: bytes("a disk size", "10Gi", BOUNDS.disk).default("10Gi"),
    /**
     * Largest size to which a disk grows by itself, as a Kubernetes quantity. A member enlarges its disk by a quarter when it is 80 % full,
     * without a restart. A disk never shrinks again. The StorageClass must allow expansion (docs/disks.md).
     *
     * @default none: disks do not grow by themselves
     * @example 500Gi
     */
    maxSize: bytes("a disk size", "500Gi", BOUNDS.disk).optional(),
    ...dynamicKeys,
    ...localKeys,
    ...gceDiskKeys,
    /**
     * What `pulumi destroy` does with the data. `keep`: claims, disks, namespace and credentials stay, and a later stack takes
     * them over with `adopt`. `delete`: all of them are deleted; the driver `local` leaves its directories on the nodes. When scaling removes a member, its claim is always deleted,
     * after its data was moved.
     */
    onDelete: z.enum(["keep", "delete"]).default("keep"),
});

const resourcesSchema = z.strictObject({
    /**
     * CPU request of a member's database container, in cores. The key for a limit is `pod.cpuLimit`.
     *
     * @example 500m
     */
    cpu: quantity("cores, or thousandths of one", "500m or 2", BOUNDS.cpu, isCpu)
        .refine(
            (text) =>
                !(
                    isCpu(text) &&
                    Number(text) >= MANY_CORES &&
                    Number(text) <= Number(BOUNDS.cpu[1])
                ),
            "counts whole cores: write 500m for half a core, or 500000m for 500 cores",
        )
        .default("250m"),
    /**
     * Memory request and limit of a member's database container, as a Kubernetes quantity. The sizes of the engine's caches
     * depend on it. MySQL, MongoDB and KaiwuDB need at least `1Gi`, asynchronous MySQL `640Mi`. A running cluster keeps the
     * default that it was created with.
     *
     * @default `1Gi`; for MongoDB `2Gi`, for CockroachDB and YugabyteDB `4Gi`, for KaiwuDB `8Gi`
     * @example 4Gi
     */
    memory: bytes("memory", "2Gi", BOUNDS.memory).optional(),
});

const databaseName = z
    .string()
    .regex(
        /^[a-z][a-z0-9_]{0,30}$/,
        "must be lower-case letters, digits and '_', at most 31 characters",
    );

const queryName = z
    .string()
    .regex(
        /^[a-z][\w-]{0,62}$/i,
        "must be a name of letters, digits, '_' and '-', such as revenue",
    );

const licenceSchema = z.strictObject({
    /** The organisation that the licence was issued to, exactly as in the licence. */
    organization: z
        .string()
        .max(200, "must have at most 200 characters")
        // Kubernetes would expand what follows a `$` in a container's environment.
        .regex(/^[^\p{C}$]+$/u, "must be one line of text without '$'"),
    /** Name of a Secret that you create in the cluster's namespace, with the licence at the key `licence`. */
    secret: dnsLabel(63),
});

const credentialsSchema = z.strictObject({
    /**
     * Every higher number changes the passwords of all accounts, including the application's, while the cluster runs. Use 1,
     * then 2, or the date. The engine's page says how long the previous password stays valid. Once the key is set, it cannot be
     * lowered or removed.
     *
     * @example 20270131
     */
    rotate: z
        .int("must be a whole number")
        .min(0, "must be at least 0")
        .max(MAX_ROTATION, `must be at most ${MAX_ROTATION}`),
});

/** @internal The package declares only the resulting types, so that type-checking another project does not need zod. */
export const specSchema = z.strictObject({
    /**
     * Name of the cluster, and prefix of the names of its objects.
     *
     * @default the name of the stack, or of the component
     * @example orders
     */
    name: ownName(MAX_NAME_LENGTH),
    /** The database engine. */
    engine: z.enum(ENGINE_NAMES),
    /**
     * Version of the engine. It determines the default image and the allowed upgrades. A running cluster keeps the default that
     * it was created with.
     *
     * @default the newest version that this release of Quorum supports
     * @example 9.7.4
     */
    version: z
        .string()
        .regex(
            /^(0|[1-9]\d{0,3})(\.(0|[1-9]\d{0,3}))*([-+][0-9A-Za-z][0-9A-Za-z.+-]{0,30})?$/,
            "must be a version such as 9.7.4",
        )
        .optional(),
    /**
     * For engines that upgrade in two steps: the release series whose new features are switched on permanently. As long as they
     * are off, the members can go back to the previous release. Set the key when all members have run the new release without
     * problems for a while.
     *
     * @default none
     * @example 26.2
     */
    finalizeUpgrade: z
        .string()
        .regex(/^(0|[1-9]\d{0,3})(\.(0|[1-9]\d{0,3}))*$/, "must be a release series such as 26.2")
        .optional(),
    /**
     * Image of the members.
     *
     * @default the vendor's image of `version`
     * @example registry.example/mysql:9.7.4
     */
    image: imageReference.optional(),
    /**
     * Image in which Quorum's own programs run: the agent beside each member, the jobs, and backups. It must have `node`, release 26 or
     * newer, and `tar` on its PATH. The default is one of Docker's official images.
     */
    agentImage: imageReference.default(AGENT_IMAGE),
    /**
     * Image from which backups and restores take rclone, their client of the object store. It must have a shell, a statically linked
     * `rclone`, and `/etc/ssl/certs/ca-certificates.crt`. The default is the image of rclone's makers.
     */
    rcloneImage: imageReference.default(RCLONE_IMAGE),
    /** When nodes pull images from the registry, as in Kubernetes. */
    imagePullPolicy: z.enum(["Always", "IfNotPresent", "Never"]).default("IfNotPresent"),
    /** Number of members. */
    replicas: z
        .int("must be a whole number")
        .min(1, "must be at least 1")
        .max(MAX_REPLICAS, `must be at most ${MAX_REPLICAS}`)
        .default(3),
    /**
     * Zones of the members, as in the nodes' label `topology.kubernetes.io/zone`. Members are spread over the zones; a change
     * of the list makes members join and leave. `[]` means a Kubernetes cluster without zones, such as one on a laptop: members
     * are spread over its nodes.
     *
     * @default the zones that the nodes have when the cluster is created or grows, or `[]` if they have none
     * @example ["europe-west1-b", "europe-west1-c", "europe-west1-d"]
     */
    zones: z.array(zoneName).max(MAX_REPLICAS, `must be at most ${MAX_REPLICAS}`).optional(),
    /**
     * Whether two members may share a node. `required`: never; a member without a node of its own does not start. `preferred`:
     * only if there are too few nodes; if a shared node is lost, all of its members are lost.
     *
     * @default `required`; `preferred` if `zones` is left out too and there are fewer nodes than members when the cluster is
     * created
     */
    spread: z.enum(SPREADS).optional(),
    /**
     * `multi-zone`: members are spread over the zones. `single-zone`: all members are in one zone. `cluster-per-zone`: each
     * zone has its own Kubernetes cluster, and members reach other zones through load balancers (`access.members`) and DNS
     * names (`names.domain`).
     *
     * @default `multi-zone` if there are several zones, otherwise `single-zone`
     */
    layout: z.enum(LAYOUTS).optional(),
    /**
     * Where Kubernetes comes from: `existing` (an existing cluster, reached through its kubeconfig) or `gke` (a new cluster on
     * Google Cloud, with network, node pools and disks).
     */
    platform: z
        .enum(
            PLATFORM_NAMES,
            "leave quorum:platform out to use an existing Kubernetes cluster. Only gke creates one, on Google Cloud",
        )
        .default("existing"),
    /** Platform `gke`: the Kubernetes cluster and its network. */
    gke: gkeSchema.optional(),
    /** Platform `gke`: the members' machines. */
    machines: machinesSchema.optional(),
    /**
     * Platform `gke`: your own prices, which replace list prices or fill their gaps. They change only the costs that Quorum
     * prints.
     */
    prices: pricesSchema.optional(),
    /**
     * Namespace of the cluster.
     *
     * @default the cluster's name
     */
    namespace: ownName(63).optional(),
    /**
     * Whether Quorum creates the namespace, and deletes it with the cluster unless data is kept. `false`: the namespace exists
     * already and stays; it may have other users, and your login needs no right to create namespaces.
     */
    createNamespace: z.boolean().default(true),
    /** DNS domain of the Kubernetes cluster. */
    clusterDomain: dnsName("a DNS domain, such as cluster.local").default("cluster.local"),
    /** The members' disks. */
    storage: storageSchema.prefault({}),
    /** CPU and memory of each member. */
    resources: resourcesSchema.prefault({}),
    /** Requirements of your Kubernetes cluster for every pod: members, jobs and add-ons. */
    pod: podSchema.prefault({}),
    /**
     * Settings of the database server, for engines that take them (MySQL, PostgreSQL, MongoDB). Quorum refuses settings that its
     * guarantees depend on, and settings of MySQL and MongoDB that may do harm (docs/engines). Their members are restarted one
     * by one. PostgreSQL applies most settings at once; for the others, its members are restarted in place, one by one.
     *
     * @default the engine's own settings
     * @example { max_connections: 500 }
     */
    settings: serverSettings.optional(),
    /**
     * The preferred leader. The job that forms or scales the cluster moves leadership to this member. PostgreSQL and MongoDB do not
     * move it back by themselves after a failover or a restart.
     *
     * @default the first member by name
     * @example orders-b-0
     */
    primary: nonEmpty.optional(),
    /**
     * How members replicate, for engines with a choice (MySQL). `group`: the members vote, and elect a new primary if theirs is
     * lost. `async`: the configuration determines the primary.
     *
     * @default `group`
     */
    replication: z.enum(REPLICATIONS).optional(),
    /**
     * When a write is acknowledged, for engines with a choice. `quorum`: once a majority of the members has it on disk, so that
     * the loss of any one machine loses no write. `preferred`: the same, but a primary without replicas goes on alone after 4 s, and no
     * replica replaces it by itself until one has caught up. `async`: once the primary has it; if the primary is lost, writes
     * that the replicas had not received yet are lost too.
     *
     * @default `quorum` for three or more members, otherwise `preferred`
     */
    durability: z.enum(DURABILITIES).optional(),
    /**
     * Runs members as root in privileged containers, and jobs as root, and allows such pods in the namespace. For engines whose
     * vendor's image may need it (KaiwuDB); refused for all others.
     */
    privileged: z.boolean().default(false),
    /** The licence, for engines that have one (CockroachDB). Without it, the vendor's free terms apply. */
    licence: licenceSchema.optional(),
    /** The passwords of the cluster's accounts, for engines that can change them while they run (MySQL, PostgreSQL, MongoDB, KaiwuDB). */
    credentials: credentialsSchema.optional(),
    /** How many members may be down at once. Upgrades and the disruption budget observe this limit. */
    maxUnavailable: z.int("must be a whole number").min(1, "must be at least 1").default(1),
    /** Name of the application's database and of its user. */
    database: databaseName.default("app"),
    /**
     * Further databases by name, for MySQL, PostgreSQL, MongoDB and KaiwuDB. An entry with the name of `database` gives that one extensions. A
     * database that is taken out is never dropped: it stays with its data.
     *
     * @default none
     * @example { billing: { extensions: ["pg_trgm"] } }
     */
    databases: databasesSchema.optional(),
    /**
     * Further users by name, for MySQL, PostgreSQL, MongoDB and KaiwuDB. Each gets a generated password, a Secret and an output. An account that
     * exists already is taken over: it gets that password, and only these rights. A user that is taken out is locked, and its tables stay.
     *
     * @default none
     * @example { billing: { access: { billing: "owner" }, namespaces: ["billing"] } }
     */
    users: usersSchema.optional(),
    /**
     * PostgreSQL: logical decoding, for change data capture and logical replication. Setting the key restarts each server once in its
     * pod, with `wal_level` `logical`. That level stays if the key is removed.
     *
     * @default none
     */
    logicalDecoding: logicalDecodingSchema.optional(),
    /**
     * Name of a second database for the application, for engines that keep time series in separate databases (KaiwuDB). The
     * application's user has all rights in it.
     *
     * @default none
     * @example metrics
     */
    timeSeriesDatabase: databaseName.optional(),
    /**
     * Time limit of the membership job, which forms the cluster, adds members and removes them. It is in seconds, and counted
     * from the start of the job or from the last time that data moved. Each member must also become ready within this time.
     * Raise the limit if copying the data to a new member takes longer. Other jobs and the add-ons have at least this time to
     * pull their images.
     */
    membershipTimeout: z
        .int("must be a whole number")
        .min(60, "must be at least 60 seconds")
        .max(MAX_TIMEOUT, `must be at most ${MAX_TIMEOUT} seconds, a week`)
        .default(1800),
    /**
     * What runs beside the database. `backup`: archives the data in an object store, so that a new cluster can start
     * from it (`origin`). `kine`: an etcd endpoint for a Kubernetes control plane, with its data in a separate
     * database of this cluster. Removing the add-on stops Kine and keeps that database. `pooler`: PgBouncer in front of
     * PostgreSQL. During a planned switchover, its clients keep their connections and lose no transaction. `monitoring`: objects for
     * your Prometheus and Grafana, with alerts, a dashboard and the engine's exporter.
     *
     * @example ["pooler"]
     */
    addons: z.array(z.enum(ADDON_NAMES)).default([]),
    /** Settings of the add-on `backup`. */
    backup: backupSchema.optional(),
    /** Settings of the add-on `kine`. */
    kine: kineSchema.optional(),
    /** Settings of the add-on `monitoring`. */
    monitoring: monitoringSchema.optional(),
    /** Settings of the add-on `pooler`. */
    pooler: poolerSchema.optional(),
    /** Access to the database from outside of Kubernetes. By default there is none. A change restarts no member. */
    access: accessSchema.prefault({}),
    /** The members' DNS names outside of Kubernetes. */
    names: namesSchema.prefault({}),
    /** Where the first data of a new cluster comes from, for MySQL and PostgreSQL. Without it, the cluster starts empty. */
    origin: originSchema.optional(),
    /**
     * `required`: a change of `version` or `image` is refused unless `quorum rehearse` has passed for it in the last 7 days. A
     * rehearsal that has failed refuses its change with either value. For MySQL and PostgreSQL (docs/rehearse.md).
     *
     * @default `optional`
     */
    rehearse: z.enum(["optional", "required"]).optional(),
    /**
     * Your own queries by name. A rehearsal runs each as the application's user, before and after the change. It fails if an
     * answer differs.
     *
     * @default none
     * @example { revenue: "SELECT sum(total) FROM orders" }
     */
    rehearsalQueries: z.record(queryName, nonEmpty).optional(),
    /** Takes over what an earlier stack kept (`storage.onDelete: keep`): namespace, claims and credentials. Refused if nothing was kept. */
    adopt: z.boolean().default(false),
    /**
     * Refusals to override, each copied from the message of the refusal. An entry allows that one change and no other.
     *
     * @example ["version:9.7.4->9.7.1"]
     */
    allowChanges: z.array(allowanceSchema).default([]),
});

/** A specification as users write it: every key with a default may be left out. docs/configuration.md describes each key. */
export type ClusterSpecInput = z.input<typeof specSchema>;

/**
 * A specification with all defaults that do not depend on the engine. Specifications that an older release of Quorum has stored
 * have this type too.
 */
export type ClusterSpec = Omit<
    ParsedSpec,
    "layout" | "machines" | "namespace" | "spread" | "storage" | "zones"
> & {
    zones: string[];
    spread: (typeof SPREADS)[number];
    layout: (typeof LAYOUTS)[number];
    machines?: (NonNullable<ParsedSpec["machines"]> & { system: string }) | undefined;
    namespace: string;
    storage: ParsedSpec["storage"] & { driver: DriverName };
};

type ParsedSpec = z.output<typeof specSchema>;

/**
 * A complete specification: it has every default, including `replication` and `durability` for engines with a choice. It
 * consists of plain values only, because it determines the topology. This release accepts it unchanged, and so do later
 * releases with other defaults.
 */
export type CompleteSpec = ClusterSpec & {
    version: string;
    image: string;
    resources: { memory: string };
};

/**
 * The keys that a pod may depend on. All other keys (members, zones, disks, add-ons, limits) can change without a restart: code
 * that makes a pod depend on one of them does not compile.
 */
export type PodSpec = Pick<
    CompleteSpec,
    | "name"
    | "engine"
    | "namespace"
    | "clusterDomain"
    | "database"
    | "version"
    | "image"
    | "agentImage"
    | "imagePullPolicy"
    | "replication"
    | "resources"
    | "pod"
    | "settings"
    | "privileged"
    | "platform"
    | "spread"
>;

/** The replication of a specification, or its default. */
export function replicationOf(spec: Pick<ClusterSpec, "replication">): Replication {
    return spec.replication ?? "group";
}

/** The durability of a specification, or its default. */
export function durabilityOf(spec: Pick<ClusterSpec, "durability" | "replicas">): Durability {
    return spec.durability ?? (spec.replicas >= QUORUM_REPLICAS ? "quorum" : "preferred");
}

/** Adds the defaults that follow from other keys. */
export function withDerived(parsed: ParsedSpec): ClusterSpec {
    const { machines, namespace, storage, zones = [], spread = "required", ...rest } = parsed;
    const layout = parsed.layout ?? (zones.length > 1 ? "multi-zone" : "single-zone");
    return {
        ...rest,
        zones,
        spread,
        ...(machines && {
            machines: { ...machines, system: machines.system ?? defaultSystemMachine(layout) },
        }),
        ...(rest.platform === "gke" && { gke: rest.gke ?? gkeSchema.parse({}) }),
        storage: { ...storage, driver: storage.driver ?? defaultDriver(rest.platform) },
        ...(rest.addons.includes("kine") && { kine: rest.kine ?? kineSchema.parse({}) }),
        ...(rest.addons.includes("monitoring") && {
            monitoring: rest.monitoring ?? monitoringSchema.parse({}),
        }),
        ...(rest.addons.includes("pooler") && { pooler: rest.pooler ?? poolerSchema.parse({}) }),
        layout,
        namespace: namespace ?? rest.name,
    };
}

/** The storage driver of a configuration that names none. */
export const defaultDriver = (platform: unknown): DriverName =>
    platform === "gke" ? "gce-disk" : "dynamic";

/** All top-level keys of a specification, for reading the configuration and for the documentation. */
export const SPEC_KEYS: readonly string[] = Object.keys(specSchema.shape);
