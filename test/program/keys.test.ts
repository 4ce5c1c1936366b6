// The whole program asks the change rules for every kind of change: another name, another Kubernetes, another stack, and each key of
// Google's platform. any-change.test.ts covers changes of the other keys.
// The tests do not prove what a provider or an API server does with the plan: test/pods does.
import { beforeAll, describe, expect, test } from "vitest";
import type { Key } from "../../components/rules/rule.js";
import {
    runProgram,
    Secret,
    valueAt,
    withoutSecrets,
    type PropertyMap,
    type Registration,
    type RunOptions,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { gcpProblems } from "../../sandbox/pulumi-engine/gcp/check.js";
import { IS_SOAK } from "../harness/depth.js";
import { GKE, ON_GKE } from "./google.js";
import { effectiveSteps, planBetween, type PlannedStep } from "../../sandbox/pulumi-engine/plan.js";

const CONFIG = { name: "orders", engine: "postgresql", version: "18", zones: '["a","b","c"]' };
const STATEFUL_SET = "kubernetes:apps/v1:StatefulSet";
/** Objects that hold a member's data or give access to it. */
const HOLDING = [
    STATEFUL_SET,
    "kubernetes:core/v1:Namespace",
    "kubernetes:core/v1:PersistentVolume",
    "kubernetes:core/v1:PersistentVolumeClaim",
    "kubernetes:core/v1:Secret",
    "gcp:compute/disk:Disk",
    "gcp:compute/network:Network",
    "gcp:compute/subnetwork:Subnetwork",
    "gcp:container/cluster:Cluster",
    "gcp:secretmanager/secret:Secret",
    "gcp:secretmanager/secretVersion:SecretVersion",
];

type Config = Record<string, string>;
const run = (config: Config, options: Partial<RunOptions> = {}) =>
    runProgram({ config: { ...CONFIG, ...config }, ...ON_GKE, ...options });
const preview = (config: Config, previous: RunResult, options: Partial<RunOptions> = {}) =>
    run(config, { preview: true, previous, ...options });
const said = (result: RunResult, severity: string) =>
    result.messages.filter((each) => each.severity === severity).map(({ text }) => text);

/** The steps of a plan that replace or delete an object from HOLDING of a remaining member. */
const lost = (plan: readonly PlannedStep[], leaving: readonly string[] = []) =>
    effectiveSteps(plan)
        .filter(({ type, operation }) => HOLDING.includes(type) && /replace|delete/.test(operation))
        .map(({ operation, name }) => `${operation} ${name}`)
        .filter((step) => !leaving.some((member) => step.includes(member)));

const gke = (more: string) => ({ ...GKE, gke: GKE.gke.replace("}", `,${more}}`) });
const machines = (more: string) => ({ ...GKE, machines: GKE.machines.replace("}", `,${more}}`) });

/** A change of each key that only Google's platform has: before, after. any-change.test.ts has the keys of all platforms. */
const CHANGES: Partial<Record<Key, [before: Config, after: Config]>> = {
    "gke.project": [GKE, { ...GKE, gke: '{"project":"acme-test"}' }],
    "gke.channel": [GKE, gke('"channel":"RAPID"')],
    "gke.network": [GKE, gke('"network":"shared","subnetwork":"shared"')],
    "gke.subnetwork": [
        gke('"network":"shared","subnetwork":"one"'),
        gke('"network":"shared","subnetwork":"two"'),
    ],
    "gke.ranges": [GKE, gke('"ranges":{"nodes":"10.65.0.0/20"}')],
    "gke.endpoint": [GKE, gke('"endpoint":"public","authorizedNetworks":["192.0.2.0/24"]')],
    "gke.authorizedNetworks": [
        gke('"endpoint":"public","authorizedNetworks":["192.0.2.0/24"]'),
        gke('"endpoint":"public","authorizedNetworks":["198.51.100.0/24"]'),
    ],
    "gke.window": [GKE, gke('"window":"FR,SA 00:00-08:00"')],
    "gke.exclusions": [
        GKE,
        gke(
            '"exclusions":[{"name":"x","from":"2026-12-20T00:00:00Z","until":"2026-12-27T00:00:00Z"}]',
        ),
    ],
    "gke.deletionProtection": [GKE, gke('"deletionProtection":false')],
    "machines.type": [GKE, { ...GKE, machines: '{"type":"n2d-standard-4"}' }],
    "machines.count": [machines('"count":2'), GKE],
    "machines.bootDisk": [GKE, machines('"bootDisk":"60Gi"')],
    "machines.system": [GKE, machines('"system":"e2-standard-2"')],
    prices: [GKE, { ...GKE, prices: '{"managementFee":{"usd":0.2}}' }],
    "storage.disk": [GKE, { ...GKE, storage: '{"disk":{"type":"pd-ssd"}}' }],
    zones: [GKE, { ...GKE, zones: '["europe-west1-b","europe-west1-c","europe-west1-e"]' }],
    "storage.onDelete": [GKE, { ...GKE, storage: '{"onDelete":"delete"}' }],
};

/** One key for each kind of change: a refusal, other machines, a change in place, members that leave, and whether disks are kept. The soak has all. */
const SHORT: readonly Key[] = [
    "gke.project",
    "machines.type",
    "gke.window",
    "zones",
    "storage.onDelete",
];
const KEYS = IS_SOAK ? (Object.keys(CHANGES) as Key[]) : SHORT;

const runs = new Map<string, Promise<RunResult>>();
/** A running cluster of this configuration, created once. */
function running(config: Config): Promise<RunResult> {
    const key = JSON.stringify(config);
    runs.set(key, runs.get(key) ?? run(config));
    return runs.get(key)!;
}

/** The overrides that a refusal prints. */
const waysPast = (result: RunResult): string[] =>
    [
        ...said(result, "error")
            .join()
            .matchAll(/allowChanges \["([^"]+)"\]/g),
    ].map(([, way]) => way!);

describe("a change of", () => {
    test.concurrent.each(KEYS)(
        "%s replaces and deletes nothing that holds data, allowed or not",
        async (key) => {
            const [before, after] = CHANGES[key]!;
            const old = await running(before);
            expect(said(old, "error")).toEqual([]);
            expect(gcpProblems(old)).toEqual([]);
            let next = await preview(after, old);
            let previous = old;
            if (next.exitCode !== 0) {
                expect(said(next, "error").join("\n")).toMatch(/change-rules" failed: .*quorum:/s);
                // After an interrupted update, the rules know less about the cluster.
                previous = cutOff(old);
                const ways = waysPast(await preview(after, previous));
                next = await preview({ ...after, allowChanges: JSON.stringify(ways) }, previous);
            }
            expect(gcpProblems(next)).toEqual([]);
            if (next.exitCode === 0) {
                const leaving = key === "zones" ? ["database-europe-west1-d-0"] : [];
                expect(lost(planBetween(previous, next), leaving)).toEqual([]);
            }
        },
    );
});

/** The same cluster after an update that did not complete. */
function cutOff(result: RunResult): RunResult {
    const state = new Map(
        [...result.state].map(([urn, each]): [string, Registration] => [
            urn,
            each.custom ? each : { ...each, outputs: {} },
        ]),
    );
    return { ...result, state };
}

describe("the rules are asked", () => {
    let first: RunResult;
    beforeAll(async () => {
        first = await running({});
    });

    test("when the cluster gets another name", async () => {
        const next = await preview({ name: "other" }, first);
        expect(said(next, "error").join()).toContain('quorum:name "orders" -> "other"');
        const planned = next.resources.filter(
            ({ type, managed }) => managed && type.startsWith("kubernetes:"),
        );
        expect(planned).toEqual([]);
    });

    test("when the stack gets another name, and the cluster has none of its own", async () => {
        const config = { ...CONFIG, name: "" };
        Reflect.deleteProperty(config, "name");
        const old = await runProgram({ config, stack: "prod" });
        const renamed = { ...old, stack: "prodeu", state: moved(old.state, "prod", "prodeu") };
        const next = await runProgram({
            config,
            stack: "prodeu",
            previous: renamed,
            preview: true,
        });
        expect(said(next, "error").join()).toContain('quorum:name "prod" -> "prodeu"');
        expect(said(next, "error").join()).toContain("set quorum:name to the cluster's old name");
        const kept = await runProgram({
            config: { ...config, name: "prod" },
            stack: "prodeu",
            previous: renamed,
            preview: true,
        });
        expect(lost(planBetween(renamed, kept))).toEqual([]);
        expect(kept.exitCode).toBe(0);
    });

    test("and report an override that nothing needs", async () => {
        const next = await preview({ allowChanges: '["room:orders-a-0"]' }, first);
        expect(said(next, "warning")).toEqual([
            "orders: quorum:allowChanges names room:orders-a-0, which nothing in this update needs: take it out.",
        ]);
    });

    test("but not an override that an image needs for as long as it runs", async () => {
        const image = "postgres:17.12-trixie";
        const allowChanges = JSON.stringify([`image:${image}`]);
        const next = await preview({ image, allowChanges }, first);
        expect(next.exitCode).toBe(0);
        expect(said(next, "warning")).toEqual([]);
    });

    test("about a restart that no key of the configuration causes", async () => {
        const state = new Map(first.state);
        for (const [urn, each] of state) {
            if (each.type === "quorum:index:DatabaseCluster") {
                const pods = { "orders-a-0": "1", "orders-b-0": "1", "orders-c-0": "1" };
                state.set(urn, { ...each, checkedInputs: { ...each.checkedInputs, pods } });
            }
        }
        const next = await preview({}, { ...first, state });
        expect(said(next, "info").join()).toContain("restarted one after the other");
    });
});

describe("adopt", () => {
    const password = Buffer.from("kept").toString("base64");
    const data = { "superuser-password": password, "app-password": password };
    const kept = ({ importId }: Registration): PropertyMap | undefined =>
        importId === "orders/orders-credentials" ? { data: new Secret(data) } : undefined;
    let adopted: RunResult;
    beforeAll(async () => {
        adopted = await run({ adopt: "true" }, { computed: kept });
    });
    const secretOf = (result: RunResult) =>
        result.resources.find(({ name }) => name === "database-credentials")!;

    test("takes over the Secret as it is, and uses an overwriting provider for kept objects only", () => {
        expect(said(adopted, "error")).toEqual([]);
        expect(secretOf(adopted)).toMatchObject({
            importId: "orders/orders-credentials",
            ignoreChanges: ["data", "stringData"],
            managed: true,
        });
        expect(JSON.stringify(adopted.outputs["connection"])).toContain(":kept@");
        // This run sees no Kubernetes, and so no namespace to take over. test/library/lock.test.ts adopts one.
        const overwriting = adopted.resources
            .filter(({ provider }) => provider.includes("::kubernetes-kept::"))
            .map(({ name }) => name);
        expect(overwriting.sort()).toEqual([
            "database-a-0-disk",
            "database-b-0-disk",
            "database-c-0-disk",
            "database-ca",
            "database-certificates",
            "database-reached",
        ]);
        const providers = adopted.resources.filter(
            ({ type }) => type === "pulumi:providers:kubernetes",
        );
        expect(
            providers.map(({ name, inputs }) => [name, valueAt(inputs, "upsertExistingObjects")]),
        ).toEqual([
            ["kubernetes", "false"],
            ["kubernetes-kept", "true"],
        ]);
    });

    test("can be removed and set again, with the same passwords and the same Secret", async () => {
        const out = await run({}, { previous: adopted, computed: kept });
        expect(said(out, "error")).toEqual([]);
        expect(lost(planBetween(adopted, out))).toEqual([]);
        expect(out.outputs["connection"]).toEqual(adopted.outputs["connection"]);
        const random = (result: RunResult) =>
            result.resources
                .filter(({ type }) => type.startsWith("random:"))
                .map(({ outputs }) => withoutSecrets(outputs["result"]!));
        expect(random(out)).toEqual(random(adopted));
        const again = await run({ adopt: "true" }, { previous: out, computed: kept });
        expect(said(again, "error")).toEqual([]);
        expect(lost(planBetween(out, again))).toEqual([]);
        expect(again.outputs["connection"]).toEqual(adopted.outputs["connection"]);
    });

    test("says that it is no longer needed", async () => {
        const next = await preview({ adopt: "true", replicas: "5" }, adopted, { computed: kept });
        expect(said(next, "info").join()).toContain("pulumi config rm quorum:adopt");
    });
});

test("a new random password does not reach the Secret, because it would lock the members out", async () => {
    const first = await running({});
    const state = new Map(
        [...first.state].map(([urn, each]): [string, Registration] => [
            urn,
            each.type.startsWith("random:")
                ? { ...each, checkedInputs: { ...each.checkedInputs, length: 8 } }
                : each,
        ]),
    );
    const next = await run({}, { previous: { ...first, state } });
    const steps = next.steps.filter(({ urn }) => urn.endsWith("::database-credentials"));
    expect(steps.map(({ step }) => step)).toEqual(["same"]);
    expect(next.outputs["connection"]).toEqual(first.outputs["connection"]);
});

/** The state after `pulumi stack rename`, with another stack in every URN. */
function moved(
    state: ReadonlyMap<string, Registration>,
    from: string,
    to: string,
): ReadonlyMap<string, Registration> {
    const rename = <T>(value: T): T => {
        if (typeof value === "string") {
            return value.replaceAll(`urn:pulumi:${from}::`, `urn:pulumi:${to}::`) as T;
        }
        if (Array.isArray(value)) {
            return value.map(rename) as T;
        }
        return typeof value === "object" && value !== null && value.constructor === Object
            ? (Object.fromEntries(
                  Object.entries(value).map(([key, inner]) => [
                      rename(key),
                      rename(inner as unknown),
                  ]),
              ) as T)
            : value;
    };
    return new Map([...state].map(([urn, each]) => [rename(urn), rename(each)]));
}
