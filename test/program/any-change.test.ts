// Changes of all keys of a running cluster, with every possible override. Unless a rule refuses the change, no remaining member may
// lose an object that holds its data or gives access to it. The test covers all engines, with the real component and the planner of the
// fake engine. It does not prove what a provider does with the plan (test/pods), nor that the hooks ask the rules (keys.test.ts).
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { engineOf } from "../../components/engines/index.js";
import {
    DatabaseCluster,
    existingPlatform,
    type ClusterSpecInput,
} from "../../components/index.js";
import { EMPTY_RECORD } from "../../components/pod/record.js";
import { acceptSpec } from "../../components/rules/accept.js";
import { findChanges, refusals } from "../../components/rules/changes.js";
import type { Running } from "../../components/running/running.js";
import { ENGINE_NAMES, type EngineName } from "../../components/specification/spec.js";
import { IS_SOAK, SEED } from "../harness/depth.js";
import { see } from "./seeing.js";
import { registerHere } from "../../sandbox/pulumi-engine/here.js";
import type { RunResult } from "../../sandbox/pulumi-engine/index.js";
import { effectiveSteps, planBetween, type PlannedStep } from "../../sandbox/pulumi-engine/plan.js";

/** Number of random changes in the soak. */
const RANDOM_CHANGES = 400;

/** Objects that hold a member's data or give access to it. */
const HOLDING =
    /:(StatefulSet|Namespace|PersistentVolume|PersistentVolumeClaim|Secret|RandomPassword)$/;

const VERSIONS: Readonly<Record<EngineName, readonly string[]>> = {
    mysql: ["8.4.5", "9.7.4", "9.7.7"],
    postgresql: ["17", "18"],
    mongodb: ["7.0.14", "8.0.9"],
    cockroachdb: ["25.4.2", "26.2.2"],
    kaiwudb: ["3.1.0", "3.2.2"],
    yugabytedb: ["2025.1.0.0-b168", "2026.1.0.1-b1"],
};
const LOCAL = { a: ["1", "4"], b: ["2", "5"], c: ["3", "6"], d: ["7", "8"] };
const DOOR = { type: "LoadBalancer", sourceRanges: ["192.0.2.0/24"] };

/** Values of each key. A specification sets some of the keys. */
const VALUES: Readonly<Record<string, readonly unknown[]>> = {
    name: ["orders", "other"],
    replicas: [1, 2, 3, 4, 5, 7],
    zones: [["a"], ["a", "b"], ["a", "b", "c"], ["b", "c", "d"], ["a", "b", "c", "d"]],
    layout: ["single-zone", "multi-zone"],
    namespace: ["orders", "other"],
    clusterDomain: ["cluster.local", "other.local"],
    database: ["app", "shop"],
    timeSeriesDatabase: ["metrics", "sensors"],
    replication: ["group", "async"],
    durability: ["quorum", "async"],
    agentImage: ["node:26", "node:28"],
    imagePullPolicy: ["Always", "IfNotPresent", "Never"],
    maxUnavailable: [1, 2],
    membershipTimeout: [600, 1800],
    privileged: [true, false],
    adopt: [true, false],
    primary: ["orders-a-0", "orders-c-0"],
    resources: [{ cpu: "1" }, { memory: "2Gi" }, { memory: "4Gi" }],
    pod: [
        { cpuLimit: "2" },
        { minCpu: "20m", minMemory: "128Mi" },
        { nodeSelector: { databases: "yes" }, tolerations: [{ key: "databases", value: "yes" }] },
        { imagePullSecrets: ["registry"], priorityClass: "important" },
    ],
    // The first setting is MySQL's, the second PostgreSQL's, the third MongoDB's. The other engines refuse all.
    settings: [{ long_query_time: 2 }, { work_mem: "16MB" }, { "systemLog.quiet": true }],
    users: [{ shop: { access: { app: "write" } } }, { shop: { access: { app: "read" } } }],
    storage: [
        { size: "10Gi" },
        { size: "20Gi" },
        { maxSize: "50Gi" },
        { size: "20Gi", onDelete: "delete" },
        { onDelete: "delete" },
        { className: "fast" },
        { className: "slow", onDelete: "delete" },
        { provisioner: "ebs.csi.aws.com" },
        { provisioner: "ebs.csi.aws.com", onDelete: "delete" },
        { provisioner: "ebs.csi.aws.com", parameters: { type: "gp3" } },
        { provisioner: "pd.csi.storage.gke.io", onDelete: "delete" },
        { driver: "local", nodes: LOCAL },
        { driver: "local", nodes: LOCAL, path: "/srv", onDelete: "delete" },
        { driver: "local", nodes: { ...LOCAL, a: ["9"] } },
    ],
    addons: [[], ["kine"], ["pooler"], ["kine", "pooler"]],
    access: [
        { members: DOOR },
        { members: { ...DOOR, internal: false } },
        { clients: { ...DOOR, addresses: { write: "192.0.2.10" } } },
    ],
    licence: [{ organization: "Acme", secret: "licence" }],
};

/** Random values for some of the keys. `undefined` leaves a key out. */
const some = (least: number, most: number) =>
    fc
        .subarray(["version", ...Object.keys(VALUES)], { minLength: least, maxLength: most })
        .chain((keys) =>
            fc.record(
                Object.fromEntries(
                    keys.map((key) => [
                        key,
                        fc.constantFrom(undefined, ...(VALUES[key] ?? [0, 1, 2])),
                    ]),
                ),
            ),
        );

function specOf(engine: EngineName, over: object): ClusterSpecInput | undefined {
    const named = Object.entries({ zones: ["a", "b", "c"], ...over }).map(([key, value]) => [
        key,
        key === "version" ? VERSIONS[engine][Number(value)] : (value as unknown),
    ]);
    const input = {
        name: "orders",
        engine,
        ...(engine === "mysql" && { allowChanges: ["trust:server,users,kine"] }),
        ...Object.fromEntries(named.filter(([, value]) => value !== undefined)),
    } as ClusterSpecInput;
    try {
        acceptSpec(input);
        return input;
    } catch {
        return undefined;
    }
}

const register = (input: ClusterSpecInput, previous?: RunResult, running?: Running) =>
    registerHere(() => {
        see(running);
        new DatabaseCluster("database", { ...input, kubernetes: existingPlatform("kubernetes") });
    }, previous);

const made = new Map<string, Promise<RunResult>>();
/** A running cluster, registered once for each specification. */
function clusterOf(input: ClusterSpecInput): Promise<RunResult> {
    const key = JSON.stringify(input);
    made.set(key, made.get(key) ?? register(input));
    return made.get(key)!;
}

/** The steps of a plan that replace, delete or give up an object from HOLDING of a remaining member. */
function lost(before: RunResult, after: RunResult, leaving: readonly string[]): string[] {
    const isRelinquished = ({ operation, urn }: PlannedStep) =>
        operation === "read" && before.state.get(urn)?.managed === true;
    return planBetween(before, after)
        .filter(({ type }) => HOLDING.test(type))
        .filter((step) => /replace|delete/.test(step.operation) || isRelinquished(step))
        .map(({ operation, name }) => `${operation} ${name}`)
        .filter(
            (step) => !/kine|pooler/.test(step) && !leaving.some((name) => step.includes(name)),
        );
}

/** The wanted specification with every possible override; `undefined` if a refusal has none. */
function allowed(old: ClusterSpecInput, wanted: ClusterSpecInput): ClusterSpecInput | undefined {
    const [before, after] = [old, wanted].map((each) => acceptSpec(each).spec);
    const refused = refusals(findChanges(before!, after!), []);
    const allowChanges = refused.flatMap(({ override }) => override ?? []);
    return allowChanges.length < refused.length
        ? undefined
        : {
              ...wanted,
              allowChanges: [...new Set([...(wanted.allowChanges ?? []), ...allowChanges])],
          };
}

/** Pulumi's names of the members. They begin with the component's name, and not with the cluster's name. */
const membersOf = (input: ClusterSpecInput) =>
    acceptSpec(input).plan.members.map(({ name }) => name.replace(input.name, "database"));

/** Few clusters, so that each is registered once for many changes. */
const BASES: readonly object[] = [
    {},
    { replicas: 5 },
    { adopt: true },
    ...VALUES["storage"]!.map((storage) => ({ storage })),
];

/** The namespace stays, and all objects in it get other names. */
const RENAME = { name: "other", namespace: "orders" };

type Change = readonly [old: ClusterSpecInput, wanted: ClusterSpecInput];

/** `undefined` if the rules refuse the change, whatever the overrides. */
function accepted(engine: EngineName, base: object, change: object): Change | undefined {
    const old = specOf(engine, base);
    const changed = specOf(engine, { ...base, ...change });
    const wanted = old && changed && allowed(old, changed);
    return wanted && [old, wanted];
}

async function expectNoLoss([old, wanted]: Change): Promise<void> {
    const before = await clusterOf(old);
    const staying = membersOf(wanted);
    const leaving = membersOf(old).filter((name) => !staying.includes(name));
    const after = await register(wanted, before);
    expect(lost(before, after, leaving), JSON.stringify([old, wanted])).toEqual([]);
}

/** Each value of each key, each kind of cluster to the next kind, and members that leave each kind. The engines take turns. */
function sample(): Change[] {
    const values = Object.entries({ ...VALUES, version: [0, 1] }).flatMap(([key, all]) =>
        all.map((value: unknown) => ({ [key]: value })),
    );
    const changes = [
        ...[RENAME, ...values].map((change) => [{}, change] as const),
        ...BASES.slice(1).map((next, index) => [BASES[index]!, next] as const),
        ...BASES.map((base) => [{ ...base, replicas: 5 }, { replicas: 3 }] as const),
    ];
    const differs = (change: Change | undefined) =>
        change !== undefined &&
        new Set(change.map((input) => JSON.stringify(acceptSpec(input).spec))).size > 1;
    return changes.flatMap(([base, change], turn) =>
        ENGINE_NAMES.map((_, index) => ENGINE_NAMES[(turn + index) % ENGINE_NAMES.length]!)
            .map((engine) => accepted(engine, base, change))
            .filter(differs)
            .slice(0, 1),
    ) as Change[];
}

test("no accepted change removes an object that holds data", async () => {
    const changes = sample();
    expect(changes.length).toBeGreaterThan(50);
    for (const change of changes) await expectNoLoss(change);
    if (!IS_SOAK) return;
    await fc.assert(
        fc.property(
            fc.constantFrom(...ENGINE_NAMES),
            fc.constantFrom(...BASES),
            some(1, 3),
            async (engine, base, keys) => {
                const change = accepted(engine, base, keys);
                fc.pre(change !== undefined);
                await expectNoLoss(change);
            },
        ),
        // To search for a smaller counterexample would take minutes, and this one is small.
        { seed: SEED, numRuns: RANDOM_CHANGES, maxSkipsPerRun: 1000, endOnFailure: true },
    );
});

describe("another release of Quorum, with other defaults", () => {
    test.each(ENGINE_NAMES)("plans nothing for a running cluster of %s", async (name) => {
        const input: ClusterSpecInput = {
            name: "orders",
            engine: name,
            zones: ["a", "b", "c"],
            // MySQL's other default is 8.4.
            ...(name === "mysql" && { allowChanges: ["trust:server"] }),
        };
        // The cluster record has the time of its creation.
        const found = {
            members: [],
            claims: [],
            jobs: [],
            record: { ...EMPTY_RECORD, made: "then" },
        };
        const before = await register(input, undefined, found);
        const engine = engineOf(name) as {
            defaultVersion: string;
            defaultMemory?: string | undefined;
            image: (of: string) => string;
        };
        const { defaultVersion, defaultMemory, image } = engine;
        const running: Running = {
            ...found,
            // The ConfigMap has JSON, without undefined values.
            reached: JSON.parse(
                JSON.stringify({ stack: "", asked: input, specification: acceptSpec(input).spec }),
            ) as NonNullable<Running["reached"]>,
        };
        try {
            engine.defaultVersion = VERSIONS[name].find((version) => version !== defaultVersion)!;
            engine.defaultMemory = "10Gi";
            engine.image = (version) => `elsewhere/${image(version)}`;
            const after = await register(input, before, running);
            expect(effectiveSteps(planBetween(before, after)).map((step) => step.name)).toEqual([]);
        } finally {
            Object.assign(engine, { defaultVersion, defaultMemory, image });
        }
    });
});
