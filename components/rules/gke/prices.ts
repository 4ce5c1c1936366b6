// Prices on Google Cloud: list prices with their sources and dates, and the configured prices that replace them. If an item's
// price has no source, the list has the reason in its place. No price is a guess.

import type { DiskType } from "../../specification/keys/machine-families";
import type { AddressUse, RegionalDiskType } from "../../specification/keys/prices";
import type { ClusterSpec } from "../../specification/spec";
import shipped from "./price-list.json";

/** The complete key `prices`. */
type ConfiguredPrices = NonNullable<ClusterSpec["prices"]>;
/** One configured price. */
type ConfiguredPrice = NonNullable<ConfiguredPrices["secret"]>;

/** The unit of a price. */
type Unit = "hour" | "machine-hour" | "month" | "GiB-month" | "IOPS-month" | "MiB/s-month" | "GiB";

/** The price of an item in US dollars for one unit, with its source; or the reason why it is unknown. */
export type Price = KnownPrice | NoPrice;
export interface KnownPrice {
    readonly usd: number;
    readonly unit: Unit;
    readonly source: string;
    /** Day of the price: `2026-11-30`. Only a configured price may have none. */
    readonly date?: string;
}
interface NoPrice {
    /** Why there is no price. */
    readonly unknown: string;
}

export const isKnown = (price: Price): price is KnownPrice => !("unknown" in price);

/** An item with a price, as the configuration names it below `prices`. */
export type PriceKey =
    | `machines.${string}`
    | `disks.${DiskType}`
    | `regionalDisks.${RegionalDiskType}`
    | `${"iops" | "throughput"}.hyperdisk-balanced`
    | `addresses.${AddressUse}`
    | `traffic.${"nat" | "zones"}`
    | "loadBalancer"
    | "managementFee"
    | "nat"
    | "dnsZone"
    | "secret";

/** The rates of a machine family. All its machine types have the same price for a vCPU, and for a GiB of memory. */
export interface RatesOfFamily {
    /** Machine type -> the vCPUs that are charged (half a vCPU for a shared core), and GiB of memory. */
    readonly types: Readonly<Record<string, readonly number[]>>;
    /** Region -> US dollars an hour for a vCPU, and for a GiB. */
    readonly hour: Readonly<Record<string, readonly number[]>>;
}

type Listed =
    | {
          readonly unit: string;
          readonly source: string;
          /** One price for all regions, or a price for each region. */
          readonly usd: number | Readonly<Record<string, number | undefined>>;
      }
    | { readonly unit: string; readonly unknown: string };

interface Source {
    /** The name that is printed with a price. */
    readonly name: string;
    readonly date: string;
    /** Where exactly the numbers were found. */
    readonly from: string;
}

/** The format of price-list.json. */
export interface PriceList {
    readonly sources: Readonly<Record<string, Source>>;
    readonly machines: {
        readonly source: string;
        readonly families: Readonly<Record<string, RatesOfFamily>>;
    };
    /** By {@link PriceKey}, without machines. */
    readonly prices: Readonly<Record<string, Listed>>;
}

/** All prices: the list, and the configured prices that replace its own. */
export interface PriceTable {
    readonly list: PriceList;
    readonly configured: Readonly<Record<string, ConfiguredPrice | undefined>>;
}

/** The shipped list, and the configured prices that replace its own. */
export function pricesWith(configured: ConfiguredPrices = {}): PriceTable {
    const byKey = Object.entries(configured).flatMap(([key, price]) =>
        isPrice(price)
            ? [[key, price] as const]
            : Object.entries(price).map(([name, one]) => [`${key}.${name}`, one] as const),
    );
    return { list: shipped, configured: Object.fromEntries(byKey) };
}

const isPrice = (value: object): value is ConfiguredPrice => "usd" in value;

/** The price of an item in a region, or of a global item without a region. */
export function priceOf(table: PriceTable, key: PriceKey, region?: string): Price {
    const own = table.configured[key];
    if (own !== undefined) {
        return { ...own, unit: unitOf(table.list, key) };
    }
    const [, machine] = key.split("machines.");
    return machine !== undefined
        ? machinePrice(table.list, machine, region)
        : listPrice(table.list, key, region);
}

const unitOf = ({ prices }: PriceList, key: PriceKey): Unit =>
    (prices[key]?.unit ?? "hour") as Unit;

function machinePrice({ machines, sources }: PriceList, type: string, region?: string): Price {
    const family = Object.values(machines.families).find(({ types }) => Object.hasOwn(types, type));
    if (family === undefined) {
        return { unknown: `the price list has no machine type ${type}` };
    }
    if (region === undefined || !Object.hasOwn(family.hour, region)) {
        return { unknown: `the price list has no ${type} in ${region ?? "no region"}` };
    }
    const [vcpus = NaN, gib = NaN] = family.types[type]!;
    const [perVcpu = NaN, perGib = NaN] = family.hour[region]!;
    const usd = vcpus * perVcpu + gib * perGib;
    return { usd, unit: "hour", ...sourceOf(sources, machines.source) };
}

function listPrice({ prices, sources }: PriceList, key: PriceKey, region?: string): Price {
    const listed = prices[key]!;
    if ("unknown" in listed) {
        return { unknown: listed.unknown };
    }
    const usd = typeof listed.usd === "number" ? listed.usd : listed.usd[region ?? ""];
    return usd === undefined
        ? { unknown: `the price list has none in ${region ?? "no region"}` }
        : { usd, unit: listed.unit as Unit, ...sourceOf(sources, listed.source) };
}

function sourceOf(
    sources: PriceList["sources"],
    source: string,
): Pick<KnownPrice, "source" | "date"> {
    const { name, date } = sources[source]!;
    return { source: name, date };
}
