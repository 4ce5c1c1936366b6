// Access from outside of Kubernetes: settings that are accepted and refused. test/program shows that they reach the Services and
// the network policy; test/pods shows that the addresses answer.
import { describe, expect, test } from "vitest";
import { clientsOf } from "../../../components/objects/network-policy.js";
import { exposedService, surroundingsOf } from "../../../components/plan/outside.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { openings } from "../../../components/rules/access.js";
import type { ClusterSpecInput } from "../../../components/specification/spec.js";
import { refusalLines } from "../refused.js";

const good = { name: "orders", engine: "mysql", zones: ["a", "b", "c"] };
type Access = ClusterSpecInput["access"];

const refusal = (access: unknown, over: object = {}): string =>
    refusalLines({ ...good, ...over, access }).join("\n");
const BALANCED = { type: "LoadBalancer" as const, sourceRanges: ["192.0.2.0/24"] };
const INTERNAL = { "networking.gke.io/load-balancer-type": "Internal" };
const WRITTEN =
    "name the networks whose clients are let in, or write 0.0.0.0/0, which lets everybody in";

test("clients outside of Kubernetes have no access by default", () => {
    const shut = {
        type: "ClusterIP",
        internal: true,
        addresses: {},
        sourceRanges: [],
        annotations: {},
    };
    const { access, names } = acceptSpec(good).spec;
    expect(access).toEqual({ members: shut, clients: shut, nodeRanges: [], peerRanges: [] });
    expect(names).toEqual({});
});

test.each<[string, Access]>([
    ["members at addresses that the cloud chooses", { members: BALANCED }],
    [
        "some members at fixed addresses",
        { members: { ...BALANCED, addresses: { "orders-a-0": "192.0.2.1" } } },
    ],
    [
        "internal load balancers without sourceRanges",
        { members: { type: "LoadBalancer", annotations: INTERNAL } },
    ],
    [
        "every address, if 0.0.0.0/0 is written out",
        { members: { ...BALANCED, internal: false, sourceRanges: ["0.0.0.0/0"] } },
    ],
    [
        "node ports",
        { members: { type: "NodePort", sourceRanges: ["192.0.2.0/24", "10.1.2.3/32"] } },
    ],
    [
        "load balancers for clients",
        { clients: { ...BALANCED, addresses: { write: "192.0.2.1", read: "192.0.2.2" } } },
    ],
])("quorum:access accepts %s", (_, access) => {
    const { spec } = acceptSpec({ ...good, access });
    expect(acceptSpec(spec).spec).toEqual(spec);
});

describe("quorum:access refuses", () => {
    test.each<[string, object, string]>([
        [
            "a fixed address for a member that does not exist",
            { members: { ...BALANCED, addresses: { "orders-d-0": "192.0.2.1" } } },
            'quorum:access.members.addresses.orders-d-0 = "192.0.2.1": orders-d-0 is not a member; the members are orders-a-0, orders-b-0, orders-c-0',
        ],
        [
            "one address for two Services",
            {
                members: { ...BALANCED, addresses: { "orders-a-0": "192.0.2.1" } },
                clients: { ...BALANCED, addresses: { write: "192.0.2.1" } },
            },
            'quorum:access.clients.addresses.write = "192.0.2.1": is the address of orders-a-0 too',
        ],
        [
            "a fixed address for a Service that does not exist",
            { clients: { ...BALANCED, addresses: { reads: "192.0.2.1" } } },
            'quorum:access.clients.addresses.reads = "192.0.2.1": reads is not a Service of clients; there is write, read',
        ],
        [
            "text that is not an address",
            { members: { ...BALANCED, addresses: { "orders-a-0": "somewhere" } } },
            'quorum:access.members.addresses.orders-a-0 = "somewhere": must be an IPv4 address, for example 192.0.2.10',
        ],
        [
            "a network that is not in CIDR notation",
            { members: { ...BALANCED, sourceRanges: ["192.0.2.0"] } },
            'quorum:access.members.sourceRanges.0 = "192.0.2.0": must be networks in CIDR notation, for example 192.0.2.0/24',
        ],
        [
            "an address in place of a network",
            { members: { ...BALANCED, sourceRanges: ["172.30.9.77/20"] } },
            'quorum:access.members.sourceRanges.0 = "172.30.9.77/20": is an address inside a network, not the network itself: write 172.30.0.0/20, or 172.30.9.77/32 for that address alone',
        ],
        [
            "an address with the length of a very large network",
            { nodeRanges: ["224.0.0.1/1"] },
            'quorum:access.nodeRanges.0 = "224.0.0.1/1": is an address inside a network, not the network itself: write 128.0.0.0/1, or 224.0.0.1/32 for that address alone',
        ],
        [
            "a misspelt key",
            { members: { annotation: {} } },
            'quorum:access.members.annotation = {}: there is no such key; did you mean "annotations"?',
        ],
        [
            "fixed addresses without a load balancer",
            { members: { addresses: { "orders-a-0": "192.0.2.1" } } },
            'quorum:access.members.addresses = {"orders-a-0":"192.0.2.1"}: means nothing with type ClusterIP: set quorum:access.members.type, or remove the key (pulumi config rm --path quorum:access.members removes all of them)',
        ],
        [
            "source ranges without access from outside",
            { clients: { sourceRanges: ["192.0.2.0/24"] } },
            'quorum:access.clients.sourceRanges = ["192.0.2.0/24"]: means nothing with type ClusterIP: set quorum:access.clients.type, or remove the key (pulumi config rm --path quorum:access.clients removes all of them)',
        ],
        [
            "node ports on the Internet",
            { members: { type: "NodePort", internal: false, sourceRanges: ["0.0.0.0/0"] } },
            "quorum:access.members.internal = false: means nothing with type NodePort: set quorum:access.members.type, or remove the key (pulumi config rm --path quorum:access.members removes all of them)",
        ],
        [
            "load balancers on the Internet without source ranges",
            { members: { type: "LoadBalancer", internal: false } },
            `quorum:access.members.sourceRanges is missing: load balancers that are not internal are on the Internet: ${WRITTEN}`,
        ],
        [
            "node ports without source ranges",
            { clients: { type: "NodePort" } },
            `quorum:access.clients.sourceRanges is missing: a port of the nodes is open to everyone who can reach a node: ${WRITTEN}`,
        ],
        [
            "load balancers without source ranges if no annotation makes them internal",
            { members: { type: "LoadBalancer", annotations: { "example.com/internal": "false" } } },
            `quorum:access.members.sourceRanges is missing: no annotation asks this cloud for internal load balancers, so they may be on the Internet: add one (quorum:access.members.annotations), or ${WRITTEN}`,
        ],
        [
            "an annotation that decides what Pulumi waits for",
            { members: { ...BALANCED, annotations: { "pulumi.com/skipAwait": "true" } } },
            'quorum:access.members.annotations.pulumi.com/skipAwait = "true": is set by Quorum itself, to tell Pulumi what to wait for',
        ],
    ])("%s", (_, access, message) => expect(refusal(access)).toContain(message));

    test("a name outside of Kubernetes that is set twice", () => {
        const key = "external-dns.alpha.kubernetes.io/hostname";
        expect(
            refusal(
                { members: { ...BALANCED, annotations: { [key]: "db.example.com" } } },
                { names: { domain: "db.example.com" } },
            ),
        ).toBe(
            `quorum:access.members.annotations.${key} = "db.example.com": is set by quorum:access.members.internal or quorum:names.domain: remove one of the two`,
        );
    });
});

test.each(["db_example.com", "-a.com", "UPPER.com", `${"a.".repeat(100)}a`])(
    "names.domain refuses %s",
    (domain) => expect(refusal({}, { names: { domain } })).toContain("quorum:names.domain"),
);

describe("the network policy admits", () => {
    const from = (access: Access) => {
        const { spec } = acceptSpec({ ...good, access });
        return clientsOf(spec, surroundingsOf(spec));
    };
    const nodeRanges = ["10.64.0.0/20"];
    const pods = { namespaceSelector: {} };
    const block = (cidr: string) => ({ ipBlock: { cidr } });
    test.each<[string, Access, ReturnType<typeof from>]>([
        ["every address, if there is no access from outside", { nodeRanges }, undefined],
        [
            "every address, if the addresses of the nodes are unknown",
            { members: BALANCED },
            undefined,
        ],
        [
            "every address, if the load balancers do the same",
            { members: { type: "LoadBalancer", annotations: INTERNAL }, nodeRanges },
            undefined,
        ],
        [
            "pods, source ranges and nodes, each once",
            { members: BALANCED, clients: BALANCED, nodeRanges: [...nodeRanges, "192.0.2.0/24"] },
            [pods, block("192.0.2.0/24"), block("10.64.0.0/20")],
        ],
        [
            "clients of node ports by their own addresses",
            { members: { type: "NodePort", sourceRanges: ["192.0.2.0/24"] } },
            [pods, block("192.0.2.0/24")],
        ],
        [
            "every address, if 0.0.0.0/0 is written out",
            { members: { type: "NodePort", sourceRanges: ["0.0.0.0/0"] } },
            [pods, block("0.0.0.0/0")],
        ],
    ])("%s", (_, access, wanted) => expect(from(access)).toEqual(wanted));
});

describe("on Google Cloud", () => {
    const onGoogle = (over: object = {}) =>
        acceptSpec({
            name: "orders",
            engine: "mysql",
            zones: ["europe-west1-b", "europe-west1-c", "europe-west1-d"],
            platform: "gke",
            gke: { project: "acme-prod", ...over },
            machines: { type: "n2-standard-4" },
            access: { members: { type: "LoadBalancer", sourceRanges: ["10.0.0.0/8"] } },
        }).spec;

    test("load balancers are internal: Quorum sets Google's annotation itself", () => {
        const spec = onGoogle();
        expect(
            exposedService(spec, spec.access.members, surroundingsOf(spec)).annotations,
        ).toMatchObject({
            "networking.gke.io/load-balancer-type": "Internal",
        });
        expect(openings(spec)).toEqual([
            "the members can be reached from outside of Kubernetes at internal load balancers, from 10.0.0.0/8. Only the load balancers keep others out: the network policy lets every address reach these ports.",
        ]);
    });

    test("the network policy admits every address to ports behind a load balancer: it cannot match nodes by their addresses", () => {
        const spec = onGoogle();
        expect(clientsOf(spec, surroundingsOf(spec))).toBe(undefined);
        const nodeRanges = ["10.64.0.0/20"];
        const named = { ...spec, access: { ...spec.access, nodeRanges } };
        expect(clientsOf(named, surroundingsOf(named))).toBe(undefined);
    });
});
