// Keys of `prices`: the user's own prices, which replace list prices. Every program loads this file, so it contains no price
// list.

import { z } from "zod";
import { DISK_TYPES } from "./machine-families";
import { nonEmpty } from "../schema";

/** Types of regional disks, which are in two zones at once. */
export const REGIONAL_DISK_TYPES = [
    "hyperdisk-balanced-high-availability",
    "pd-balanced",
    "pd-ssd",
    "pd-standard",
] as const;
export type RegionalDiskType = (typeof REGIONAL_DISK_TYPES)[number];

/** The uses of an address. */
const ADDRESS_USES = ["internal", "loadBalancer", "nat", "unused"] as const;
export type AddressUse = (typeof ADDRESS_USES)[number];

const priceSchema = z.strictObject({
    /** Price of one unit in US dollars. Each key says which unit. */
    usd: z.preprocess(
        // `pulumi config set --path` stores every number that is not whole as text.
        (value: number | string) =>
            typeof value === "string" && /^\d+(\.\d+)?$/.test(value) ? Number(value) : value,
        z.number().min(0, "must not be negative"),
    ),
    /** Source of the price, for example a contract. */
    source: nonEmpty.default("configuration"),
    /**
     * Day of the price. A price without a day is never reported as old.
     *
     * @default none
     * @example 2026-11-30
     */
    date: z.iso.date('must be a day such as "2026-11-30", in quotes').optional(),
});

const pricesOf = <Name extends string>(names: readonly Name[]) =>
    z.strictObject(
        Object.fromEntries(names.map((name) => [name, priceSchema.optional()])) as Record<
            Name,
            z.ZodOptional<typeof priceSchema>
        >,
    );

const machineType = z
    .string()
    .regex(
        /^[a-z][a-z0-9]*(-[a-z0-9]+)+$/,
        "must be a machine type of Google Cloud, for example e2-standard-4",
    );

/**
 * Prices that replace those of the shipped list, in all regions. They change only the costs that Quorum prints.
 *
 * @internal
 * @example
 *     quorum:prices:
 *       disks:
 *         hyperdisk-balanced: { usd: 0.09, source: contract of May, date: "2026-05-01" }
 */
export const pricesSchema = z.strictObject({
    /**
     * Machine type -> hourly price.
     *
     * @default list prices
     * @example { "n4-standard-4": { usd: 0.19 } }
     */
    machines: z.record(machineType, priceSchema).optional(),
    /** Disk type -> monthly price of one GiB. */
    disks: pricesOf(DISK_TYPES).optional(),
    /** Type of a regional disk, which is in two zones at once -> monthly price of one GiB, for both copies together. */
    regionalDisks: pricesOf(REGIONAL_DISK_TYPES).optional(),
    /** Disk type -> monthly price of one IOPS, beyond those included with the disk. */
    iops: pricesOf(["hyperdisk-balanced"]).optional(),
    /** Disk type -> monthly price of one MiB/s, beyond those included with the disk. */
    throughput: pricesOf(["hyperdisk-balanced"]).optional(),
    /** Hourly price of one load balancer, which is one forwarding rule. */
    loadBalancer: priceSchema.optional(),
    /** Use of an address (internal, load balancer, NAT, or reserved but unused) -> its hourly price. */
    addresses: pricesOf(ADDRESS_USES).optional(),
    /** Hourly price of one Kubernetes cluster. */
    managementFee: priceSchema.optional(),
    /** Hourly price of NAT for one machine. */
    nat: priceSchema.optional(),
    /** Hourly price of one private DNS zone. */
    dnsZone: priceSchema.optional(),
    /** Monthly price of one version of a secret. */
    secret: priceSchema.optional(),
    /** Price of one GiB of traffic, through NAT or between two zones of a region. */
    traffic: pricesOf(["nat", "zones"]).optional(),
});
