// Configurations and changes that platform gke refuses or announces. The tests do not prove that Google agrees.
import { describe, expect, test } from "vitest";
import { withPackageConfig } from "../../../components/specification/config.js";
import { without } from "../../../components/specification/input.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { findChanges, refusals } from "../../../components/rules/changes.js";
import { ChangeRefusedError } from "../../../components/rules/remarks.js";
import type { ClusterSpecInput } from "../../../components/specification/spec.js";
import { refusalLines } from "../refused.js";

const ZONES = ["europe-west1-b", "europe-west1-c", "europe-west1-d"];
const base: ClusterSpecInput = {
    name: "orders",
    engine: "mysql",
    replication: "async",
    zones: ZONES,
    platform: "gke",
    gke: { project: "acme-prod" },
    machines: { type: "n2-standard-4" },
};

/** One Kubernetes cluster for each zone. */
const PER_ZONE = {
    layout: "cluster-per-zone",
    names: { domain: "db.example.com" },
    access: { members: { type: "LoadBalancer" } },
};

const problems = (over: object) => refusalLines({ ...base, ...over });
const gke = (over: object) => ({ gke: { project: "acme-prod", ...over } });
const machines = (over: object) => ({ machines: { type: "n2-standard-4", ...over } });

describe("a configuration is refused, with its key and the correction", () => {
    test.each<[string, object, string]>([
        [
            "no project",
            { gke: {} },
            "quorum:gke.project is missing: platform gke needs the project",
        ],
        ["no machines", { machines: undefined }, "quorum:machines.type is missing"],
        [
            "zones of several regions",
            { zones: [...ZONES, "europe-west4-a"] },
            "are of several regions (europe-west1, europe-west4)",
        ],
        [
            "zones that Google does not have",
            { zones: ["a", "b", "c"] },
            "a, b, c: must be zones of Google's",
        ],
        [
            "an internal load balancer outside of the subnetwork",
            {
                access: {
                    members: {
                        type: "LoadBalancer",
                        addresses: { "orders-europe-west1-b-0": "10.80.0.10" },
                    },
                },
            },
            'quorum:access.members.addresses.orders-europe-west1-b-0 = "10.80.0.10": is not in the subnetwork of the internal load balancers (quorum:gke.ranges.nodes 10.64.0.0/20)',
        ],
        [
            "a machine family for Arm",
            machines({ type: "c4a-standard-4" }),
            "is of family c4a, whose disks",
        ],
        [
            "system machines of an unknown family",
            machines({ system: "x9-large" }),
            "quorum:machines.system",
        ],
        [
            "text that is not a machine type",
            machines({ type: "big" }),
            "must be one of Google's machine types",
        ],
        [
            "fewer nodes than members",
            { replicas: 5, ...machines({ count: 1 }) },
            "has up to 2 members",
        ],
        ["boot disks of a fractional size", machines({ bootDisk: "20.5Gi" }), "must be whole Gi"],
        [
            "local disks",
            {
                storage: {
                    driver: "local",
                    nodes: {
                        "europe-west1-b": ["1"],
                        "europe-west1-c": ["2"],
                        "europe-west1-d": ["3"],
                    },
                },
            },
            "Google deletes local disks at every repair",
        ],
        [
            "claims that cannot be found again",
            { storage: { driver: "dynamic" } },
            "use storage.driver gce-disk, or delete",
        ],
        [
            "a disk that the machine cannot attach",
            { storage: { disk: { type: "hyperdisk-balanced" } } },
            "machines of type n2-standard-4 attach pd-balanced, pd-ssd, pd-standard only",
        ],
        [
            "a disk of a fractional size",
            { storage: { size: "10.5Gi" } },
            "Google's disks have whole Gi",
        ],
        [
            "a disk that is too small",
            { storage: { size: "5Gi" } },
            "a pd-balanced has at least 10Gi",
        ],
        [
            "a speed for a disk type that has none to set",
            { storage: { disk: { iops: 5000 } } },
            "is for hyperdisks only, and the disks are pd-balanced",
        ],
        [
            "a regional disk for several members",
            { storage: { disk: { replicaZone: "europe-west1-c" } } },
            "is for a single member",
        ],
        [
            "a regional disk within one zone",
            { zones: [ZONES[0]], replicas: 1, storage: { disk: { replicaZone: ZONES[0] } } },
            "must be another zone of europe-west1",
        ],
        [
            "a regional disk that the machine cannot attach",
            {
                zones: [ZONES[0]],
                replicas: 1,
                ...machines({ type: "n4-standard-4" }),
                storage: { disk: { replicaZone: ZONES[1] } },
            },
            "attach no regional disks",
        ],
        [
            "ranges without room for those of each zone",
            { ...PER_ZONE, ...gke({ ranges: { pods: "10.96.0.0/12" } }) },
            "each zone's cluster has a range of this size",
        ],
        [
            "ranges that overlap",
            gke({ ranges: { pods: "10.64.0.0/16" } }),
            "overlaps gke.ranges.nodes 10.64.0.0/20",
        ],
        [
            "a range that does not begin at its first address",
            gke({ ranges: { pods: "10.68.1.0/16" } }),
            "must begin at the first address",
        ],
        [
            "too small a range for pods",
            gke({ ranges: { pods: "10.68.0.0/28" } }),
            "must hold a /24 for each node",
        ],
        [
            "a network without its subnetwork",
            gke({ network: "shared" }),
            "quorum:gke.subnetwork is missing: an existing network",
        ],
        [
            "a public endpoint without networks that may reach it",
            gke({ endpoint: "public" }),
            "name the networks that may reach the control plane",
        ],
        [
            "a private endpoint in a network that does not exist yet",
            gke({ endpoint: "private" }),
            "Pulumi cannot be in it. Name an existing one (quorum:gke.network)",
        ],
        [
            "a window that is too long for several clusters that take turns",
            { ...PER_ZONE, ...gke({ window: "MO,TU,WE,TH,FR,SA,SU 00:00-12:00" }) },
            "a week has no room for 3 such windows",
        ],
        [
            "authorized networks for a DNS endpoint",
            gke({ authorizedNetworks: ["192.0.2.0/24"] }),
            "with dns, IAM checks the access",
        ],
        [
            "a window that Google refuses",
            gke({ window: "SA 01:00-07:00" }),
            "in blocks of at least 4 h; these are 1 a week of 6 h",
        ],
        [
            "a window of short blocks",
            gke({ window: "MO,TU,WE,TH,FR,SA,SU 01:00-04:00" }),
            "blocks of at least 4 h",
        ],
        ["a window in free text", gke({ window: "at night" }), "must be days and hours in UTC"],
        [
            "an exclusion that ends before it begins",
            gke({
                exclusions: [
                    { name: "x", from: "2026-12-24T00:00:00Z", until: "2026-12-20T00:00:00Z" },
                ],
            }),
            "must end after it begins",
        ],
        [
            "a time in another time zone",
            gke({
                exclusions: [
                    { name: "x", from: "2026-12-24T00:00:00+01:00", until: "2026-12-26T00:00:00Z" },
                ],
            }),
            "must be a time in UTC",
        ],
        [
            "keys of gke on another platform",
            { platform: "existing" },
            'quorum:gke = {"project":"acme-prod"}: belongs to platform gke',
        ],
        [
            "disks of gke on another platform",
            {
                platform: "existing",
                gke: undefined,
                machines: undefined,
                storage: { driver: "gce-disk" },
            },
            "is for platform gke only",
        ],
        [
            "a storage class that Quorum does not create",
            { storage: { driver: "dynamic", onDelete: "delete", className: "fast" } },
            "driver dynamic takes a class that Quorum makes",
        ],
        [
            "a storage class without a disk type",
            {
                storage: {
                    driver: "dynamic",
                    onDelete: "delete",
                    provisioner: "pd.csi.storage.gke.io",
                },
            },
            "must name the type of the disks",
        ],
        [
            "prices on another platform",
            {
                platform: "existing",
                gke: undefined,
                machines: undefined,
                prices: { nat: { usd: 1 } },
            },
            "belongs to platform gke",
        ],
    ])("%s", (_, over, reason) => {
        expect(problems(over).join("\n")).toContain(reason);
    });

    test("with all problems at once", () => {
        const found = problems({
            zones: ["europe-west1-b", "us-east1-c", "europe-west1-d"],
            gke: { window: "SA 01:00-02:00" },
            machines: { type: "n4-standard-4", count: 0 },
        });
        expect(found.map((line) => line.split(" ")[0])).toEqual(
            expect.arrayContaining(["quorum:gke.project", "quorum:machines.count"]),
        );
    });
});

test("gce-disk is the default driver, and gcp:project the default project", () => {
    const input = withPackageConfig(without(base, [["gke"]]) as ClusterSpecInput, {
        "gcp:project": "from-package",
    });
    const { spec } = acceptSpec(input);
    expect(spec.storage.driver).toBe("gce-disk");
    expect(spec.gke).toMatchObject({
        project: "from-package",
        channel: "STABLE",
        endpoint: "dns",
        window: "SA,SU 01:00-07:00",
        deletionProtection: true,
    });
    expect(acceptSpec(spec).spec).toEqual(spec);
});

const spec = (over: object) => acceptSpec({ ...base, ...over }).spec;
const refused = (old: object, wanted: object): string =>
    new ChangeRefusedError(refusals(findChanges(spec(old), spec(wanted)), [])).message;
const announced = (old: object, wanted: object): string[] =>
    findChanges(spec(old), spec(wanted)).map(({ severity, reason }) => `${severity}: ${reason}`);

describe("a change is refused", () => {
    test.each<[string, object, object, string]>([
        [
            "another project",
            {},
            gke({ project: "other-project" }),
            "cannot change in a running cluster",
        ],
        [
            "other ranges",
            {},
            gke({ ranges: { nodes: "10.65.0.0/20" } }),
            "cannot change in a running cluster",
        ],
        [
            "an existing network",
            {},
            gke({ network: "n", subnetwork: "s" }),
            "cannot change in a running cluster",
        ],
        [
            "a slower channel",
            gke({ channel: "RAPID" }),
            {},
            "Kubernetes may be newer already than STABLE offers",
        ],
        [
            "an endpoint that locks Pulumi out",
            {},
            gke({ endpoint: "private", network: "n", subnetwork: "s" }),
            "Pulumi could reach the control plane only from within the network",
        ],
        [
            "another region",
            {},
            { zones: ["us-east1-b", "us-east1-c", "us-east1-d"] },
            "are in europe-west1, and stay there",
        ],
        [
            "a family that cannot attach the disks",
            {},
            machines({ type: "n4-standard-4" }),
            "the members' disks are pd-balanced, and machines of family n4 attach hyperdisk-balanced only",
        ],
        [
            "a zone whose Kubernetes cluster is protected",
            { ...PER_ZONE, replicas: 5 },
            { ...PER_ZONE, replicas: 5, zones: ZONES.slice(0, 2) },
            "the Kubernetes cluster of europe-west1-d is deleted with its zone, but it is protected",
        ],
        [
            "another kind of disk",
            {},
            { storage: { disk: { type: "pd-ssd" } } },
            "cannot change in a running cluster: existing disks stay",
        ],
        [
            "a node that is removed before its member has left",
            { replicas: 5 },
            {},
            "orders-europe-west1-b-1 leaves zone europe-west1-b, but before that Google would remove 1 of its 2 nodes",
        ],
        [
            "machines and members at once",
            {},
            { replicas: 5, ...machines({ type: "n2-standard-8" }) },
            "machines.type change at once",
        ],
        [
            "machines and boot disks at once",
            {},
            machines({ type: "n2-standard-8", bootDisk: "60Gi" }),
            "machines.type and machines.bootDisk change at once",
        ],
        ["a smaller disk", { storage: { size: "20Gi" } }, {}, "a disk cannot shrink"],
    ])("%s", (_, old, wanted, reason) => {
        expect(refused(old, wanted)).toContain(reason);
    });
});

describe("a change is announced", () => {
    test("machines of the same family: nodes one by one, zones in order", () => {
        expect(announced({}, machines({ type: "n2-standard-8" }))).toEqual([
            "announced: nodes are recreated one by one, a new one first: europe-west1-b, then europe-west1-c, then europe-west1-d. Every member is restarted. Google waits until a restarted member is ready, but an hour at most.",
        ]);
    });
    test("machines of another family: new pools first", () => {
        expect(announced({}, machines({ type: "n2d-standard-4" })).join()).toContain(
            "new pools are created first: europe-west1-b, then",
        );
    });
    test("members that leave while their nodes stay, and then nodes that are removed", () => {
        const five = { replicas: 5 };
        const stay = machines({ count: 2 });
        expect(refused(five, stay)).toBe("");
        expect(announced(five, stay).join("\n")).toContain(
            "orders-europe-west1-b-1 leaves: its data is on orders-europe-west1-b-0, orders-europe-west1-c-0, orders-europe-west1-d-0; its disk stays (quorum:storage.onDelete keep) and still costs money",
        );
        expect(announced(stay, {}).join("\n")).toContain(
            "zone europe-west1-b loses 1 of 2 nodes, and Google chooses which: they are drained",
        );
    });
    test("more members get their nodes in the same update", () => {
        expect(refused({}, { replicas: 5 })).toBe("");
    });
    test("a faster disk", () => {
        const n4 = machines({ type: "n4-standard-4" });
        expect(announced(n4, { ...n4, storage: { disk: { iops: 6000 } } })).toEqual([
            "announced: the speed of every member's disk changes in place; nothing is restarted. Google accepts one such change every four hours.",
        ]);
    });
    test("that deletion protection is off, in capitals", () => {
        expect(announced({}, gke({ deletionProtection: false })).join()).toContain(
            'FROM THE END OF THIS UPDATE ON "pulumi destroy" DELETES the Kubernetes cluster of orders; its disks stay.',
        );
    });
    test("addresses that are no longer used, and that stay", () => {
        const door = (more: object) => ({ access: { members: { type: "LoadBalancer", ...more } } });
        const open = door({ internal: false, sourceRanges: ["192.0.2.0/24"] });
        const names = ZONES.map((zone) => `orders-${zone}-0-external`);
        const line = `announced: ${names.join(", ")}: these addresses stay (quorum:storage.onDelete keep) and still cost money. Before members get such addresses again: gcloud compute addresses delete ${names.join(" ")} --region europe-west1`;
        expect(announced(open, {})).toContain(line);
        expect(announced(open, door({}))).toContain(line);
        expect(announced(door({}), open).join("\n")).not.toContain("these addresses stay");
        const gone = { storage: { onDelete: "delete" } };
        expect(announced({ ...open, ...gone }, gone).join("\n")).not.toContain("these addresses");
    });
    test("a newer channel, and the networks that reach the control plane", () => {
        expect(announced({}, gke({ channel: "REGULAR" })).join()).toContain("to a newer release");
        const open = (...authorizedNetworks: string[]) =>
            gke({ endpoint: "public", authorizedNetworks });
        expect(announced(open("192.0.2.0/24"), open("198.51.100.0/24")).join()).toContain(
            "is open to 198.51.100.0/24 from now on",
        );
    });
});
