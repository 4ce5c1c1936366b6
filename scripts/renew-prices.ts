// `npm run prices -- pricing.yml --commit <id>`: updates the prices in components/rules/gke/price-list.json that come from Google's billing
// catalogue. pricing.yml is the file of github.com/Cyclenerd/google-cloud-pricing-cost-calculator at that commit. Prices from other sources
// stay as they are.

import { readFileSync, writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { format, resolveConfig } from "prettier";
import { parse } from "yaml";
import type { PriceList, RatesOfFamily } from "../components/rules/gke/prices";

const REPOSITORY = "https://github.com/Cyclenerd/google-cloud-pricing-cost-calculator";

type Region = string;

interface Machine {
    readonly cpu: number;
    readonly ram: number;
    /** By region. `hour` is missing where the machine is available only as Spot. */
    readonly cost: Readonly<Record<Region, { hour?: number }>>;
}

interface Costs {
    readonly cost: Readonly<Record<string, { hour?: number; month?: number }>>;
}

/** The parts of pricing.yml that are used. */
interface Catalogue {
    readonly about: { timestamp: number };
    readonly region: Readonly<Record<Region, unknown>>;
    readonly compute: {
        readonly instance: Readonly<Record<string, Machine>>;
        readonly storage: Readonly<Record<string, Costs>>;
        readonly network: { readonly ip: { readonly unused: Costs } };
    };
}

/**
 * The families that suit node pools of databases, and whose price is the sum of a rate per vCPU and a rate per GiB. Left out are machines
 * with graphics processors or disks of their own. Also left out are C2, T2D and T2A: all types of such a family have the same ratio of GiB
 * to vCPUs, so the two rates cannot be computed.
 */
const FAMILIES = "e2 n1 n2 n2d n4 n4a n4d c2d c3 c3d c4 c4a c4d".split(" ");
/** A machine with disks of its own, one without a hypervisor, or one with a shared core, which is too small for Kubernetes. */
const OTHER_MACHINE = /-lssd|-metal|-micro$/;

const DISKS: Readonly<Record<string, string>> = {
    "disks.pd-balanced": "balanced",
    "disks.pd-ssd": "ssd",
    "disks.pd-standard": "hdd",
    "regionalDisks.pd-balanced": "balanced-replicated",
    "regionalDisks.pd-ssd": "ssd-replicated",
    "regionalDisks.pd-standard": "hdd-replicated",
};

/** Rounds to billionths of a dollar, the unit of the catalogue. */
const inNanos = (usd: number): number => Math.round(usd * 1e9) / 1e9;

/** The regions in which a machine is available on demand. */
const regionsOf = ({ cost }: Machine): Region[] =>
    Object.keys(cost)
        .filter((region) => cost[region]!.hour !== undefined)
        .sort();

/** The rates per vCPU and per GiB, computed from the prices of two machines of different shape. */
function ratesOf(one: Machine, other: Machine, region: Region): [number, number] {
    const [first, second] = [one.cost[region]!.hour!, other.cost[region]!.hour!];
    const shape = one.cpu * other.ram - other.cpu * one.ram;
    return [
        inNanos((first * other.ram - second * one.ram) / shape),
        inNanos((one.cpu * second - other.cpu * first) / shape),
    ];
}

/** The rates of a family. Throws unless they yield the price of every machine in every region, to the billionth. */
function familyOf(family: string, { compute }: Catalogue): RatesOfFamily {
    const machines = Object.entries(compute.instance).filter(
        ([type]) => type.startsWith(`${family}-`) && !OTHER_MACHINE.test(type),
    );
    const byShape = machines
        .map(([, machine]) => machine)
        .sort((one, other) => one.ram / one.cpu - other.ram / other.cpu);
    const [leanest, richest] = [byShape[0]!, byShape.at(-1)!];
    const regions = regionsOf(leanest).filter((region) => regionsOf(richest).includes(region));
    const hour = Object.fromEntries(
        regions.map((region) => [region, ratesOf(leanest, richest, region)]),
    );
    for (const [type, machine] of machines) {
        for (const region of new Set([...regions, ...regionsOf(machine)])) {
            const [vcpu, gib] = hour[region] ?? [NaN, NaN];
            const listed = machine.cost[region]?.hour ?? NaN;
            if (!(Math.abs(machine.cpu * vcpu + machine.ram * gib - listed) < 1e-9)) {
                throw new Error(
                    `${type} in ${region} is listed at ${listed} an hour, but by the two rates of its family it costs ` +
                        `${machine.cpu * vcpu + machine.ram * gib}: this family has no rates per vCPU and per GiB.`,
                );
            }
        }
    }
    const types = machines.map(([type, { cpu, ram }]) => [type, [cpu, ram]] as const);
    return { types: Object.fromEntries(types), hour };
}

function byRegion({ cost }: Costs, unit: "hour" | "month", regions: readonly Region[]) {
    const known = regions.filter((region) => cost[region]?.[unit] !== undefined);
    return Object.fromEntries(known.map((region) => [region, cost[region]![unit]!]));
}

/** The price list, with everything from the catalogue updated. */
function renewed(list: PriceList, catalogue: Catalogue, commit: string): PriceList {
    const { compute, region } = catalogue;
    const regions = Object.keys(region).sort();
    const source = "catalogue";
    const disks = Object.entries(DISKS).map(([key, name]) => {
        const usd = byRegion(compute.storage[name]!, "month", regions);
        return [key, { unit: "GiB-month", source, usd }] as const;
    });
    const unused = byRegion(compute.network.ip.unused, "hour", regions);
    return {
        sources: {
            ...list.sources,
            [source]: {
                name: "Google's billing catalogue, by Cyclenerd's pricing.yml",
                date: new Date(catalogue.about.timestamp * 1000).toISOString().slice(0, 10),
                from: `${REPOSITORY}/blob/${commit}/pricing.yml (Apache-2.0, copyright Nils Knieling)`,
            },
        },
        machines: {
            source,
            families: Object.fromEntries(
                FAMILIES.map((family) => [family, familyOf(family, catalogue)]),
            ),
        },
        prices: {
            ...list.prices,
            ...Object.fromEntries(disks),
            "addresses.unused": { unit: "hour", source, usd: unused },
        },
    };
}

async function main(): Promise<void> {
    const { values, positionals } = parseArgs({
        allowPositionals: true,
        options: {
            commit: { type: "string" },
            list: { type: "string", default: "components/rules/gke/price-list.json" },
        },
    });
    const [file] = positionals;
    if (file === undefined || values.commit === undefined) {
        throw new Error("Usage: npm run prices -- <pricing.yml> --commit <commit of that file>");
    }
    const old = JSON.parse(readFileSync(values.list, "utf8")) as PriceList;
    const list = renewed(old, parse(readFileSync(file, "utf8")) as Catalogue, values.commit);
    const options = { ...(await resolveConfig(values.list)), filepath: values.list };
    writeFileSync(values.list, await format(JSON.stringify(list, undefined, 2), options));
}

void main();
