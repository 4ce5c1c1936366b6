// Keys of the platform `gke`: the Kubernetes cluster that Quorum creates on Google Cloud, and its machines.

import { z } from "zod";
import { asTime, bytes, gcpName } from "../schema";

/** Google's release channels, from the newest releases to the longest support. */
export const CHANNELS = ["RAPID", "REGULAR", "STABLE", "EXTENDED"] as const;

const DAYS = "(MO|TU|WE|TH|FR|SA|SU)";
const TIME = "([01]\\d|2[0-3]):[0-5]\\d";
/** Matches a maintenance window, for example `SA,SU 01:00-07:00`. */
const WINDOW = new RegExp(`^${DAYS}(,${DAYS})* ${TIME}-${TIME}$`);

/** Google's limits for the size of a boot disk, which holds the system and the images. */
const BOOT_DISK = ["10Gi", "64Ti"] as const;
/** Largest number of nodes in one zone. A larger number for one database is a mistake. */
const MAX_COUNT = 50;
/** Google's limit for exclusions of the scope `NO_MINOR_OR_NODE_UPGRADES`. */
const MAX_EXCLUSIONS = 20;

const network = z.cidrv4("must be a network in CIDR notation, for example 10.64.0.0/20");
const instant = z
    .string()
    .regex(
        /^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$/,
        "must be a time in UTC, for example 2026-12-20T00:00:00Z: with other forms, every update would show a change",
    );
const machineType = z
    .string()
    .regex(
        /^[a-z][a-z0-9]*-[a-z0-9-]+$/,
        "must be one of Google's machine types, for example n4-standard-4",
    );

const rangesSchema = z.strictObject({
    /** Addresses of nodes and internal load balancers. */
    nodes: network.default("10.64.0.0/20"),
    /** Addresses of pods: a /24 for each node. */
    pods: network.default("10.68.0.0/16"),
    /** Addresses of Services. */
    services: network.default("10.127.0.0/20"),
});

export const gkeSchema = z.strictObject({
    /**
     * Google Cloud project of all resources.
     *
     * @default `gcp:project`
     */
    project: z
        .string()
        .regex(
            /^([a-z0-9.-]+:)?[a-z][-a-z0-9]{4,28}[a-z0-9]$/,
            "must be the id of a project: 6 to 30 lower-case letters, digits and '-'",
        )
        .optional(),
    /** Release channel. Google upgrades the control plane and the nodes within it. */
    channel: z.enum(CHANNELS).default("STABLE"),
    /**
     * Name of an existing VPC network. Needs `subnetwork`.
     *
     * @default a new network for this cluster
     */
    network: gcpName("the name of a network").optional(),
    /**
     * Name of a subnetwork of `network`, in the zones' region and with access to the Internet (Cloud NAT). Required with
     * `network`.
     */
    subnetwork: gcpName("the name of a subnetwork").optional(),
    /** Address ranges of the cluster, which must not overlap. */
    ranges: rangesSchema.prefault({}),
    /**
     * How the control plane is reached. `dns`: through a DNS name of Google's, from anywhere; IAM checks the access. `public`:
     * through a public address, from `authorizedNetworks`. `private`: only from inside an existing network, which `network`
     * must name; Pulumi must run there.
     */
    endpoint: z.enum(["dns", "public", "private"]).default("dns"),
    /**
     * Networks that may reach the control plane's address. Required with `endpoint: public`.
     *
     * @example ["192.0.2.0/24"]
     */
    authorizedNetworks: z.array(network).default([]),
    /**
     * Days and hours in UTC at which Google may upgrade the cluster. Google requires at least 48 h in any 32 days, in blocks of
     * at least 4 h. In layout `cluster-per-zone` this is the window of the first zone; the other zones follow on later days.
     */
    window: z
        .string()
        .regex(WINDOW, "must be days and hours in UTC, for example SA,SU 01:00-07:00")
        .default("SA,SU 01:00-07:00"),
    /** Periods in which Google does not upgrade the nodes, nor Kubernetes to a new minor release. */
    exclusions: z
        .array(
            z.strictObject({
                /** Name of the exclusion. */
                name: gcpName("a name"),
                /**
                 * Start of the exclusion, in UTC.
                 *
                 * @example 2026-12-20T00:00:00Z
                 */
                from: asTime(instant),
                /**
                 * End of the exclusion, in UTC.
                 *
                 * @example 2027-01-03T00:00:00Z
                 */
                until: asTime(instant),
            }),
        )
        .max(MAX_EXCLUSIONS, `must be at most ${MAX_EXCLUSIONS}`)
        .default([]),
    /**
     * Whether Google and Pulumi refuse to delete the Kubernetes cluster. To delete it, set the key to `false`, run `pulumi up`,
     * and then `pulumi destroy`.
     */
    deletionProtection: z.boolean().default(true),
});

export const machinesSchema = z.strictObject({
    /**
     * Machine type of the members' nodes. Another machine family needs new node pools; the old ones are drained.
     *
     * @example n4-standard-4
     */
    type: machineType,
    /**
     * Number of nodes for members in each zone. Nodes beyond the number of members are spare.
     *
     * @default the number of members in the zone
     */
    count: z
        .int("must be a whole number")
        .min(1, "must be at least 1")
        .max(MAX_COUNT, `must be at most ${MAX_COUNT}`)
        .optional(),
    /** Size of each node's boot disk, as a Kubernetes quantity. */
    bootDisk: bytes("a disk size", "50Gi", BOOT_DISK).default("50Gi"),
    /**
     * Machine type of the system nodes, one in each zone. They run Kubernetes' own pods, jobs and add-ons, but no members.
     *
     * @default `e2-medium`; `e2-standard-2` if a Kubernetes cluster has only one zone, and so only one system node
     * @example e2-standard-2
     */
    system: machineType.optional(),
});

/**
 * The default of `machines.system`. An `e2-medium` has 940m CPU for pods. Google's agents request about 450m on each node, and
 * the DNS service 2 x 260m. Together they need two such nodes (2i2c-org/infrastructure#229, #4131).
 */
export const defaultSystemMachine = (layout: string): string =>
    layout === "multi-zone" ? "e2-medium" : "e2-standard-2";
