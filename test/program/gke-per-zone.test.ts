// Platform gke with one Kubernetes cluster for each zone: the resources in each, the connections between them, the cost, and day-2
// changes that replace nothing. The tests do not prove that Google accepts a value.
import { beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import {
    dependsOnTransitively,
    runProgram,
    secretsSweep,
    valueAt,
    withoutSecrets,
    type RunOptions,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { gcpProblems } from "../../sandbox/pulumi-engine/gcp/check.js";
import { GKE, heldBack, ON_GKE, shutToNodes } from "./google.js";
import { effectiveSteps, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import { errorsOf, infosOf, named } from "./registered.js";

type Config = Record<string, string>;
const CONFIG: Config = {
    name: "orders",
    engine: "mongodb",
    version: "8.0.9",
    ...GKE,
    layout: "cluster-per-zone",
    names: '{"domain":"db.example.com"}',
    access: '{"members":{"type":"LoadBalancer"}}',
};
const run = (over: Config = {}, options: Partial<RunOptions> = {}) =>
    runProgram({ config: { ...CONFIG, ...over }, ...ON_GKE, ...options });
const ofKind = ({ resources }: RunResult, kind: string) =>
    resources.filter(({ type }) => type.split(":").at(-1) === kind);

const ZONES = ["b", "c", "d"];
/** The pods' ranges of all zones that the region may have. */
const PODS = ["10.68", "10.69", "10.70", "10.71", "10.72", "10.73"].map((each) => `${each}.0.0/16`);

let first: RunResult;
beforeAll(async () => {
    first = await run();
    expect(errorsOf(first)).toEqual([]);
});

test("each zone has its own zonal cluster with its own ranges, in one network", () => {
    const clusters = ofKind(first, "Cluster").map(({ inputs }) =>
        ["name", "location"].map((key) => valueAt(inputs, [key])),
    );
    expect(clusters).toEqual(ZONES.map((zone) => [`orders-${zone}`, `europe-west1-${zone}`]));
    const { inputs } = named(first, "Subnetwork", "kubernetes-subnetwork");
    expect(valueAt(inputs, ["secondaryIpRanges"])).toEqual([
        { rangeName: "orders-a-pods", ipCidrRange: "10.68.0.0/16" },
        { rangeName: "orders-a-services", ipCidrRange: "10.127.0.0/20" },
        { rangeName: "orders-b-pods", ipCidrRange: "10.69.0.0/16" },
        { rangeName: "orders-b-services", ipCidrRange: "10.127.16.0/20" },
        { rangeName: "orders-c-pods", ipCidrRange: "10.70.0.0/16" },
        { rangeName: "orders-c-services", ipCidrRange: "10.127.32.0/20" },
        { rangeName: "orders-d-pods", ipCidrRange: "10.71.0.0/16" },
        { rangeName: "orders-d-services", ipCidrRange: "10.127.48.0/20" },
        { rangeName: "orders-e-pods", ipCidrRange: "10.72.0.0/16" },
        { rangeName: "orders-e-services", ipCidrRange: "10.127.64.0/20" },
        { rangeName: "orders-f-pods", ipCidrRange: "10.73.0.0/16" },
        { rangeName: "orders-f-services", ipCidrRange: "10.127.80.0/20" },
    ]);
    expect(gcpProblems(first)).toEqual([]);
});

test("each cluster has its member on its own disk and nodes, and nodes change zone by zone", () => {
    for (const zone of ZONES) {
        const member = `database-europe-west1-${zone}-0`;
        const { provider } = named(first, "StatefulSet", member);
        expect(provider).toMatch(new RegExp(`::kubernetes-${zone}::`));
        expect(valueAt(named(first, "Disk", member).inputs, ["zone"])).toBe(`europe-west1-${zone}`);
    }
    const pools = ofKind(first, "NodePool");
    const poolIn = (zone: string) =>
        pools.find(({ inputs }) => valueAt(inputs, ["location"]) === `europe-west1-${zone}`)!.urn;
    expect(dependsOnTransitively(first, poolIn("c"), poolIn("b"))).toBe(true);
    expect(dependsOnTransitively(first, poolIn("d"), poolIn("c"))).toBe(true);
    // The clusters themselves are created at the same time.
    const [one, other] = ofKind(first, "Cluster");
    expect(dependsOnTransitively(first, other!.urn, one!.urn)).toBe(false);
});

test("Pulumi reaches control planes by name, and pods of the other clusters reach them at an address for pods only", () => {
    const { inputs, outputs } = named(first, "Cluster", "kubernetes-b");
    expect(valueAt(inputs, ["controlPlaneEndpointsConfig"])).toEqual({
        dnsEndpointConfig: { allowExternalTraffic: true },
        ipEndpointsConfig: { enabled: true },
    });
    expect(valueAt(inputs, ["privateClusterConfig", "enablePrivateEndpoint"])).toBe(true);
    const blocks = valueAt(inputs, ["masterAuthorizedNetworksConfig", "cidrBlocks"]);
    const peers = ["10.64.0.0/20", ...PODS];
    expect(blocks).toEqual(peers.map((cidrBlock) => ({ cidrBlock })));
    const address = valueAt(outputs, ["privateClusterConfig", "privateEndpoint"]) as string;
    const secret = named(first, "Secret", "database-europe-west1-c-record-access");
    expect(withoutSecrets(valueAt(secret.inputs, ["stringData", "server"])!)).toBe(
        `https://${address}`,
    );
    const policy = named(first, "NetworkPolicy", "database-europe-west1-c-ingress");
    expect([1, 2].flatMap((at) => valueAt(policy.inputs, ["spec", "ingress", at, "from"]))).toEqual(
        [
            {
                podSelector: {
                    matchLabels: {
                        "app.kubernetes.io/instance": "orders",
                        "app.kubernetes.io/part-of": "quorum",
                    },
                },
            },
            ...peers.map((cidr) => ({ ipBlock: { cidr } })),
        ],
    );
});

test("Google upgrades the clusters at different times", () => {
    const windows = ofKind(first, "Cluster").map(({ inputs }) =>
        valueAt(inputs, "maintenancePolicy.recurringWindow"),
    );
    expect(windows).toMatchObject([
        { startTime: "2026-01-10T01:00:00Z", recurrence: "FREQ=WEEKLY;BYDAY=SA,SU" },
        { startTime: "2026-01-05T01:00:00Z", recurrence: "FREQ=WEEKLY;BYDAY=MO,TU" },
        { startTime: "2026-01-07T01:00:00Z", recurrence: "FREQ=WEEKLY;BYDAY=WE,TH" },
    ]);
});

test("members reach one another at every port, through any node", async () => {
    const bounded = await run({
        engine: "kaiwudb",
        version: "3.1.0",
        access: '{"members":{"type":"LoadBalancer","sourceRanges":["10.0.0.0/24"]}}',
    });
    expect(errorsOf(bounded)).toEqual([]);
    expect(shutToNodes(bounded)).toEqual([]);
});

test("members have addresses before their Services, and names in a zone that the network sees", () => {
    for (const zone of ZONES) {
        const member = `europe-west1-${zone}-0`;
        const service = named(first, "Service", `database-${member}-external`);
        expect(
            dependsOnTransitively(
                first,
                service.urn,
                named(first, "Address", `kubernetes-${member}-address`).urn,
            ),
        ).toBe(true);
        expect(valueAt(service.inputs, ["spec", "publishNotReadyAddresses"])).toBe(true);
        const { inputs } = named(first, "RecordSet", `kubernetes-${member}-name`);
        expect(valueAt(inputs, ["name"])).toBe(`orders-${member}.db.example.com.`);
    }
});

test("the output is one kubeconfig with a context for each cluster, and no password is readable", () => {
    const text = first.outputs["kubeconfig"] as string;
    const { contexts } = parse(text) as { contexts: { name: string }[] };
    expect(contexts.map(({ name }) => name)).toEqual(ZONES.map((zone) => `orders-${zone}`));
    expect(secretsSweep(first, ["an account's token"])).toEqual([]);
});

test("a preview has the same resources, and the cost of three fees and of the DNS zone", async () => {
    const preview = await run({}, { preview: true });
    expect(errorsOf(preview)).toEqual([]);
    const urns = (result: RunResult) => result.resources.map(({ urn }) => urn).sort();
    expect(urns(preview)).toEqual(urns(first));
    const table = infosOf(preview).find((text) => text.includes("management fee"));
    expect(table).toMatch(/3 .*GKE management fee|GKE management fee.*3/);
    expect(table).toMatch(/private DNS zone/);
});

describe("an update", () => {
    test.each<[string, Config]>([
        ["of nothing", {}],
        ["of members and nodes", { replicas: "5" }],
        [
            "of zones",
            {
                zones: '["europe-west1-b","europe-west1-c","europe-west1-d","europe-west1-f"]',
                replicas: "5",
            },
        ],
    ])("%s replaces and deletes nothing", async (_, over) => {
        const next = await run(over, { preview: true, previous: first });
        expect(errorsOf(next)).toEqual([]);
        const taken = effectiveSteps(planBetween(first, next)).filter(
            ({ type, operation }) =>
                /replace|delete/.test(operation) && type !== "kubernetes:batch/v1:Job",
        );
        expect(taken.map(({ operation, name }) => `${operation} ${name}`)).toEqual([]);
        expect(heldBack(first, next)).toEqual([]);
    });
});
