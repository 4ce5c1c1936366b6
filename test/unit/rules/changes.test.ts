// The change rules as a pure function. test/program shows that the hook applies them.
import { describe, expect, test } from "vitest";
import {
    compareVersions,
    findChanges,
    refusals,
    RULES,
} from "../../../components/rules/changes.js";
import { ChangeRefusedError } from "../../../components/rules/remarks.js";
import type { Circumstances, Compared } from "../../../components/rules/rule.js";
import { without } from "../../../components/specification/input.js";
import {
    ENGINE_NAMES,
    SPEC_KEYS,
    type ClusterSpecInput,
} from "../../../components/specification/spec.js";
import { reviveSpec } from "../../../components/rules/accept.js";
import { acceptSpec } from "./trusting.js";

const base: ClusterSpecInput = {
    name: "orders",
    engine: "mysql",
    replication: "async",
    zones: ["a", "b", "c"],
    version: "9.7.4",
};
const spec = (over: Partial<ClusterSpecInput> = {}) => acceptSpec({ ...base, ...over }).spec;

const refused = (old: Partial<ClusterSpecInput>, wanted: Partial<ClusterSpecInput>) =>
    new ChangeRefusedError(
        refusals(findChanges(spec(old), spec(wanted)), wanted.allowChanges ?? []),
    ).message;

const announced = (old: Partial<ClusterSpecInput>, wanted: Partial<ClusterSpecInput>) =>
    findChanges(spec(old), spec(wanted)).map(({ severity, reason }) => `${severity}: ${reason}`);

test("one member can grow into three zones, and fewer zones are announced as a risk", () => {
    const one = { zones: ["a"], replicas: 1 };
    expect(announced(one, {})).toEqual([
        "announced: orders-b-0 joins in zone b, and copies the data from the other members.",
        "announced: orders-c-0 joins in zone c, and copies the data from the other members.",
    ]);
    expect(announced(one, { zones: ["a", "b"] }).at(-1)).toContain(
        "zone a has 2 of the 3 members, so the loss of that zone can stop writes",
    );
});

test("a change of PostgreSQL's settings is announced with their names", () => {
    const having = (settings: Record<string, string>) =>
        ({ engine: "postgresql", version: "18", replication: undefined, settings }) as const;
    const [old, wanted] = [
        having({ jit: "off", timezone: "UTC" }),
        having({ jit: "off", work_mem: "16MB" }),
    ];
    expect(announced(old, wanted)).toEqual([
        expect.stringContaining("the members take the change of timezone, work_mem at once"),
    ]);
});

test("the order of the keys in a map is no change", () => {
    const withKeys = (...keys: string[]) => {
        const map = Object.fromEntries(keys.map((key) => [key, "200"]));
        return { settings: map, pod: { annotations: map } };
    };
    const one = withKeys("max_connections", "wait_timeout");
    const other = withKeys("wait_timeout", "max_connections");
    expect(announced(one, other)).toEqual([]);
    // The files of the pods are made from this text.
    expect(JSON.stringify(spec(other))).toBe(JSON.stringify(spec(one)));
});

describe("an update that would harm the data is refused", () => {
    test("another layout", () => {
        const perZone = { ...spec(), layout: "cluster-per-zone" } as const;
        expect(refusals(findChanges(perZone, spec()), [])).toContainEqual(
            expect.objectContaining({ path: "layout", old: "cluster-per-zone", new: "multi-zone" }),
        );
    });
    test("another namespace", () => {
        expect(refused({}, { namespace: "other" })).toBe(
            'quorum:namespace "orders" -> "other": cannot change in a running cluster: make a second cluster in a stack of its own and move the data.',
        );
    });
    test("another name, without a second remedy for the namespace that follows it", () => {
        expect(refused({}, { name: "other" })).toMatch(
            /^quorum:name "orders" -> "other".*old name\.$/,
        );
        expect(refused({}, { name: "other", namespace: "third" })).toContain("quorum:namespace");
    });
    test("another namespace of the program, with a warning about its pending deletion", () => {
        const own = { createNamespace: false };
        expect(refused(own, { ...own, namespace: "other" })).toContain("DELETES THAT NAMESPACE");
    });
    test("another storage driver", () => {
        const local = { driver: "local" as const, nodes: { a: ["1"], b: ["2"], c: ["3"] } };
        expect(refused({}, { storage: local })).toContain(
            'quorum:storage.driver "dynamic" -> "local"',
        );
    });
    test("a setting that servers are initialised with", () => {
        const lower = { settings: { lower_case_table_names: "1" } };
        expect(refused({}, lower)).toContain(
            'quorum:settings.lower_case_table_names "0" -> "1": cannot change in a running cluster: servers are initialised with it',
        );
        expect(refused(lower, { settings: { ...lower.settings, wait_timeout: "60" } })).toBe("");
        expect(refused({}, { settings: { lower_case_table_names: "0" } })).toBe("");
    });
    test("a smaller disk", () => {
        expect(refused({}, { storage: { size: "5Gi" } })).toBe(
            'quorum:storage.size "10Gi" -> "5Gi": a disk cannot shrink. Set the key back, or move the data to a second cluster in a stack of its own (docs/import.md).',
        );
    });
    test("an older version, unless allowed", () => {
        expect(refused({ version: "9.7.4" }, { version: "8.4.10" })).toBe(
            'quorum:version "9.7.4" -> "8.4.10": MySQL cannot go back from 9.7.4 to 8.4.10: the data dictionary was upgraded. Set the version back, or start a new stack from a backup or an export of the older version. To do it anyway: quorum:allowChanges ["version:9.7.4->8.4.10"].',
        );
        const allowChanges = ["version:9.7.4->8.4.10"];
        expect(refused({ version: "9.7.4" }, { version: "8.4.10", allowChanges })).toBe("");
        // It allows no other change.
        expect(refused({ version: "9.7.5" }, { version: "8.4.10", allowChanges })).not.toBe("");
    });
    test("more members at once than a MySQL group can have", () => {
        const nine = { replication: "group" as const, replicas: 9 };
        expect(refused(nine, { ...nine, zones: ["a", "b", "d"] })).toContain(
            "12 members would be there until orders-c-0, orders-c-1, orders-c-2 have left, and MySQL takes 9. Go in two updates",
        );
        const five = { ...nine, replicas: 5 };
        expect(refused(five, { ...five, zones: ["a", "b", "d"] })).toBe("");
    });
    test("a majority that leaves at once, unless allowed", () => {
        expect(refused({ replicas: 5 }, { replicas: 2 })).toContain(
            "3 of 5 members would leave at once (orders-a-1, orders-b-1, orders-c-0): fewer than a majority would stay. Go in steps of at most 2.",
        );
        const allowChanges = ["majorityLeaves:orders-a-1,orders-b-1,orders-c-0"];
        expect(refused({ replicas: 5 }, { replicas: 2, allowChanges })).toBe("");
    });
    test("several risky changes at once, unless allowed", () => {
        expect(refused({}, { replicas: 5, image: "mirror/mysql:9.7.4" })).toBe(
            'this update: image or version and replicas or zones change at once: make them one update each. To do it anyway: quorum:allowChanges ["combination:version+replicas"].',
        );
    });
    test("a local disk of a member that moves to another node", () => {
        const on = (a: string[]) => ({
            storage: { driver: "local" as const, nodes: { a, b: ["2"], c: ["3"] } },
        });
        expect(refused(on(["1"]), on(["9", "1"]))).toContain(
            "orders-a-0 would lose the disk on 1.",
        );
        expect(refused(on(["1"]), on(["1", "9"]))).toBe("");
        const two = refused({ ...on(["1", "9"]), replicas: 4 }, { ...on(["8", "7"]), replicas: 4 });
        expect(two).toContain('quorum:allowChanges ["diskLost:orders-a-0,orders-a-1"]');
    });
});

describe("an update with consequences is announced", () => {
    test("nothing, if nothing changes", () => expect(announced({}, {})).toEqual([]));
    test("members that join", () =>
        expect(announced({}, { replicas: 4 })).toEqual([
            "announced: orders-a-1 joins in zone a, and copies the data from the other members.",
        ]));
    test("a member that leaves", () =>
        expect(announced({ replicas: 4 }, {})).toEqual([
            "announced: orders-a-1 leaves: its data is on orders-a-0, orders-b-0, orders-c-0; its disk is deleted after that.",
        ]));
    test("a member that leaves a directory behind", () => {
        const nodes = { a: ["1", "4"], b: ["2"], c: ["3"] };
        const storage = { driver: "local" as const, nodes };
        expect(announced({ storage, replicas: 4 }, { storage })).toEqual([
            "announced: orders-a-1 leaves: its data is on orders-a-0, orders-b-0, orders-c-0; its directory stays on its node: remove /var/lib/quorum/orders/orders-a-1 there, before a later stack takes the data over (quorum:adopt).",
        ]);
    });
    test("a disk that grows", () =>
        expect(announced({}, { storage: { size: "20Gi" } })).toEqual([
            "announced: every member's disk grows in place; nothing is restarted, and it cannot shrink again.",
        ]));
    test("an upgrade", () =>
        expect(announced({}, { version: "9.7.5" })).toEqual([
            "announced: members are restarted one after the other, orders-a-0 last.",
        ]));
    test("a switchover", () =>
        expect(announced({}, { primary: "orders-c-0" })).toEqual([
            "announced: leadership moves: if the primary runs, writes are refused for about a second, and none is lost.",
        ]));
    test.each([{}, { primary: "orders-c-0" }, { replicas: 2, zones: ["a", "b"] }])(
        "a member that is given up, with %j",
        (more) => {
            const lines = announced(
                { replication: "async" },
                { replication: "async", ...more, allowChanges: ["failover:orders-c-0"] },
            ).join("\n");
            expect(lines).toContain("WRITES THAT ONLY THEY HAVE ARE LOST");
            expect(lines).not.toMatch(/none is lost|its data is on/);
        },
    );
});

/** Findings between two specifications of any engine. `beside` is what the component stores beside each of them. */
const between = (
    old: ClusterSpecInput,
    wanted: ClusterSpecInput,
    {
        beside = [{}, {}],
        ...circumstances
    }: Partial<Circumstances> & { beside?: [Partial<Compared>, Partial<Compared>] } = {},
) =>
    findChanges(
        { ...acceptSpec(old).spec, ...beside[0] },
        { ...acceptSpec(wanted).spec, ...beside[1] },
        { isSet: () => true, completed: true, isReached: true, kind: "running", ...circumstances },
    );
/** The wanted specification with the overrides that its refusal prints. */
const allowing = (
    old: ClusterSpecInput,
    wanted: ClusterSpecInput,
    circumstances?: Parameters<typeof between>[2],
): ClusterSpecInput => {
    const printed = messageOf(old, wanted, circumstances).matchAll(/allowChanges \["([^"]+)"\]/g);
    return { ...wanted, allowChanges: [...printed].map(([, entry]) => entry!) };
};
const messageOf = (...args: Parameters<typeof between>) =>
    new ChangeRefusedError(refusals(between(...args), args[1].allowChanges ?? [])).message;
const reasonsOf = (...args: Parameters<typeof between>) =>
    between(...args).map(({ severity, reason }) => `${severity}: ${reason}`);
const unset = { isSet: () => false };
const unfinished = { completed: false, isReached: false };
const changed = (over: Partial<ClusterSpecInput>): ClusterSpecInput => ({ ...base, ...over });

describe("every key", () => {
    test("has a rule", () => {
        const parts = [
            "storage",
            "resources",
            "pod",
            "licence",
            "credentials",
            "backup",
            "kine",
            "monitoring",
            "pooler",
            "access",
            "names",
            "gke",
            "machines",
        ];
        const keys = Object.keys(RULES);
        expect(SPEC_KEYS.filter((key) => !parts.includes(key) && !keys.includes(key))).toEqual([]);
        for (const part of parts) {
            expect(keys.filter((key) => key.startsWith(`${part}.`)).length).toBeGreaterThan(0);
        }
    });
});

describe("the storage class of a running cluster", () => {
    const classes: [string, ClusterSpecInput["storage"], ClusterSpecInput["storage"], string][] = [
        ["a class that Quorum creates", {}, { provisioner: "ebs.csi.aws.com" }, "provisioner"],
        ["the default class", { provisioner: "ebs.csi.aws.com" }, {}, "provisioner"],
        ["a named class", {}, { className: "fast" }, "className"],
        [
            "another provisioner",
            { provisioner: "ebs.csi.aws.com" },
            { provisioner: "pd.csi.storage.gke.io" },
            "provisioner",
        ],
        [
            "other parameters",
            { provisioner: "ebs.csi.aws.com", parameters: { type: "gp2" } },
            { provisioner: "ebs.csi.aws.com", parameters: { type: "gp3" } },
            "parameters",
        ],
    ];
    test.each(classes)("cannot change to %s", (_, old, wanted, key) => {
        const message = messageOf(changed({ storage: old }), changed({ storage: wanted }));
        expect(message).toContain(`quorum:storage.${key} `);
        // Advice to delete claims would be wrong for a running cluster.
        expect(message).not.toMatch(/allowChanges|kubectl/);
    });
    test.each(classes)("can be corrected to %s while no update has completed", (_, old, wanted) => {
        const [before, after] = [changed({ storage: old }), changed({ storage: wanted })];
        expect(messageOf(before, after, unfinished)).toContain(
            'The last update did not complete, so its changes may never have been applied. Nothing that holds data is replaced. To do it anyway: quorum:allowChanges ["unfinished:storage.',
        );
        expect(messageOf(before, after, unfinished)).toContain(
            "kubectl --namespace orders delete pvc orders-a-0 orders-b-0 orders-c-0, then pulumi up --refresh",
        );
        const allowed = allowing(before, after, unfinished);
        expect(messageOf(before, allowed, unfinished)).toBe("");
        // After a completed update, the override allows nothing.
        expect(messageOf(before, allowed)).not.toBe("");
    });
});

describe("a typing error in a first update can be corrected", () => {
    const local = (a: string[]) =>
        changed({ storage: { driver: "local", nodes: { a, b: ["2"], c: ["3"] } } });
    test.each<[string, ClusterSpecInput, ClusterSpecInput]>([
        ["size", changed({ storage: { size: "80Gi" } }), changed({ storage: { size: "8Gi" } })],
        ["database", changed({ database: "ap" }), changed({ database: "shop" })],
        ["clusterDomain", changed({ clusterDomain: "a.local" }), changed({})],
        ["nodes", local(["9"]), local(["1"])],
    ])("%s", (_, old, wanted) => {
        expect(messageOf(old, wanted)).not.toMatch(/^$|unfinished/);
        expect(messageOf(old, wanted, unfinished)).toContain('allowChanges ["unfinished:');
        expect(messageOf(old, allowing(old, wanted, unfinished), unfinished)).toBe("");
    });
    test("a finalizeUpgrade that the job refused can be removed", () => {
        const cockroach: ClusterSpecInput = {
            name: "orders",
            engine: "cockroachdb",
            zones: ["a", "b", "c"],
            version: "26.2.2",
        };
        const finalised: ClusterSpecInput = { ...cockroach, finalizeUpgrade: "26.2" };
        expect(messageOf(finalised, cockroach)).toContain("switched on for good");
        expect(messageOf(finalised, cockroach)).not.toContain("allowChanges");
        expect(messageOf(finalised, cockroach, unfinished)).not.toContain("switched on for good");
        const allowed = allowing(finalised, cockroach, unfinished);
        expect(messageOf(finalised, allowed, unfinished)).toBe("");
    });
    test("another size for claims that never bound names the claims to delete: Kubernetes cannot resize them", () => {
        const size = (text: string) => changed({ storage: { size: text } });
        const way =
            "kubectl --namespace orders delete pvc orders-a-0 orders-b-0 orders-c-0, then pulumi up --refresh";
        expect(messageOf(size("80Gi"), size("8Gi"), unfinished)).toContain(way);
        expect(reasonsOf(size("8Gi"), size("80Gi"), unfinished).join()).toContain(way);
        expect(reasonsOf(size("8Gi"), size("80Gi")).join()).not.toContain("kubectl");
    });
    test("but not in a key that objects are named after", () => {
        expect(messageOf(changed({}), changed({ namespace: "other" }), unfinished)).not.toContain(
            "allowChanges",
        );
    });
});

describe("versions and images", () => {
    const mysql = (version: string, image?: string) =>
        changed({ version, ...(image && { image }) });
    test("a default version that another release of Quorum changed is refused, with both ways out", () => {
        const message = messageOf(mysql("9.7.4"), mysql("9.9.0"), unset);
        expect(message).toContain("To stay: pulumi config set quorum:version 9.7.4.");
        expect(message).toContain("To upgrade: pulumi config set quorum:version 9.9.0.");
        expect(message).not.toContain("allowChanges");
    });
    test.each<[string, ClusterSpecInput, ClusterSpecInput]>([
        ["MySQL, a patch back", mysql("9.7.7"), mysql("9.7.4")],
        [
            "MongoDB",
            { ...base, engine: "mongodb", replication: undefined, version: "8.0.9" },
            { ...base, engine: "mongodb", replication: undefined, version: "8.0.4" },
        ],
        [
            "CockroachDB",
            { ...base, engine: "cockroachdb", replication: undefined, version: "26.2.9" },
            { ...base, engine: "cockroachdb", replication: undefined, version: "26.2.1" },
        ],
        [
            "to an alpha",
            { ...base, engine: "cockroachdb", replication: undefined, version: "26.1.2" },
            {
                ...base,
                engine: "cockroachdb",
                replication: undefined,
                version: "26.2.0-alpha.1",
                image: "cockroachdb/cockroach:v26.2.0-alpha.1",
            },
        ],
    ])(
        "going back, even by a patch, and an alpha are refused unless allowed: %s",
        (_, old, wanted) => {
            expect(messageOf(old, wanted)).toContain('quorum:allowChanges ["version:');
            expect(messageOf(old, allowing(old, wanted))).toBe("");
        },
    );
    test("another vendor's image is refused unless allowed, a mirror is not", () => {
        const [old, fork] = [mysql("9.7.4", "mysql:9.7.4"), mysql("9.7.4", "fork:9.7.4")];
        expect(messageOf(old, fork)).toContain("fork is another image than mysql");
        expect(messageOf(old, { ...fork, allowChanges: ["image:mysql->fork"] })).toBe("");
        expect(messageOf(old, mysql("9.7.4", "registry.example/mirror/mysql:9.7.4"))).toBe("");
    });
    test("a stack that stored no version has the version of its image", () => {
        const stored = reviveSpec({ ...acceptSpec(mysql("8.4.5")).spec, version: undefined });
        const to = (version: string) => findChanges(stored, acceptSpec(mysql(version)).spec);
        expect(to("8.4.5")).toEqual([]);
        expect(
            to("9.7.4")
                .map(({ reason }) => reason)
                .join(),
        ).toContain("no way back to 8.4.5");
    });
    test("an upgrade that cannot be undone says so", () => {
        expect(reasonsOf(mysql("8.4.10"), mysql("9.7.4"))).toEqual([
            "announced: members are restarted one after the other, orders-a-0 last. There is no way back to 8.4.10.",
        ]);
    });
    test("a change to or from a moving tag says that its version is not checked", () => {
        const [exact, moving] = [mysql("8.4.10"), { ...mysql("8.4.10"), image: "mysql:latest" }];
        for (const reasons of [reasonsOf(exact, moving), reasonsOf(moving, exact)]) {
            expect(reasons.join()).toContain("The tag of mysql:latest can move to another version");
        }
    });
    test("versions are compared as far as both are given", () => {
        const older = (one: string, other: string) => compareVersions(one, other) < 0;
        expect(older("9.7.4", "9.7.10")).toBe(true);
        expect(older("26.2.0-alpha.1", "26.2.0")).toBe(true);
        expect(older("26.2.0-alpha.1", "26.2.0-beta.1")).toBe(true);
        expect(older("2025.1.0.0-b1", "2025.1.0.0-b168")).toBe(true);
        expect(compareVersions("17", "17.2")).toBe(0);
    });
});

describe("a specification that an older release stored", () => {
    const specs = ENGINE_NAMES.map((engine) => {
        const addons = engine === "mysql" || engine === "postgresql" ? ["kine" as const] : [];
        const allowChanges = engine === "mysql" ? ["trust:kine"] : [];
        // The image names the minor version, so a specification without a version gets that.
        const version =
            engine === "postgresql" ? { version: "18.7", image: "postgres:18.7-trixie" } : {};
        const zones = ["a", "b", "c"];
        return acceptSpec({ name: "orders", engine, zones, addons, allowChanges, ...version }).spec;
    });
    const required = ["name", "engine", "zones", "addons", "allowChanges"];
    const missing = specs.flatMap((spec) =>
        Object.entries(spec)
            .filter(([key]) => !required.includes(key))
            .flatMap(([key, value]) => [
                [spec.engine, key, spec] as const,
                ...(typeof value === "object" && !Array.isArray(value)
                    ? Object.keys(value).map(
                          (part) => [spec.engine, `${key}.${part}`, spec] as const,
                      )
                    : []),
            ]),
    );

    test.each(missing)("%s without %s causes no finding", (_, path, spec) => {
        expect(findChanges(reviveSpec(without(spec, [path.split(".")])), spec)).toEqual([]);
    });

    test.each(specs)("$engine: keys that no longer exist are ignored", (spec) => {
        const stored = { ...spec, gone: 1, storage: { ...spec.storage, gone: { deep: [1] } } };
        expect(reviveSpec(stored)).toEqual(spec);
    });

    test.each([
        ["resources.memory", { resources: { cpu: "250m", memory: "1Ki" } }],
        ["allowChanges", { allowChanges: ["failover", "nobodyKnows"] }],
        ["zones", { zones: ["a", "Not a zone"] }],
        ["layout", { layout: "nobody-knows" }],
    ])("keeps a value of %s that would be refused today", (_, odd) => {
        const stored = { ...specs[0]!, ...odd };
        expect(reviveSpec(stored)).toEqual(stored);
    });
});

test("another Kubernetes is refused unless allowed; without a stored one, none is compared", () => {
    const at = (kubernetes: string) => ({ kubernetes });
    const moved = { beside: [at("one"), at("two")] as [Partial<Compared>, Partial<Compared>] };
    expect(messageOf(base, base, moved)).toContain("another Kubernetes");
    expect(messageOf(base, changed({ allowChanges: ["kubernetes:two"] }), moved)).toBe("");
    expect(messageOf(base, base, { beside: [{}, at("two")] })).toBe("");
});

describe("less safety", () => {
    const postgresql = (replicas: number): ClusterSpecInput => ({
        name: "orders",
        engine: "postgresql",
        zones: ["a", "b", "c"],
        replicas,
    });
    test("is refused if only a default would cause it", () => {
        expect(messageOf(postgresql(3), postgresql(2), unset)).toContain(
            "Choose one: pulumi config set quorum:durability quorum, or preferred.",
        );
    });
    test("is accepted if it is asked for", () => {
        const wanted: ClusterSpecInput = { ...postgresql(2), durability: "async" };
        expect(messageOf(postgresql(3), wanted)).toBe("");
    });
    test("by an allowed failover ends with its update: other changes are refused until the override is removed", () => {
        const left = changed({ allowChanges: ["failover:orders-a-0"], database: "app" });
        expect(messageOf(left, { ...left, primary: "orders-c-0" })).toContain("take it out");
        expect(messageOf(left, { ...left, primary: "orders-c-0" }, unfinished)).toBe("");
    });
});

describe("is announced", () => {
    const opened = (over: Door = {}) => changed({ access: { members: { ...DOOR, ...over } } });
    const addresses = { "orders-a-0": "192.0.2.10", "orders-b-0": "192.0.2.11" };
    const onNodes = { driver: "local" as const, nodes: { a: ["1"], b: ["2"], c: ["3"] } };
    test.each<[string, ClusterSpecInput, ClusterSpecInput, string]>([
        [
            "that destroy deletes the data",
            changed({}),
            changed({ storage: { onDelete: "delete" } }),
            "DELETES ALL DATA of orders: claims with their disks, passwords",
        ],
        [
            "what a destroy leaves of local disks",
            changed({ storage: onNodes }),
            changed({ storage: { ...onNodes, onDelete: "delete" } }),
            "DELETES ALL DATA of orders: claims, passwords and the namespace. That cannot be undone. The directories on the nodes stay",
        ],
        [
            "less memory",
            changed({ resources: { memory: "4Gi" } }),
            changed({ resources: { memory: "1Gi" } }),
            "They get less memory",
        ],
        [
            "more members away",
            changed({ replicas: 5 }),
            changed({ replicas: 5, maxUnavailable: 2 }),
            "up to 2 members at once",
        ],
        [
            "that members are reached from outside, and what the policy cannot do",
            changed({}),
            opened(),
            "announced: the members can be reached from outside of Kubernetes at load balancers, which may be on the Internet, from 192.0.2.0/24. The network policy lets every address reach the clients' ports: set quorum:access.nodeRanges to restrict it.",
        ],
        [
            "that members are on the Internet, open to every address",
            changed({}),
            opened({ internal: false, sourceRanges: ["0.0.0.0/0"] }),
            "at load balancers ON THE INTERNET, by EVERYBODY (0.0.0.0/0).",
        ],
        [
            "another source range",
            opened(),
            opened({ sourceRanges: ["0.0.0.0/0"] }),
            "announced: the members can be reached by EVERYBODY (0.0.0.0/0) from now on; all others are cut off.",
        ],
        [
            "that internal load balancers have no source ranges any more",
            opened({ annotations: { "example.com/type": "Internal" } }),
            opened({ annotations: { "example.com/type": "Internal" }, sourceRanges: [] }),
            "by everybody in the internal load balancers' network",
        ],
        [
            "that an annotation is removed",
            opened({ annotations: { "example.com/type": "Internal" } }),
            opened(),
            "may be on the Internet",
        ],
        [
            "that load balancers move to the Internet",
            opened(),
            opened({ internal: false }),
            "announced: the members can be reached ON THE INTERNET from now on, from 192.0.2.0/24. The load balancers are recreated: connections end",
        ],
        [
            "that load balancers leave the Internet",
            opened({ internal: false }),
            opened(),
            "the members leave the Internet: clients there are cut off",
        ],
        [
            "that one fixed address changes and another is left to the cloud",
            opened({ addresses }),
            opened({ addresses: { "orders-a-0": "192.0.2.12" } }),
            [
                "announced: clients outside that use 192.0.2.10 are cut off. orders-a-0 gets the address 192.0.2.12. The members' certificate is renewed for it, and each member uses the new one within minutes.",
                "announced: clients outside that use 192.0.2.11 are cut off. The cloud chooses another address for orders-b-0.",
            ].join("\n"),
        ],
        [
            "that clients are cut off",
            opened(),
            changed({}),
            "announced: clients outside that use the LoadBalancer are cut off.",
        ],
        [
            "that the policy admits nodes, and no other addresses",
            opened(),
            changed({ access: { members: DOOR, nodeRanges: ["10.64.0.0/20"] } }),
            "the network policy lets in nodes of 10.64.0.0/20, pods, and sourceRanges",
        ],
        [
            "that the policy admits every address again",
            changed({ access: { members: DOOR, nodeRanges: ["10.64.0.0/20"] } }),
            opened(),
            "the network policy lets every address reach the clients' ports from now on",
        ],
        [
            "other names outside of Kubernetes",
            changed({ names: { domain: "old.example.com" } }),
            changed({ names: { domain: "db.example.com" } }),
            "announced: names such as orders-a-0.old.example.com are given up: clients that use them are cut off when the DNS records are gone. members have names such as orders-a-0.db.example.com: external-dns makes the records, or you do.",
        ],
        [
            "that images are not pulled",
            changed({}),
            changed({ imagePullPolicy: "Never" }),
            "members are restarted one after the other",
        ],
        [
            "that adopt stays on",
            changed({ adopt: true }),
            changed({ adopt: true, replicas: 5 }),
            "pulumi config rm quorum:adopt",
        ],
    ])("%s", (_, old, wanted, reason) => {
        expect(messageOf(old, wanted)).toBe("");
        expect(reasonsOf(old, wanted).join("\n")).toContain(reason);
    });
    test("any restart, whatever causes it", () => {
        const beside: [Partial<Compared>, Partial<Compared>] = [
            { pods: { "orders-a-0": "1", "orders-b-0": "1" } },
            { pods: { "orders-a-0": "2", "orders-b-0": "1" } },
        ];
        expect(reasonsOf(base, base, { beside })).toEqual([
            "announced: members are restarted one after the other, orders-a-0 last: orders-a-0.",
        ]);
    });
    test("the removal of Kine, another image for it, and a licence that stays", () => {
        const kine = (over: Partial<ClusterSpecInput>): ClusterSpecInput => ({
            name: "orders",
            engine: "postgresql",
            zones: ["a", "b", "c"],
            ...over,
        });
        const on = kine({ addons: ["kine"] });
        expect(reasonsOf(on, kine({})).join()).toContain("EVERY CONTROL PLANE THAT USES IT STOPS");
        expect(reasonsOf(on, { ...on, kine: { image: "mirror/kine:v0.18.0" } }).join()).toContain(
            "Kine's instances are restarted",
        );
        const roach = (over: Partial<ClusterSpecInput>): ClusterSpecInput => ({
            name: "orders",
            engine: "cockroachdb",
            zones: ["a", "b", "c"],
            ...over,
        });
        const licence = { organization: "Acme", secret: "licence" };
        expect(reasonsOf(roach({ licence }), roach({})).join()).toContain("the licence stays");
    });
});

type Door = NonNullable<NonNullable<ClusterSpecInput["access"]>["members"]>;
const DOOR: Door = { type: "LoadBalancer", sourceRanges: ["192.0.2.0/24"] };

describe("an address cannot move to another Service in one update", () => {
    const given = (members: Record<string, string>, clients: Record<string, string> = {}) =>
        changed({
            access: {
                members: { ...DOOR, addresses: members },
                clients: { ...DOOR, addresses: clients },
            },
        });
    test.each([
        [
            "between two members",
            given({ "orders-a-0": "192.0.2.10", "orders-b-0": "192.0.2.11" }),
            given({ "orders-a-0": "192.0.2.11", "orders-b-0": "192.0.2.10" }),
            "192.0.2.11 is still the address of orders-b-0",
        ],
        [
            "from a member to another that had none",
            given({ "orders-a-0": "192.0.2.10" }),
            given({ "orders-b-0": "192.0.2.10" }),
            "192.0.2.10 is still the address of orders-a-0",
        ],
        [
            "from a member to the clients",
            given({ "orders-a-0": "192.0.2.10" }),
            given({}, { write: "192.0.2.10" }),
            'quorum:access.clients.addresses.write "192.0.2.10": 192.0.2.10 is still the address of orders-a-0',
        ],
    ])("%s", (_, old, wanted, reason) => expect(messageOf(old, wanted)).toContain(reason));
});

test("storage.onDelete does not change together with scaling", () => {
    expect(
        messageOf(
            changed({ replicas: 4 }),
            changed({ replicas: 3, storage: { onDelete: "delete" } }),
        ),
    ).toContain("replicas or zones and storage.onDelete change at once");
});
