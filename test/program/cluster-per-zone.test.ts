// Layout cluster-per-zone on existing Kubernetes clusters: the objects in each cluster, the members' access to the record, the
// refusals, and day-2 changes that replace nothing.
// The tests do not prove that the clusters reach one another: test/pods/platforms/per-zone/journey.test.ts does.
import { beforeAll, describe, expect, test } from "vitest";
import {
    dependsOnTransitively,
    runProgram,
    secretsSweep,
    valueAt,
    withoutSecrets,
    type Registration,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { effectiveSteps, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import { withoutHashes } from "./manifests.js";
import { errorsOf, named } from "./registered.js";

const CLUSTERS = Object.fromEntries(
    ["a", "b", "c"].map((zone, position) => [
        zone,
        { context: `zone-${zone}`, server: `https://10.0.${position}.1:6443` },
    ]),
);
const ACCESS = {
    members: { type: "LoadBalancer", sourceRanges: ["192.0.2.0/24"] },
    peerRanges: ["10.0.0.0/16", "10.244.0.0/14"],
};
const CONFIG = {
    name: "orders",
    engine: "mysql",
    replication: "async",
    layout: "cluster-per-zone",
    zones: '["a","b","c"]',
    clusters: JSON.stringify(CLUSTERS),
    names: '{"domain":"db.example.com"}',
    access: JSON.stringify(ACCESS),
};

type Config = Record<string, string>;
const up = (over: Config = {}, previous?: RunResult) =>
    runProgram({ config: { ...CONFIG, ...over }, ...(previous && { previous }) });
const preview = (over: Config = {}, previous?: RunResult) =>
    runProgram({
        config: { ...CONFIG, ...over },
        preview: true,
        ...(previous && { previous }),
    });
/** The zone of the provider that creates an object. */
const zoneOf = ({ provider }: Registration) => /kubernetes-(\w)/.exec(provider)?.[1] ?? "none";
const kindOf = ({ type }: Registration) => type.split(":").at(-1)!;
const objects = ({ resources }: RunResult) =>
    resources.filter(({ type }) => type.startsWith("kubernetes:") && !type.includes("Provider"));

let first: RunResult;
beforeAll(async () => {
    first = await up();
    expect(errorsOf(first)).toEqual([]);
    expect(first.exitCode).toBe(0);
});

describe("each Kubernetes cluster", () => {
    test("has the members of its zone with their objects; jobs and the record are in the first cluster only", () => {
        const inZone = (zone: string) =>
            objects(first)
                .filter((each) => zoneOf(each) === zone)
                .map((each) => `${kindOf(each)} ${withoutHashes(each.name)}`)
                .sort();
        expect(objects(first).filter((each) => zoneOf(each) === "none")).toEqual([]);
        expect(inZone("b")).toEqual([
            "ConfigMap database-b-agent-HASH",
            "ConfigMap database-b-configuration-HASH",
            "ConfigMap database-b-driver-HASH",
            "ConfigMap database-b-lock",
            "ConfigMap database-b-scripts-HASH",
            "EndpointSlice database-b-write",
            "Namespace database-b-namespace",
            "Namespace database-b-quorum-identity",
            "NetworkPolicy database-b-egress",
            "NetworkPolicy database-b-ingress",
            "PersistentVolumeClaim database-b-0-disk",
            "PodDisruptionBudget database-b-budget",
            "Role database-b-0-agent-role",
            "Role database-b-membership-role",
            "RoleBinding database-b-0-agent-role",
            "RoleBinding database-b-membership-role",
            "Secret database-b-binding",
            "Secret database-b-certificates",
            "Secret database-b-credentials",
            "Secret database-b-membership-token",
            "Secret database-b-record-access",
            "Service database-b-0-external",
            "Service database-b-0-service",
            "Service database-b-clients",
            "Service database-b-peers",
            "Service database-b-read-clients",
            "ServiceAccount database-b-0-account",
            "ServiceAccount database-b-membership-account",
            "StatefulSet database-b-0",
        ]);
        const letters = (zone: string) =>
            inZone(zone).map((line) => line.replaceAll(`-${zone}-`, "-Z-").replace(/-[bc]$/, "-Z"));
        expect(letters("c")).toEqual(letters("b"));
        const home = inZone("a");
        expect(home.filter((line) => line.startsWith("Job "))).toEqual([
            "Job database-certificates-job",
            "Job database-membership",
            "Job database-membership-upgrade",
        ]);
        expect(home).toEqual(
            expect.arrayContaining([
                "EndpointSlice database-write",
                "Secret database-remotes",
                "Secret database-record-access-b-token",
                "Secret database-record-access-c-token",
                "StatefulSet database-a-0",
            ]),
        );
        expect(home).not.toContain("StatefulSet database-b-0");
    });

    test("waits for the tokens of its accounts for longer than the provider's 5 s", () => {
        const tokens = first.resources.filter(
            ({ inputs }) => inputs["type"] === "kubernetes.io/service-account-token",
        );
        expect(tokens.length).toBeGreaterThan(0);
        for (const { inputs } of tokens) {
            expect(valueAt(inputs, 'metadata.annotations["pulumi.com/waitFor"]')).toBe(
                "jsonpath={.data.namespace}",
            );
        }
    });

    test("gives its objects the same names as the others, while no two resources of Pulumi have the same name", () => {
        const names = (zone: string, kind: string) =>
            objects(first)
                .filter((each) => zoneOf(each) === zone && kindOf(each) === kind)
                .map(({ inputs }) => valueAt(inputs, ["metadata", "name"]) as string)
                .map(withoutHashes)
                .filter(
                    (name) =>
                        !/-[abc](-|$)|^orders-(remotes|reached|reports|certificates|jobs)(-HASH)?$/.test(
                            name,
                        ),
                )
                .sort();
        for (const kind of ["Namespace", "ConfigMap", "EndpointSlice", "NetworkPolicy"]) {
            expect([kind, names("b", kind)]).toEqual([kind, names("a", kind)]);
        }
        const urns = first.resources.map(({ urn }) => urn);
        expect(new Set(urns).size).toBe(urns.length);
    });

    test("admits the members of the others at every port, and clients at the clients' ports", () => {
        const { inputs } = named(first, "NetworkPolicy", "database-b-ingress");
        const [clients, own, peers] = valueAt(inputs, ["spec", "ingress"]) as { from: unknown[] }[];
        const blocks = ACCESS.peerRanges.map((cidr) => ({ ipBlock: { cidr } }));
        expect([...own!.from, ...peers!.from]).toEqual([
            {
                podSelector: {
                    matchLabels: {
                        "app.kubernetes.io/instance": "orders",
                        "app.kubernetes.io/part-of": "quorum",
                    },
                },
            },
            ...blocks,
        ]);
        expect(clients!.from).toEqual([
            { namespaceSelector: {} },
            { ipBlock: { cidr: "192.0.2.0/24" } },
            ...blocks,
        ]);
        // The load balancer filters sources too, and must admit the members of the others.
        const { inputs: service } = named(first, "Service", "database-b-0-external");
        expect(valueAt(service, ["spec", "loadBalancerSourceRanges"])).toEqual([
            "192.0.2.0/24",
            ...ACCESS.peerRanges,
        ]);
        expect(valueAt(service, ["spec", "publishNotReadyAddresses"])).toBe(true);
    });
});

describe("the record", () => {
    const dataOf = (secret: string) =>
        withoutSecrets(valueAt(named(first, "Secret", secret).inputs, ["stringData"]) ?? {});
    const mountsOf = (registration: Registration, kind = "containers") =>
        (
            valueAt(registration.inputs, ["spec", "template", "spec", kind, 0, "volumeMounts"]) as {
                mountPath: string;
            }[]
        ).map(({ mountPath }) => mountPath);

    test("is reached through a Secret by members of the other clusters, and only by them", () => {
        const mountedIn = (member: string, kind: string) =>
            mountsOf(named(first, "StatefulSet", `database-${member}`), kind);
        // The agent needs the Secret, and the server does not.
        expect(mountedIn("b-0", "initContainers")).toContain("/quorum/record-access");
        expect(mountedIn("b-0", "containers")).not.toContain("/quorum/record-access");
        expect(mountedIn("a-0", "initContainers")).not.toContain("/quorum/record-access");
        expect(dataOf("database-b-record-access")).toEqual({
            server: "https://10.0.0.1:6443",
            token: "an account's token",
            "ca.crt": "a CA",
        });
        const { inputs } = named(first, "Role", "database-record-access-b-role");
        expect(valueAt(inputs, ["rules"])).toEqual([
            {
                apiGroups: ["discovery.k8s.io"],
                resources: ["endpointslices"],
                resourceNames: ["orders-write"],
                verbs: ["get", "patch"],
            },
            {
                apiGroups: [""],
                resources: ["configmaps"],
                resourceNames: ["orders-reports"],
                verbs: ["get", "patch"],
            },
            // For the question whether the whole database is being removed.
            {
                apiGroups: ["batch"],
                resources: ["cronjobs"],
                resourceNames: ["orders-client"],
                verbs: ["get"],
            },
        ]);
    });

    test("has jobs that reach the other clusters only for certificates and to remove members", () => {
        expect(mountsOf(named(first, "Job", "database-membership"))).toContain("/quorum/remotes");
        expect(mountsOf(named(first, "Job", "database-membership-upgrade"))).not.toContain(
            "/quorum/remotes",
        );
        expect(dataOf("database-remotes")).toEqual(
            Object.fromEntries(
                ["b", "c"].flatMap((zone, position) => [
                    [`${zone}.server`, `https://10.0.${position + 1}.1:6443`],
                    [`${zone}.token`, "an account's token"],
                    [`${zone}.ca.crt`, "a CA"],
                ]),
            ),
        );
        expect(
            valueAt(named(first, "Role", "database-b-membership-role").inputs, ["rules"]),
        ).toEqual([
            {
                apiGroups: [""],
                resources: ["secrets"],
                resourceNames: ["orders-certificates"],
                verbs: ["patch"],
            },
            { apiGroups: [""], resources: ["pods"], verbs: ["delete"] },
            { apiGroups: ["apps"], resources: ["statefulsets"], verbs: ["delete"] },
            { apiGroups: [""], resources: ["persistentvolumeclaims"], verbs: ["delete"] },
        ]);
    });

    test("exists before any member starts, and members start one by one across the clusters", () => {
        const set = (name: string) => named(first, "StatefulSet", name).urn;
        const record = named(first, "EndpointSlice", "database-write").urn;
        for (const name of ["database-a-0", "database-b-0", "database-c-0"]) {
            expect(dependsOnTransitively(first, set(name), record)).toBe(true);
        }
        expect(dependsOnTransitively(first, set("database-c-0"), set("database-b-0"))).toBe(true);
        expect(dependsOnTransitively(first, set("database-a-0"), set("database-c-0"))).toBe(true);
    });
});

test("members reach one another by names in the user's DNS", () => {
    const { inputs } = named(first, "StatefulSet", "database-b-0");
    const env = valueAt(inputs, ["spec", "template", "spec", "initContainers", 0, "env"]) as {
        name: string;
        value?: string;
    }[];
    const valueOf = (name: string) => env.find((each) => each.name === name)?.value;
    expect(valueOf("QUORUM_MEMBER_DOMAIN")).toBe("db.example.com");
});

test("the job for certificates follows the Secret of each zone, so that it fills a new one", () => {
    const job = named(first, "Job", "database-certificates-job");
    const secrets = objects(first).filter(({ name }) => /^database-[bc]-certificates$/.test(name));
    expect(secrets).toHaveLength(2);
    for (const { urn } of secrets) expect(job.propertyDependencies["spec"]).toContain(urn);
});

test("no password or token is outside of a secret's envelope", () => {
    expect(secretsSweep(first, ["an account's token"])).toEqual([]);
});

describe.each(["mongodb", "cockroachdb"])("%s", (engine) => {
    test("also has one member in each cluster, and its jobs in the first cluster", async () => {
        const { replication, ...rest } = CONFIG;
        expect(replication).toBe("async");
        const config = { ...rest, engine, access: JSON.stringify({ ...ACCESS }) };
        const result = await runProgram({ config });
        expect(errorsOf(result)).toEqual([]);
        const sets = objects(result).filter((each) => kindOf(each) === "StatefulSet");
        expect(sets.map((each) => `${each.name} ${zoneOf(each)}`).sort()).toEqual([
            "database-a-0 a",
            "database-b-0 b",
            "database-c-0 c",
        ]);
        const jobs = objects(result).filter((each) => kindOf(each) === "Job");
        expect(new Set(jobs.map(zoneOf))).toEqual(new Set(["a"]));
    });
});

describe("an update", () => {
    test("with the same configuration changes nothing", async () => {
        const second = await up({}, first);
        expect(effectiveSteps(planBetween(first, second))).toEqual([]);
    });

    test.each<[string, Config]>([
        ["a second member in each zone", { replicas: "6" }],
        ["more memory", { resources: '{"memory":"2Gi"}' }],
        ["one more zone", { zones: '["a","b","c","d"]', replicas: "4" }],
    ])("to %s replaces nothing that stays", async (_, over) => {
        const clusters = { ...CLUSTERS, d: { server: "https://10.0.3.1:6443" } };
        const config = over["zones"] ? { ...over, clusters: JSON.stringify(clusters) } : over;
        const next = await preview(config, first);
        expect(errorsOf(next)).toEqual([]);
        const taken = effectiveSteps(planBetween(first, next)).filter(
            ({ type, operation, name }) =>
                /replace|delete/.test(operation) &&
                type !== "kubernetes:batch/v1:Job" &&
                !withoutHashes(name).endsWith("-HASH"),
        );
        expect(taken.map(({ operation, name }) => `${operation} ${name}`)).toEqual([]);
    });

    // test/unit/rules/cluster-per-zone.test.ts has the rules.
    test("is refused if the first zone is removed", async () => {
        const clusters = JSON.stringify({ b: CLUSTERS["b"], c: CLUSTERS["c"], d: CLUSTERS["c"] });
        const next = await preview({ zones: '["b","c","d"]', clusters }, first);
        expect(errorsOf(next).join()).toContain("cluster of zone a holds the cluster record");
    });
});

describe("a configuration", () => {
    test("that lacks keys for the layout is refused with all of them, and nothing is created", async () => {
        const result = await runProgram({
            config: {
                name: "orders",
                engine: "mysql",
                layout: "cluster-per-zone",
                zones: '["a","b","c"]',
                context: "here",
                addons: '["kine"]',
                allowChanges: '["trust:kine"]',
            },
        });
        const [message] = errorsOf(result);
        for (const part of [
            "quorum:context",
            "quorum:clusters is missing",
            "quorum:layout",
            "quorum:names.domain is missing",
            "quorum:access.members.type",
            "quorum:access.peerRanges is missing",
            "quorum:addons",
        ]) {
            expect(message).toContain(part);
        }
        expect(objects(result)).toEqual([]);
    });

    test.each<[string, unknown, RegExp[]]>([
        [
            "has other zones",
            { a: CLUSTERS["a"], b: CLUSTERS["b"], z: CLUSTERS["c"] },
            [/quorum:clusters\.c is missing/, /quorum:clusters\.z .* is no zone/],
        ],
        [
            "has wrong entries",
            {
                a: { context: "x" },
                b: { server: "https://10.0.0.1/x" },
                c: { ...CLUSTERS["c"], contxt: "x" },
            },
            [
                /quorum:clusters\.a\.server is missing/,
                /quorum:clusters\.b\.server .*without a path/,
                /did you mean "context"/,
            ],
        ],
        ["is not an object", "nothing", [/quorum:clusters/]],
    ])("whose key clusters %s is refused", async (_, clusters, reasons) => {
        const text = typeof clusters === "string" ? clusters : JSON.stringify(clusters);
        const errors = errorsOf(await up({ clusters: text })).join("\n");
        for (const reason of reasons) expect(errors).toMatch(reason);
    });

    test("of another layout accepts no clusters and no peers", async () => {
        const result = await up({ layout: "multi-zone" });
        expect(errorsOf(result).join("\n")).toMatch(/quorum:clusters .*cluster-per-zone/);
        expect(errorsOf(result).join("\n")).toMatch(/quorum:access\.peerRanges .*cluster-per-zone/);
    });
});
