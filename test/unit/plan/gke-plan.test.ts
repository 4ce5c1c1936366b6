// The planner of platform gke: the resources on Google Cloud as plain values, for any number of zones and members.
// The tests do not prove that Google accepts them.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
    staggeredWindows,
    readWindow,
    recurring,
} from "../../../components/plan/gke-maintenance.js";
import { gkePlanOf, memberNodesIn } from "../../../components/plan/gke.js";
import { linesOfReport } from "../../../components/rules/gke/cost.js";
import { costOfPlan } from "../../../components/rules/gke/plan-cost.js";
import { isAligned, overlap, rangeAfter } from "../../../components/specification/ranges.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { ENGINE_NAMES, type ClusterSpecInput } from "../../../components/specification/spec.js";

const ZONES = ["a", "b", "c", "d", "e"].map((letter) => `europe-west1-${letter}`);

const planned = (over: Partial<ClusterSpecInput> = {}) => {
    const accepted = acceptSpec({
        name: "orders",
        engine: "mysql",
        replication: "async",
        zones: ZONES.slice(0, 3),
        platform: "gke",
        gke: { project: "acme-prod" },
        machines: { type: "n4-standard-4" },
        ...over,
    });
    return { ...accepted, gke: gkePlanOf(accepted.spec, accepted.plan) };
};

/** The settings for one Kubernetes cluster in each zone. */
const PER_ZONE = {
    layout: "cluster-per-zone",
    names: { domain: "db.example.com" },
    access: { members: { type: "LoadBalancer" } },
} as const;

/** 1 to 5 zones, 1 to 9 members, all layouts, and names up to the longest that the rules accept. */
const anyShape = fc
    .record({
        zones: fc.integer({ min: 1, max: 5 }).map((count) => ZONES.slice(0, count)),
        replicas: fc.integer({ min: 1, max: 9 }),
        name: fc.stringMatching(/^[a-z][a-z0-9]{0,22}$/),
        engine: fc.constantFrom(...ENGINE_NAMES),
        isPerZone: fc.boolean(),
    })
    .map(({ isPerZone, ...shape }) => ({
        ...shape,
        ...(isPerZone && PER_ZONE),
        ...(isPerZone && shape.engine === "mysql" && { replication: "async" as const }),
    }));

/** The plan, or undefined if the general rules refuse the shape (an even number of voters, a reserved name). */
function tryPlan(shape: Partial<ClusterSpecInput>) {
    try {
        return planned({ replication: undefined, ...shape });
    } catch {
        return undefined;
    }
}

describe("for any zones and members", () => {
    test("names are within Google's limits and unique", async () => {
        await fc.assert(
            fc.property(anyShape, (shape) => {
                const found = tryPlan(shape);
                fc.pre(found !== undefined);
                const { gke } = found;
                const unique = (names: readonly string[]) => {
                    expect(new Set(names).size).toBe(names.length);
                };
                for (const { name } of gke.clusters) {
                    expect(name.length).toBeLessThanOrEqual(40);
                }
                for (const { name } of gke.pools) {
                    expect(name).toMatch(/^[a-z][-a-z0-9]{0,38}$/);
                }
                for (const { name } of gke.disks) {
                    expect(name).toMatch(/^[a-z][-a-z0-9]{0,62}$/);
                }
                expect(gke.account).toMatch(/^[a-z][-a-z0-9]{4,28}[a-z0-9]$/);
                unique(gke.pools.map(({ cluster, name }) => `${cluster}/${name}`));
                unique(gke.pools.map(({ resource }) => resource));
                unique(gke.disks.map(({ id }) => id));
            }),
        );
    });

    test("there is one cluster, or one in each zone", async () => {
        await fc.assert(
            fc.property(anyShape, (shape) => {
                const found = tryPlan(shape);
                fc.pre(found !== undefined);
                const { clusters } = found.gke;
                const isPerZone = found.spec.layout === "cluster-per-zone";
                expect(clusters.map(({ zones }) => zones)).toEqual(
                    isPerZone ? shape.zones.map((zone) => [zone]) : [shape.zones],
                );
                expect(clusters.map(({ location }) => location)).toEqual(
                    isPerZone ? shape.zones : ["europe-west1"],
                );
            }),
        );
    });

    test("adding or removing a zone changes no other zone's cluster", () => {
        const plans = ([0, 1, 2] as const).map((left) => {
            const zones = ZONES.slice(0, 4).filter((_, at) => at !== left + 1);
            return planned({ ...PER_ZONE, zones, replicas: 3 }).gke.clusters;
        });
        for (const clusters of plans) {
            for (const cluster of clusters) {
                for (const other of plans.flat().filter(({ name }) => name === cluster.name)) {
                    // The maintenance window may be another one.
                    expect({ ...other, window: cluster.window }).toEqual(cluster);
                }
            }
        }
    });

    test("ranges are disjoint", async () => {
        await fc.assert(
            fc.property(anyShape, (shape) => {
                const found = tryPlan(shape);
                fc.pre(found !== undefined);
                const { network } = found.gke;
                const ranges = [network!.nodes, ...network!.secondary.map(({ range }) => range)];
                ranges.forEach((one, position) => {
                    expect(isAligned(one)).toBe(true);
                    for (const other of ranges.slice(0, position)) {
                        expect(overlap(one, other)).toBe(false);
                    }
                });
            }),
        );
    });

    test("each zone has one system node, and a pool with a node for each member", async () => {
        await fc.assert(
            fc.property(anyShape, (shape) => {
                const found = tryPlan(shape);
                fc.pre(found !== undefined);
                const { gke, plan } = found;
                expect(gke.pools.map(({ zone, purpose }) => `${zone} ${purpose}`)).toEqual(
                    shape.zones.flatMap((zone) => [`${zone} system`, `${zone} member`]),
                );
                for (const pool of gke.pools) {
                    const needed = pool.purpose === "system" ? 1 : memberNodesIn(plan, pool.zone);
                    expect(pool.count).toBe(needed);
                }
            }),
        );
    });

    test("each member has a disk in its zone, and none of three zones holds a majority", async () => {
        await fc.assert(
            fc.property(anyShape, (shape) => {
                const found = tryPlan(shape);
                fc.pre(found !== undefined);
                const { gke, plan } = found;
                expect(gke.disks.map(({ name, zone }) => [name, zone])).toEqual(
                    plan.members.map(({ name, zone }) => [name, zone]),
                );
                const voters = plan.ofRole("member");
                if (shape.zones.length >= 3 && voters.length >= 3) {
                    for (const zone of shape.zones) {
                        const here = voters.filter((member) => member.zone === zone).length;
                        // With an even number of members, half of them has no majority of the votes.
                        const half = voters.length / 2;
                        expect(here).toBeLessThanOrEqual(Math.floor(half));
                    }
                }
            }),
        );
    });

    test("the cost is the sum of its lines, and counts items without a price", async () => {
        await fc.assert(
            fc.property(
                anyShape,
                fc.constantFrom("n2-standard-4", "n4-standard-4"),
                (shape, type) => {
                    const found = tryPlan({ ...shape, machines: { type } });
                    fc.pre(found !== undefined);
                    const { total, places } = costOfPlan(found.spec, found.gke);
                    const lines = places.flatMap((place) => place.lines);
                    const cents = lines.reduce((sum, line) => sum + (line.cents?.all ?? 0), 0);
                    const unknown = lines.filter((line) => line.cents === undefined);
                    expect(total.cents).toBe(cents);
                    expect(total.withoutPrice).toBe(
                        unknown.reduce((sum, { count }) => sum + count, 0),
                    );
                    // Sources disagree about the prices of a hyperdisk and of a load balancer.
                    const isPerZone = found.spec.layout === "cluster-per-zone";
                    expect(total.withoutPrice > 0).toBe(type.startsWith("n4") || isPerZone);
                    const counted = (kind: string) =>
                        lines
                            .filter((line) => line.kind === kind)
                            .reduce((sum, { count }) => sum + count, 0);
                    expect(counted("node")).toBe(
                        found.gke.pools.reduce((sum, { count }) => sum + count, 0),
                    );
                    expect(counted("disk")).toBe(found.plan.members.length);
                },
            ),
        );
    });

    test("the order of the zones in the configuration changes nothing", async () => {
        await fc.assert(
            fc.property(anyShape, (shape) => {
                const found = tryPlan(shape);
                fc.pre(found !== undefined);
                const turned = tryPlan({ ...shape, zones: [...shape.zones].reverse() });
                expect(turned!.gke).toEqual(found.gke);
            }),
        );
    });
});

describe("a zone that leaves or comes back", () => {
    test("finds its ranges in the network, which stays the same when zones change", () => {
        const networkOf = (zones: string[]) => planned({ ...PER_ZONE, zones, replicas: 3 }).gke;
        const [before, after] = [networkOf(ZONES.slice(0, 3)), networkOf([ZONES[0]!, ZONES[3]!])];
        expect(after.network).toEqual(before.network);
        expect(after.peerRanges).toEqual(before.peerRanges);
    });

    test("gets no ranges that are taken", () => {
        const { gke } = planned({
            ...PER_ZONE,
            gke: { project: "acme-prod", ranges: { services: "10.72.0.0/20" } },
        });
        // The pods of the fifth zone would have 10.72.0.0/16.
        expect(gke.network!.secondary.map(({ name }) => name)).toEqual(
            ["a", "b", "c", "d", "f"].flatMap((letter) =>
                ["pods", "services"].map((what) => `orders-${letter}-${what}`),
            ),
        );
    });

    test("admits only its own ranges and peerRanges in an existing network", () => {
        const { gke } = planned({
            ...PER_ZONE,
            gke: { project: "acme-prod", network: "shared", subnetwork: "shared" },
            access: { ...PER_ZONE.access, peerRanges: ["10.0.0.0/20"] },
        });
        expect(gke.peerRanges).toEqual([
            ...["10.68.0.0/16", "10.69.0.0/16", "10.70.0.0/16"],
            "10.0.0.0/20",
        ]);
    });
});

describe("a pool", () => {
    test("of the system has room for all system pods, even if a Kubernetes cluster has one node for them", () => {
        const systemOf = (over: Partial<ClusterSpecInput>) => {
            const { gke } = planned(over);
            const pools = gke.pools.filter(({ purpose }) => purpose === "system");
            return [...new Set(pools.map(({ machineType }) => machineType))];
        };
        expect(systemOf({})).toEqual(["e2-medium"]);
        expect(systemOf({ zones: ZONES.slice(0, 1) })).toEqual(["e2-standard-2"]);
        expect(systemOf(PER_ZONE)).toEqual(["e2-standard-2"]);
        const machines = { type: "n4-standard-4", system: "e2-highcpu-4" };
        expect(systemOf({ ...PER_ZONE, machines })).toEqual(["e2-highcpu-4"]);
    });

    const poolsOf = (type: string) =>
        planned({ machines: { type } })
            .gke.pools.filter(({ purpose }) => purpose === "member")
            .map(({ resource }) => resource);
    test("stays within a machine family; for another family a new pool comes first, and then the old one is removed", () => {
        expect(poolsOf("n4-standard-8")).toEqual(poolsOf("n4-highmem-4"));
        expect(poolsOf("n4-standard-8")).not.toEqual(poolsOf("c4-standard-8"));
    });
    test("of YugabyteDB has one node for a master and a tserver: only members of the same role stay apart", () => {
        const { gke } = planned({ engine: "yugabytedb", replication: undefined });
        expect(gke.pools.filter(({ purpose }) => purpose === "member")).toMatchObject([
            { count: 1 },
            { count: 1 },
            { count: 1 },
        ]);
        expect(gke.disks).toHaveLength(6);
    });
});

describe("access from outside", () => {
    const lines = (over: Partial<ClusterSpecInput>) => {
        const { spec, gke } = planned({ replicas: 4, ...over });
        return linesOfReport(costOfPlan(spec, gke))
            .filter(({ kind, key }) => kind === "loadBalancer" || key === "addresses.loadBalancer")
            .map(({ what, count }) => `${count} ${what}`);
    };
    const door = { type: "LoadBalancer" as const, sourceRanges: ["192.0.2.0/24"] };
    test("costs a load balancer for each member and each Service, and an address for each one on the Internet", () => {
        expect(lines({})).toEqual([]);
        expect(lines({ access: { members: { ...door, type: "NodePort" } } })).toEqual([]);
        expect(lines({ access: { members: door } })).toEqual(["4 load balancer (members)"]);
        expect(lines({ access: { members: door, clients: { ...door, internal: false } } })).toEqual(
            [
                "2 address of a load balancer (clients)",
                "2 load balancer (clients)",
                "4 load balancer (members)",
            ],
        );
    });
    test("costs nothing for masters, which serve no clients", () => {
        const yugabytedb = { engine: "yugabytedb" as const, replication: undefined };
        expect(lines({ ...yugabytedb, access: { members: door } })).toEqual([
            "4 load balancer (members)",
        ]);
    });
});

describe("a disk", () => {
    const disk = (over: Partial<ClusterSpecInput>) => planned(over).gke.disks[0]!;
    test("has the type of the machine family, unless the configuration names one", () => {
        expect(disk({})).toMatchObject({ type: "hyperdisk-balanced", gib: 10 });
        expect(disk({ machines: { type: "n2-standard-4" } }).type).toBe("pd-balanced");
        expect(
            disk({
                machines: { type: "n2-standard-4" },
                storage: { disk: { type: "pd-ssd" }, size: "1Ti" },
            }),
        ).toMatchObject({ type: "pd-ssd", gib: 1024 });
    });
    test("has the id that Google's CSI driver gives its volume", () => {
        expect(disk({}).id).toBe(
            "projects/acme-prod/zones/europe-west1-a/disks/orders-europe-west1-a-0",
        );
        const regional = disk({
            zones: ZONES.slice(0, 1),
            replicas: 1,
            machines: { type: "n2-standard-4" },
            storage: { disk: { replicaZone: "europe-west1-b" } },
        });
        expect(regional.id).toBe(
            "projects/acme-prod/regions/europe-west1/disks/orders-europe-west1-a-0",
        );
    });
});

test("a range follows another of the same size, as long as there are addresses", () => {
    expect(rangeAfter("10.68.0.0/16", 2)).toBe("10.70.0.0/16");
    expect(rangeAfter("10.127.0.0/20", 1)).toBe("10.127.16.0/20");
    expect(rangeAfter("172.16.64.0/28", 16)).toBe("172.16.65.0/28");
    expect(rangeAfter("255.255.0.0/16", 1)).toBeUndefined();
    expect(overlap("10.0.0.0/8", "10.200.0.0/16")).toBe(true);
    expect(overlap("10.68.0.0/16", "10.69.0.0/16")).toBe(false);
    expect(isAligned("10.64.0.1/20")).toBe(false);
});

test("a maintenance window begins on its first day of the week, in UTC", () => {
    expect(recurring(readWindow("SU,SA 01:00-07:00"))).toEqual({
        startTime: "2026-01-10T01:00:00Z",
        endTime: "2026-01-10T07:00:00Z",
        recurrence: "FREQ=WEEKLY;BYDAY=SU,SA",
    });
    expect(recurring(readWindow("MO,TU,WE 22:30-04:30"))).toMatchObject({
        startTime: "2026-01-05T22:30:00Z",
        endTime: "2026-01-06T04:30:00Z",
    });
    expect(recurring(readWindow("WE 03:00-03:00")).endTime).toBe("2026-01-08T03:00:00Z");
});

describe("the windows of several clusters", () => {
    const windowsOf = (text: string, count: number) =>
        staggeredWindows(readWindow(text), count).map((each) => {
            const { startTime, endTime, recurrence } = recurring(each);
            const hours = [startTime, endTime].map((time) => time.slice(11, 16)).join("-");
            return `${recurrence.replace(/.*=/, "")} ${hours}`;
        });

    test("have the same hours on other days, and other hours if no days are left", () => {
        expect(windowsOf("SA,SU 01:00-07:00", 4)).toEqual([
            "SA,SU 01:00-07:00",
            "MO,TU 01:00-07:00",
            "WE,TH 01:00-07:00",
            "SA,SU 08:00-14:00",
        ]);
        expect(windowsOf("MO,TU,WE,TH,FR,SA,SU 22:00-02:00", 3)).toEqual([
            "MO,TU,WE,TH,FR,SA,SU 22:00-02:00",
            "TU,WE,TH,FR,SA,SU,MO 03:00-07:00",
            "TU,WE,TH,FR,SA,SU,MO 08:00-12:00",
        ]);
    });

    test("never overlap, nor begin within the hour in which Google finishes its work", async () => {
        const DAYS = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];
        const HOURS_OF_A_WEEK = 7 * 24;
        await fc.assert(
            fc.property(
                fc.subarray(DAYS, { minLength: 1 }),
                fc.integer({ min: 0, max: 23 }),
                fc.integer({ min: 4, max: 24 }),
                fc.integer({ min: 1, max: 4 }),
                (days, from, length, count) => {
                    const hour = (at: number) => `${String(at % 24).padStart(2, "0")}:00`;
                    const text = `${days.join(",")} ${hour(from)}-${hour(from + length)}`;
                    const windows = staggeredWindows(readWindow(text), count);
                    expect(windows[0]).toEqual(readWindow(text));
                    const taken = windows.flatMap((window) => {
                        const { startTime, endTime, recurrence } = recurring(window);
                        const lasts = (Date.parse(endTime) - Date.parse(startTime)) / 3_600_000;
                        const begins = Number(startTime.slice(11, 13));
                        const hours = recurrence
                            .replace(/.*=/, "")
                            .split(",")
                            .flatMap((day) =>
                                Array.from(
                                    { length: lasts + 1 },
                                    (_, more) =>
                                        (DAYS.indexOf(day) * 24 + begins + more) % HOURS_OF_A_WEEK,
                                ),
                            );
                        return [...new Set(hours)];
                    });
                    expect(new Set(taken).size).toBe(taken.length);
                },
            ),
        );
    });
});
