// Platform gke in the whole program: its requests to Google, their order, and the effect of each change of a running cluster. The tests
// do not prove that Google accepts a value, nor how long anything takes.
import { fileURLToPath } from "node:url";
import { beforeAll, describe, expect, test } from "vitest";
import {
    deletionOrderOf,
    dependsOnTransitively,
    runProgram,
    Secret,
    secretsSweep,
    valueAt,
    withoutSecrets,
    type Registration,
    type RunOptions,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { gcpProblems } from "../../sandbox/pulumi-engine/gcp/check.js";
import { GKE, heldBack, ON_GKE, shutToNodes } from "./google.js";
import { effectiveSteps, planBetween, type PlannedStep } from "../../sandbox/pulumi-engine/plan.js";
import { errorsOf, infosOf, named } from "./registered.js";

type Config = Record<string, string>;
const CONFIG: Config = { name: "orders", engine: "mongodb", version: "8.0.9", ...GKE };
const run = (over: Config = {}, options: Partial<RunOptions> = {}) =>
    runProgram({ config: { ...CONFIG, ...over }, ...ON_GKE, ...options });

const CLUSTER = "gcp:container/cluster:Cluster";
const POOL = "gcp:container/nodePool:NodePool";
const DISK = "gcp:compute/disk:Disk";
const SET = "kubernetes:apps/v1:StatefulSet";
const ofType = ({ resources }: RunResult, type: string) =>
    resources.filter((each) => each.type === type);

/** The passwords that the random provider made. */
const passwordsOf = ({ resources }: RunResult): string[] =>
    resources
        .filter(({ type }) => type.endsWith(":RandomPassword"))
        .map(({ outputs }) => withoutSecrets(outputs["result"]!) as string);

let first: RunResult;
beforeAll(async () => {
    first = await run();
    expect(errorsOf(first)).toEqual([]);
});

const created = async (over: Config) => (Object.keys(over).length === 0 ? first : run(over));

describe("a program's requests to Google", () => {
    test.each<[string, Config]>([
        ["by default", {}],
        [
            "with everything that can be configured",
            {
                engine: "postgresql",
                version: "18",
                access: '{"members":{"type":"LoadBalancer","addresses":{"orders-europe-west1-b-0":"10.64.1.1"}}}',
                names: '{"domain":"orders.internal"}',
                machines:
                    '{"type":"n4-standard-4","count":2,"bootDisk":"60Gi","system":"e2-standard-2"}',
                gke: JSON.stringify({
                    project: "acme-prod",
                    channel: "REGULAR",
                    endpoint: "public",
                    authorizedNetworks: ["192.0.2.0/24"],
                    exclusions: [
                        { name: "x", from: "2026-12-20T00:00:00Z", until: "2026-12-27T00:00:00Z" },
                    ],
                }),
                storage: JSON.stringify({
                    disk: {
                        iops: 6000,
                        throughput: 200,
                        kmsKey: "projects/p/locations/l/keyRings/r/cryptoKeys/k",
                    },
                }),
            },
        ],
        [
            "for a single member with a copy, in an existing network",
            {
                replicas: "1",
                zones: '["europe-west1-b"]',
                gke: '{"project":"acme-prod","network":"shared","subnetwork":"shared","endpoint":"private"}',
                storage: '{"disk":{"replicaZone":"europe-west1-c"}}',
            },
        ],
        [
            "with addresses on the Internet",
            {
                engine: "postgresql",
                version: "18",
                access: '{"members":{"type":"LoadBalancer","internal":false,"sourceRanges":["192.0.2.0/24"]}}',
            },
        ],
        [
            "with a storage class in place of disks",
            {
                storage:
                    '{"driver":"dynamic","onDelete":"delete","provisioner":"pd.csi.storage.gke.io","parameters":{"type":"pd-ssd"}}',
            },
        ],
    ])("match the package's declarations: %s", async (_, over) => {
        const result = await created(over);
        expect(errorsOf(result)).toEqual([]);
        expect(gcpProblems(result)).toEqual([]);
        expect(secretsSweep(result, passwordsOf(result))).toEqual([]);
        expect(shutToNodes(result)).toEqual([]);
    });

    test("are the same in a preview that knows no output as in the update", async () => {
        const preview = await run({}, { preview: true, outputsUnknown: true });
        expect(errorsOf(preview)).toEqual([]);
        const urns = ({ resources }: RunResult) => resources.map(({ urn }) => urn).sort();
        expect(urns(preview)).toEqual(urns(first));
        expect(infosOf(preview).join()).toContain("Cost: 664.51 a month");
    });

    test("lead to outputs with the cost and with a kubeconfig for kubectl", () => {
        expect(first.outputs["cost"]).toMatchObject({ currency: "USD", monthly: 664.51 });
        expect(first.outputs["kubeconfig"]).toContain("gke-gcloud-auth-plugin");
    });

    test("are not sent without the plugin that reaches the cluster", async () => {
        const result = await run({}, { environment: { PATH: "/nowhere" } });
        expect(errorsOf(result).join()).toContain(
            "Platform gke needs gke-gcloud-auth-plugin, by which Pulumi and kubectl reach the cluster, and it is not on PATH. Install it: gcloud components install gke-gcloud-auth-plugin",
        );
        expect(result.resources.map(({ type }) => type)).toEqual(["pulumi:pulumi:Stack"]);
    });
});

test("an update waits until a claim has the requested size", async () => {
    const sized = await run({ storage: '{"size":"1024Gi"}' }, { preview: true });
    const claims = ofType(sized, "kubernetes:core/v1:PersistentVolumeClaim");
    expect(claims).toHaveLength(3);
    for (const { inputs } of claims) {
        expect(valueAt(inputs, "metadata.annotations")).toEqual({
            "quorum.dev/size": "1024Gi",
            "quorum.dev/volume": expect.anything() as unknown,
            "pulumi.com/patchForce": "true",
            "pulumi.com/waitFor":
                "jsonpath={.status.capacity[?(@ == $.spec.resources.requests.storage)]}",
        });
    }
});

describe("order", () => {
    const pool = (zone: string, kind = "") =>
        ofType(first, POOL).find(({ name }) =>
            name.startsWith(`kubernetes-${kind}pool-europe-west1-${zone}-`),
        )!.urn;

    test("nodes change zone by zone", () => {
        expect(dependsOnTransitively(first, pool("c"), pool("b"))).toBe(true);
        expect(dependsOnTransitively(first, pool("d"), pool("c"))).toBe(true);
        expect(dependsOnTransitively(first, pool("b"), pool("c"))).toBe(false);
    });

    test("a member comes after the nodes of its zone and its disk", () => {
        const member = named(first, SET, "database-europe-west1-c-0").urn;
        const disk = named(first, DISK, "database-europe-west1-c-0").urn;
        expect(dependsOnTransitively(first, member, pool("c"))).toBe(true);
        expect(dependsOnTransitively(first, member, disk)).toBe(true);
    });

    test("a disk comes after the lock, so that only the stack with the lock gets it", () => {
        const disk = named(first, DISK, "database-europe-west1-c-0").urn;
        const lock = named(first, "kubernetes:core/v1:ConfigMap", "database-lock").urn;
        expect(dependsOnTransitively(first, disk, lock)).toBe(true);
    });

    test("a destroy deletes members before nodes, nodes before the cluster, and the cluster before its network", () => {
        const order = deletionOrderOf(first);
        const at = (urn: string) => order.findIndex((wave) => wave.includes(urn));
        const network = named(first, "gcp:compute/network:Network", "kubernetes-network").urn;
        const clients = named(first, "kubernetes:core/v1:Service", "database-clients").urn;
        for (const zone of ["b", "c", "d"]) {
            expect(at(named(first, SET, `database-europe-west1-${zone}-0`).urn)).toBeLessThan(
                at(pool(zone)),
            );
            expect(at(pool(zone))).toBeLessThan(at(named(first, CLUSTER, "kubernetes").urn));
        }
        expect(at(clients)).toBeLessThan(at(named(first, CLUSTER, "kubernetes").urn));
        expect(at(named(first, CLUSTER, "kubernetes").urn)).toBeLessThan(at(network));
    });

    test("the members' nodes have the label and the taint that the golden pods name", () => {
        const members = ofType(first, POOL).filter(({ name }) => !name.includes("system"));
        for (const { inputs } of members) {
            expect(valueAt(inputs, "nodeConfig")).toMatchObject({
                labels: { "quorum.dev/members": "orders" },
                taints: [{ key: "quorum.dev/members", value: "orders", effect: "NO_SCHEDULE" }],
            });
        }
    });
});

/** The steps of a plan for Google's resources and for objects that hold data, one line each. */
function stepsOf(plan: readonly PlannedStep[]): string[] {
    return effectiveSteps(plan)
        .filter(
            ({ type, operation }) =>
                type.startsWith("gcp:") ||
                /StatefulSet|PersistentVolume|Namespace|core.v1:Secret/.test(type) ||
                (operation === "replace" && !type.endsWith(":Job")),
        )
        .map(({ operation, type, name }) => `${operation} ${type.split(":").at(-1)!} ${name}`);
}
const LONG = /europe-west1-/g;
const short = (steps: readonly string[]) =>
    steps.map((step) => step.replace(LONG, "").replace(/-[0-9a-f]{6}$/, "-HASH"));

describe("a change of a running cluster", () => {
    const N2 = (more: string) => `{"type":"n2-standard-4"${more}}`;
    const gke = (more: string) => ({ gke: `{"project":"acme-prod",${more}}` });
    test.each<[string, Config, Config, string[]]>([
        [
            "more members: with their nodes and disks",
            {},
            { replicas: "5" },
            [
                "update NodePool kubernetes-pool-b-HASH",
                "update NodePool kubernetes-pool-c-HASH",
                "create Disk database-b-1",
                "create Disk database-c-1",
                "create PersistentVolume database-b-1-volume",
                "create PersistentVolume database-c-1-volume",
                "create PersistentVolumeClaim database-b-1-disk",
                "create PersistentVolumeClaim database-c-1-disk",
                "create StatefulSet database-b-1",
                "create StatefulSet database-c-1",
            ],
        ],
        [
            "another zone in place of one: its nodes are deleted last",
            {},
            { zones: '["europe-west1-c","europe-west1-d","europe-west1-f"]' },
            [
                "create NodePool kubernetes-system-pool-f-HASH",
                "create NodePool kubernetes-pool-f-HASH",
                "create Disk database-f-0",
                "create PersistentVolume database-f-0-volume",
                "create PersistentVolumeClaim database-f-0-disk",
                "create StatefulSet database-f-0",
                "delete StatefulSet database-b-0",
                "delete PersistentVolumeClaim database-b-0-disk",
                "delete PersistentVolume database-b-0-volume",
                "delete Disk database-b-0",
                "delete NodePool kubernetes-pool-b-HASH",
                "delete NodePool kubernetes-system-pool-b-HASH",
            ],
        ],
        [
            "a larger machine: the pools change in place, and no member's pod",
            {},
            { machines: '{"type":"n2-standard-8"}' },
            ["b", "c", "d"].map((zone) => `update NodePool kubernetes-pool-${zone}-HASH`),
        ],
        [
            "another family: new pools first, the old ones last",
            {},
            { machines: '{"type":"n2d-standard-4"}' },
            [
                ...["b", "c", "d"].map((zone) => `create NodePool kubernetes-pool-${zone}-HASH`),
                ...["d", "c", "b"].map((zone) => `delete NodePool kubernetes-pool-${zone}-HASH`),
            ],
        ],
        [
            "larger disks: through the claims alone",
            {},
            { storage: '{"size":"20Gi"}' },
            ["b", "c", "d"].map((zone) => `update PersistentVolumeClaim database-${zone}-0-disk`),
        ],
        [
            "faster disks: in place",
            { machines: '{"type":"n4-standard-4"}' },
            { machines: '{"type":"n4-standard-4"}', storage: '{"disk":{"iops":6000}}' },
            ["b", "c", "d"].map((zone) => `update Disk database-${zone}-0`),
        ],
        [
            "another window, a faster channel, and no deletion protection",
            {},
            gke('"window":"FR,SA 00:00-08:00","channel":"REGULAR","deletionProtection":false'),
            ["update Cluster kubernetes"],
        ],
        [
            "another endpoint of the control plane",
            gke('"endpoint":"private","network":"shared","subnetwork":"shared"'),
            gke(
                '"endpoint":"public","authorizedNetworks":["192.0.2.0/24"],"network":"shared","subnetwork":"shared"',
            ),
            ["update Cluster kubernetes"],
        ],
        [
            "an upgrade of the database: the members, and nothing on Google Cloud",
            {},
            { version: "8.0.10" },
            ["b", "c", "d"].map((zone) => `update StatefulSet database-${zone}-0`),
        ],
        [
            "a spare node in each zone",
            {},
            { machines: N2(',"count":2') },
            ["b", "c", "d"].map((zone) => `update NodePool kubernetes-pool-${zone}-HASH`),
        ],
    ])("%s", async (_, before, after, steps) => {
        const old = await created(before);
        const next = await run(after, { preview: true, previous: old });
        expect(errorsOf(next)).toEqual([]);
        expect([...short(stepsOf(planBetween(old, next)))].sort()).toEqual([...steps].sort());
        expect(heldBack(old, next)).toEqual([]);
    });

    test("the same configuration changes nothing", async () => {
        const next = await run({}, { preview: true, previous: first });
        expect(effectiveSteps(planBetween(first, next))).toEqual([]);
    });
});

/** The state after a refresh that saw these changes. */
function drifted(
    result: RunResult,
    change: (each: Registration) => Registration | undefined,
): RunResult {
    const state = new Map(
        [...result.state].flatMap(([urn, each]): [string, Registration][] => {
            const changed = change(each);
            return changed ? [[urn, changed]] : [];
        }),
    );
    return { ...result, state };
}

describe("a change in Google's console that a refresh sees", () => {
    test.each<[string, (each: Registration) => Registration | undefined, string[]]>([
        [
            "a disk that was enlarged: it stays as it is",
            (each) =>
                each.type === DISK
                    ? {
                          ...each,
                          checkedInputs: { ...each.checkedInputs, size: 50 },
                          outputs: { ...each.outputs, size: 50 },
                      }
                    : each,
            [],
        ],
        [
            "other labels on the cluster, and a newer version: they stay",
            (each) =>
                each.type === CLUSTER
                    ? {
                          ...each,
                          checkedInputs: {
                              ...each.checkedInputs,
                              resourceLabels: { mesh: "on" },
                              minMasterVersion: "1.35",
                              nodeVersion: "1.35",
                              initialNodeCount: 0,
                          },
                      }
                    : each,
            [],
        ],
        [
            "a pool that was deleted: it is recreated, and nothing else happens",
            (each) =>
                each.type === POOL && each.name.startsWith("kubernetes-pool-europe-west1-c")
                    ? undefined
                    : each,
            ["create NodePool kubernetes-pool-c-HASH"],
        ],
    ])("%s", async (_, change, steps) => {
        const old = drifted(first, change);
        const next = await run({}, { preview: true, previous: old });
        expect(errorsOf(next)).toEqual([]);
        expect(short(stepsOf(planBetween(old, next)))).toEqual(steps);
    });
});

describe("data that is kept", () => {
    const SECRET = "gcp:secretmanager/secret:Secret";
    const VERSION = "gcp:secretmanager/secretVersion:SecretVersion";
    const retained = (result: RunResult) =>
        result.resources
            .filter(({ retainOnDelete }) => retainOnDelete)
            .map(({ type, name }) => `${type.split(":").at(-1)!} ${name}`)
            .sort();

    test("is the disks, and the passwords in Secret Manager: Kubernetes itself is deleted", () => {
        expect(retained(first)).toEqual([
            "Disk database-europe-west1-b-0",
            "Disk database-europe-west1-c-0",
            "Disk database-europe-west1-d-0",
            "Secret database-kept-credentials",
            "SecretVersion database-kept-credentials",
        ]);
        const kept = named(first, VERSION, "database-kept-credentials").inputs["secretData"];
        expect(kept).toBeInstanceOf(Secret);
        const text = withoutSecrets(kept!) as string;
        expect(Object.keys(JSON.parse(text) as object).sort()).toEqual([
            "admin-password",
            "app-password",
            "keyfile",
        ]);
    });

    test("is none with onDelete delete", async () => {
        expect(retained(await run({ storage: '{"onDelete":"delete"}' }))).toEqual([]);
    });

    test("is used again by a new stack: disks by their names, and passwords as they were", async () => {
        const passwords = {
            "admin-password": "a",
            "app-password": "kept-by-somebody",
            keyfile: "k",
        };
        const adopted = await run(
            { adopt: "true" },
            {
                invokes: {
                    "gcp:secretmanager/getSecretVersion:getSecretVersion": ({ secret }) => ({
                        secret: secret!,
                        secretData: JSON.stringify(passwords),
                    }),
                },
            },
        );
        expect(errorsOf(adopted)).toEqual([]);
        expect(ofType(adopted, DISK).map(({ importId }) => importId)).toEqual(
            expect.arrayContaining([
                "projects/acme-prod/zones/europe-west1-b/disks/orders-europe-west1-b-0",
            ]),
        );
        expect(named(adopted, SECRET, "database-kept-credentials").importId).toBe(
            "projects/acme-prod/secrets/quorum-orders-credentials",
        );
        expect(JSON.stringify(adopted.outputs["connection"])).toContain(":kept-by-somebody@");
        expect(secretsSweep(adopted, ["kept-by-somebody"])).toEqual([]);
        // The earlier stack's users are locked, although its configuration went with its Kubernetes cluster.
        expect(adopted.resources.map(({ name }) => name)).toContain("database-users");
        const out = await run({}, { preview: true, previous: adopted });
        expect(stepsOf(planBetween(adopted, out))).toEqual([]);
    });
});

describe("clients outside", () => {
    let open: RunResult;
    beforeAll(async () => {
        open = await run({
            access: '{"members":{"type":"LoadBalancer","addresses":{"orders-europe-west1-b-0":"10.64.1.1"}}}',
            names: '{"domain":"orders.internal"}',
        });
        expect(errorsOf(open)).toEqual([]);
    });
    const ADDRESS = "gcp:compute/address:Address";
    const addressOf = (zone: string) =>
        withoutSecrets(
            named(open, ADDRESS, `kubernetes-europe-west1-${zone}-0-address`).outputs["address"]!,
        );

    test("reach each member at an address inside of the network, which is created before the Service", () => {
        expect(ofType(open, ADDRESS).map(({ name }) => name)).toEqual(
            ["c", "d"].map((zone) => `kubernetes-europe-west1-${zone}-0-address`),
        );
        for (const zone of ["c", "d"]) {
            const service = named(
                open,
                "kubernetes:core/v1:Service",
                `database-europe-west1-${zone}-0-external`,
            );
            expect(valueAt(service.inputs, "spec.loadBalancerIP")).toBe(addressOf(zone));
            expect(valueAt(service.inputs, "metadata.annotations")).toMatchObject({
                "networking.gke.io/load-balancer-type": "Internal",
            });
        }
    });

    test("find members by names that only the network sees", () => {
        const records = ofType(open, "gcp:dns/recordSet:RecordSet").map(({ inputs }) => [
            inputs["name"],
            withoutSecrets(inputs["rrdatas"]!),
        ]);
        expect(records).toEqual([
            ["orders-europe-west1-b-0.orders.internal.", ["10.64.1.1"]],
            ["orders-europe-west1-c-0.orders.internal.", [addressOf("c")]],
            ["orders-europe-west1-d-0.orders.internal.", [addressOf("d")]],
        ]);
        expect(ofType(open, "gcp:dns/managedZone:ManagedZone")[0]!.inputs).toMatchObject({
            visibility: "private",
            dnsName: "orders.internal.",
        });
    });

    test("keep their addresses with the data if the network stays, and an address is never replaced", async () => {
        // Google deletes no subnetwork that has addresses.
        expect(ofType(open, ADDRESS).some(({ retainOnDelete }) => retainOnDelete)).toBe(false);
        const shared = await run({
            access: '{"members":{"type":"LoadBalancer"},"nodeRanges":["10.0.0.0/16"]}',
            gke: '{"project":"acme-prod","network":"shared","subnetwork":"shared"}',
        });
        expect(errorsOf(shared)).toEqual([]);
        expect(ofType(shared, ADDRESS).every(({ retainOnDelete }) => retainOnDelete)).toBe(true);
        const moved = drifted(open, (each) =>
            each.type === ADDRESS
                ? { ...each, checkedInputs: { ...each.checkedInputs, purpose: "GCE_ENDPOINT" } }
                : each,
        );
        const next = await run(
            {
                access: '{"members":{"type":"LoadBalancer","addresses":{"orders-europe-west1-b-0":"10.64.1.1"}}}',
                names: '{"domain":"orders.internal"}',
            },
            { preview: true, previous: moved },
        );
        expect(stepsOf(planBetween(moved, next))).toEqual([]);
    });
});

test("the cluster is protected until deletion protection is off", async () => {
    expect(named(first, CLUSTER, "kubernetes").protect).toBe(true);
    const off = await run({ gke: '{"project":"acme-prod","deletionProtection":false}' });
    expect(named(off, CLUSTER, "kubernetes").protect).toBe(false);
    expect(valueAt(named(off, CLUSTER, "kubernetes").inputs, "deletionProtection")).toBe(false);
});

describe("the repository's example", () => {
    test("examples/gke creates a database and gives an application its connection", async () => {
        const result = await runProgram({
            program: fileURLToPath(new URL("../../examples/gke", import.meta.url)),
            config: { "gcp:project": "acme-dev" },
            ...ON_GKE,
        });
        expect(errorsOf(result)).toEqual([]);
        const secret = named(result, "kubernetes:core/v1:Secret", "shop-database");
        expect(secret.inputs["stringData"]).toBeInstanceOf(Secret);
        expect(secretsSweep(result, passwordsOf(result))).toEqual([]);
    });
});
