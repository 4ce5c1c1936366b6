// The monthly costs of a plan: a line for each kind of item in each zone, the sums, and the changes of an update. All functions
// are pure.
//
// Amounts are whole cents. The price of one item is rounded once, and everything else is calculated from it, so that readers
// can check every sum on paper.

import type { DiskType } from "../../specification/keys/machine-families";
import type { AddressUse, RegionalDiskType } from "../../specification/keys/prices";
import {
    isKnown,
    type KnownPrice,
    type Price,
    type PriceKey,
    priceOf,
    type PriceTable,
} from "./prices";

/** Google's month: the 8760 hours of a year, divided by twelve. */
const HOURS_A_MONTH = 730;
/** Largest number of machines for which a NAT gateway is charged (cloud.google.com/nat/pricing). */
const MOST_NAT_MACHINES = 32;
/**
 * IOPS, and throughput in MiB/s, that the price of a hyperdisk-balanced includes
 * (cloud.google.com/compute/disks-image-pricing).
 */
const FREE = { iops: 3000, throughput: 140 } as const;

/** The kinds of items with monthly costs, in the order in which they are listed. */
const COST_KINDS = [
    "node",
    "bootDisk",
    "disk",
    "address",
    "loadBalancer",
    "managementFee",
    "nat",
    "dnsZone",
    "secret",
] as const;
type CostKind = (typeof COST_KINDS)[number];

/** The place of an item: a zone, a whole region, or neither. */
interface Place {
    /** Left out for global items. */
    readonly region?: string;
    /** Left out for regional items. */
    readonly zone?: string;
}

interface Counted extends Place {
    /** The number of these items. */
    readonly count: number;
    /** The purpose, for example `members`. Items with different purposes have separate lines. */
    readonly purpose?: string;
}

type DiskItem = (
    | { readonly type: DiskType; readonly regional?: false }
    /** A regional disk, which is in two zones at once. */
    | { readonly type: RegionalDiskType; readonly regional: true }
) & {
    /** Size in GiB. */
    readonly gib: number;
    /** Provisioned IOPS, for hyperdisks only. Default: what the disk includes. */
    readonly iops?: number;
    /** Provisioned throughput in MiB/s, for hyperdisks only. Default: what the disk includes. */
    readonly throughput?: number;
};

/** An item of a plan with monthly costs. */
export type CostItem = Counted &
    (
        | { readonly kind: "node"; readonly machine: string }
        | (DiskItem & { readonly kind: "disk" | "bootDisk" })
        | { readonly kind: "address"; readonly use: AddressUse }
        /** A gateway, with the number of machines that use it. */
        | { readonly kind: "nat"; readonly machines: number }
        | { readonly kind: "loadBalancer" | "managementFee" | "dnsZone" | "secret" }
    );

/** Items of one kind in one place, with their costs. */
export interface CostLine extends Place {
    readonly kind: CostKind;
    /** Description of one item, for example `disk pd-balanced 100 GiB`. */
    readonly what: string;
    readonly count: number;
    /** Key of the price, below `prices` in the configuration. */
    readonly key: PriceKey;
    readonly price: Price;
    /** Monthly costs in cents, of one item and of all; left out if there is no price. */
    readonly cents?: { readonly each: number; readonly all: number };
}

/** A sum of lines. */
export interface CostSum {
    /** The costs of all items with a price. */
    readonly cents: number;
    /** The number of items without a price. If there are any, the sum is a minimum. */
    readonly withoutPrice: number;
}

/** The lines of one place, with their sum. */
interface CostOfPlace {
    /** Name of the zone, or else of the region, or else `global`. */
    readonly place: string;
    readonly lines: readonly CostLine[];
    readonly sum: CostSum;
}

/** Costs that depend on use, and are in no sum. */
export interface ByUse {
    readonly what: string;
    /** Price of one unit, if it is known. */
    readonly price?: Price;
}

/** The monthly costs of a plan. */
export interface CostReport {
    /** Zones come first, then their region, and global items last. */
    readonly places: readonly CostOfPlace[];
    readonly total: CostSum;
    readonly byUse: readonly ByUse[];
}

/**
 * Calculates the monthly costs of items. Free tiers and discounts are not included. Costs that depend on use are only listed.
 */
export function costOf(items: readonly CostItem[], prices: PriceTable): CostReport {
    const present = items.filter(({ count }) => count > 0);
    const lines = merged(present.flatMap((item) => linesOf(item, prices)));
    const places = [...grouped(lines, placeOf)].map(([place, here]) => ({
        place,
        lines: here,
        sum: sumOf(here),
    }));
    return { places, total: sumOf(lines), byUse: byUseOf(present, prices) };
}

/** All lines of a report. */
export const linesOfReport = ({ places }: CostReport): readonly CostLine[] =>
    places.flatMap(({ lines }) => lines);

const placeOf = ({ zone, region }: Place): string => zone ?? region ?? "global";

function grouped<T>(values: readonly T[], nameOf: (value: T) => string): Map<string, T[]> {
    const groups = new Map<string, T[]>();
    for (const value of values) {
        groups.set(nameOf(value), [...(groups.get(nameOf(value)) ?? []), value]);
    }
    return groups;
}

/** A part of an item with a price of its own, and the number of its units. */
interface Part {
    readonly what: string;
    readonly key: PriceKey;
    readonly units: number;
}

function partsOf(item: CostItem): Part[] {
    switch (item.kind) {
        case "node":
            return [part(`node ${item.machine}`, `machines.${item.machine}`)];
        case "bootDisk":
            return diskParts("boot disk", item);
        case "disk":
            return diskParts("disk", item);
        case "address":
            return [part(ADDRESSES[item.use], `addresses.${item.use}`)];
        case "nat": {
            const charged = Math.min(item.machines, MOST_NAT_MACHINES);
            return [part(`NAT for ${counted(item.machines, "machine")}`, "nat", charged)];
        }
        case "loadBalancer":
            return [part("load balancer", "loadBalancer")];
        case "managementFee":
            return [part("GKE management fee", "managementFee")];
        case "dnsZone":
            return [part("private DNS zone", "dnsZone")];
        case "secret":
            return [part("secret", "secret")];
    }
}

const part = (what: string, key: PriceKey, units = 1): Part => ({ what, key, units });

const ADDRESSES: Readonly<Record<AddressUse, string>> = {
    internal: "address, internal",
    loadBalancer: "address of a load balancer",
    nat: "address of NAT",
    unused: "address, unused",
};

function diskParts(what: string, disk: DiskItem): Part[] {
    const { type, gib, iops = 0, throughput = 0 } = disk;
    const name = `${what} ${type}`;
    if (disk.regional) {
        return [part(`${name} ${gib} GiB in two zones`, `regionalDisks.${disk.type}`, gib)];
    }
    const capacity = part(`${name} ${gib} GiB`, `disks.${disk.type}`, gib);
    if (type !== "hyperdisk-balanced") {
        return [capacity];
    }
    const [faster, wider] = [iops - FREE.iops, throughput - FREE.throughput];
    return [
        capacity,
        part(`${name}: ${faster} IOPS beyond the free ${FREE.iops}`, `iops.${type}`, faster),
        part(
            `${name}: ${wider} MiB/s beyond the free ${FREE.throughput}`,
            `throughput.${type}`,
            wider,
        ),
    ].filter(({ units }) => units > 0);
}

function linesOf(item: CostItem, prices: PriceTable): CostLine[] {
    const { kind, count, purpose } = item;
    return partsOf(item).map(({ what, key, units }) => {
        const price = priceOf(prices, key, item.region);
        const each = isKnown(price) ? monthly(price, units) : undefined;
        return {
            region: item.region,
            zone: item.zone,
            kind,
            what: purpose === undefined ? what : `${what} (${purpose})`,
            count,
            key,
            price,
            ...(each !== undefined && { cents: { each, all: each * count } }),
        };
    });
}

/** The monthly price in cents. */
function monthly({ usd, unit }: KnownPrice, units: number): number {
    const hours = unit === "hour" || unit === "machine-hour" ? HOURS_A_MONTH : 1;
    // Digits after the twelfth are errors of binary fractions, which would round half a cent down: 1.005 * 100 < 100.5.
    return Math.round(Number((usd * units * hours * 100).toPrecision(12)));
}

/** Combines the lines of equal items, and sorts them as they are listed. */
function merged(lines: readonly CostLine[]): CostLine[] {
    return [...grouped(lines, idOf).values()]
        .map(([line, ...more]) =>
            more.reduce((sum, { count }) => withCount(sum, sum.count + count), line!),
        )
        .sort(inOrder);
}

const idOf = ({ region, zone, what, key }: CostLine): string =>
    JSON.stringify([region, zone, what, key]);

const withCount = (line: CostLine, count: number): CostLine => ({
    ...line,
    count,
    ...(line.cents && { cents: { each: line.cents.each, all: line.cents.each * count } }),
});

/** Comes after every name, because no name contains a `~`. */
const LAST = "~";

function inOrder(one: CostLine, other: CostLine): number {
    const [left, right] = [one, other].map(({ region, zone, kind, what }) => [
        region ?? LAST,
        zone ?? LAST,
        COST_KINDS.indexOf(kind),
        what,
    ]);
    const differs = left!.findIndex((value, index) => value !== right![index]);
    return differs === -1 ? 0 : left![differs]! < right![differs]! ? -1 : 1;
}

const sumOf = (lines: readonly CostLine[]): CostSum => ({
    cents: lines.reduce((sum, { cents }) => sum + (cents?.all ?? 0), 0),
    withoutPrice: lines.reduce((sum, { cents, count }) => sum + (cents ? 0 : count), 0),
});

function byUseOf(items: readonly CostItem[], prices: PriceTable): ByUse[] {
    const zones = new Set(items.flatMap(({ zone }) => zone ?? []));
    const regions = [...new Set(items.flatMap(({ region }) => region ?? []))].sort();
    const has = (kind: CostKind) => items.some((item) => item.kind === kind);
    const traffic: (ByUse | false)[] = [
        zones.size > 1 && {
            what: "traffic between zones",
            price: priceOf(prices, "traffic.zones"),
        },
        regions.length > 1 && { what: "traffic between regions" },
        has("nat") && { what: "what NAT carries", price: priceOf(prices, "traffic.nat") },
        has("loadBalancer") && { what: "what load balancers carry" },
        { what: "traffic to the internet" },
    ];
    return traffic.filter((named) => named !== false);
}

/** One line that an update changes. */
interface CostChange {
    readonly place: string;
    readonly what: string;
    readonly before: number;
    readonly after: number;
    /** Change of the monthly costs in cents; left out if there is no price. */
    readonly cents?: number;
}

/** The changes of an update to the monthly costs. */
export interface CostDifference {
    readonly changes: readonly CostChange[];
    /** The sum of all changes with a price. */
    readonly cents: number;
    /** The numbers of added and removed items without a price. */
    readonly withoutPrice: { readonly come: number; readonly go: number };
}

/**
 * Compares the costs before and after an update. Both reports must use the same prices, or a new price list would look like a
 * change of the plan.
 */
export function differenceOf(before: CostReport, after: CostReport): CostDifference {
    const [was, is] = [before, after].map(
        (report) => new Map(linesOfReport(report).map((line) => [idOf(line), line])),
    );
    const changes = [...new Map([...was!, ...is!])]
        .sort(([, one], [, other]) => inOrder(one, other))
        .map(([id, line]) => changeOf(line, was!.get(id), is!.get(id)))
        .filter((change) => change.before !== change.after);
    const unknown = changes.filter(({ cents }) => cents === undefined);
    return {
        changes,
        cents: changes.reduce((sum, { cents }) => sum + (cents ?? 0), 0),
        withoutPrice: {
            come: unknown.reduce((sum, one) => sum + Math.max(0, one.after - one.before), 0),
            go: unknown.reduce((sum, one) => sum + Math.max(0, one.before - one.after), 0),
        },
    };
}

function changeOf(line: CostLine, was?: CostLine, is?: CostLine): CostChange {
    return {
        place: placeOf(line),
        what: line.what,
        before: was?.count ?? 0,
        after: is?.count ?? 0,
        ...(line.cents && { cents: (is?.cents?.all ?? 0) - (was?.cents?.all ?? 0) }),
    };
}

/** A number with its noun, in the singular or the plural. */
export const counted = (count: number, what: string): string =>
    `${count} ${what}${count === 1 ? "" : "s"}`;
