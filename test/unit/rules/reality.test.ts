// The running cluster, compared with the wanted one. test/program shows that the hooks ask for the comparison, and
// that the running cluster is read.
import { describe, expect, test } from "vitest";
import { without } from "../../../components/specification/input.js";
import { EMPTY_RECORD } from "../../../components/pod/record.js";
import { withOriginalDefaults } from "../../../components/rules/kept-defaults.js";
import { checkClaims } from "../../../components/rules/kept-data.js";
import {
    checkOriginJob,
    checkParallel,
    carriedOver,
    checkPasswords,
    repairsOf,
} from "../../../components/rules/reality.js";
import { remarksOn, remarksOnDrift, type Remark } from "../../../components/rules/remarks.js";
import type { Compared } from "../../../components/rules/rule.js";
import { startOf } from "../../../components/rules/start.js";
import { memberOf, type Running, type RunningMember } from "../../../components/running/running.js";
import type { ClusterSpecInput } from "../../../components/specification/spec.js";
import { inConfiguration } from "../../../components/specification/wording.js";
import { diskOf } from "../pod/stamps.js";
import { isParticular } from "./particular.js";
import { acceptSpec } from "./trusting.js";

const base: ClusterSpecInput = {
    name: "orders",
    engine: "mysql",
    zones: ["a", "b", "c"],
    version: "9.7.4",
};
const NAMES = ["orders-a-0", "orders-b-0", "orders-c-0"];
const ALL = { "orders-a-0": "old", "orders-b-0": "old", "orders-c-0": "old" };

const member = (name: string, over: Partial<RunningMember> = {}): RunningMember => ({
    name,
    image: "mysql:9.7.4",
    replicas: 1,
    isReady: true,
    pod: "old",
    ...over,
});
const claim = (name: string) => ({ name, size: "10Gi", isBound: true, isLeaving: false });
const reachedBy = (asked: ClusterSpecInput, stack = "quorum/prod") => ({
    reached: { stack, asked, specification: acceptSpec(asked).spec },
});
const RECORD = { ...EMPTY_RECORD, clusterId: "1", members: NAMES, durability: "quorum" };
const healthy: Running = {
    namespace: { "app.kubernetes.io/instance": "orders", "app.kubernetes.io/part-of": "quorum" },
    record: RECORD,
    members: NAMES.map((name) => member(name)),
    claims: NAMES.map(claim),
    jobs: [],
    ...reachedBy(base),
};
const withMember = (name: string, over: Partial<RunningMember>): Running => ({
    ...healthy,
    members: NAMES.map((each) => member(each, each === name ? over : {})),
});

const specOf = (asked: ClusterSpecInput, pods: Record<string, string> = ALL): Compared => ({
    ...acceptSpec(asked).spec,
    pods,
});
const texts = (remarks: readonly Remark[]) =>
    remarks.filter(isParticular).map(({ severity, text }) => `${severity}: ${text}`);

interface Update {
    readonly from?: ClusterSpecInput;
    readonly to: ClusterSpecInput;
    readonly pods?: Record<string, string>;
    readonly running?: Running;
    readonly completed?: boolean;
}
const said = ({ from, to, pods, running = healthy, completed = true }: Update) =>
    texts(
        remarksOn(
            {
                ...(from && { oldInputs: specOf(from) }),
                newInputs: specOf(to, pods),
                oldOutputs: completed ? { endpoints: {} } : {},
            },
            { input: to, running },
        ),
    );

describe("the cluster record", () => {
    const made = "2026-12-01T00:00:00Z";
    const record = { ...RECORD, made };
    const same = { made, wasFormed: false, closing: "" };
    const { spec } = acceptSpec(base);
    const onNodes = acceptSpec({
        ...base,
        storage: { driver: "local", nodes: { a: ["1"], b: ["2"], c: ["3"] } },
    }).spec;
    const hollow: Running = { ...healthy, members: [], claims: [], record };
    const deleted = (running: Running) => without(running, [["record"]]) as Running;

    test("stays as it is beside a cluster", () => {
        expect(carriedOver({ ...healthy, record }, spec)).toEqual(same);
        expect(carriedOver({ ...healthy, record: { ...record, wasFormed: true } }, spec)).toEqual({
            ...same,
            wasFormed: true,
        });
    });
    test("that was deleted is recreated, and says that there is a cluster, even a stopped one", () => {
        const stopped = { ...healthy, members: NAMES.map((name) => member(name, { replicas: 0 })) };
        for (const running of [healthy, stopped]) {
            const now = carriedOver(deleted(running), spec);
            expect(now.wasFormed).toBe(true);
            expect(now.made).toBe("");
        }
    });
    test("of a new cluster says that there is none", () => {
        const members = NAMES.map((name) => member(name, { isReady: false }));
        const forming = without({ ...healthy, members }, [["record"], ["reached"]]) as Running;
        expect(carriedOver(forming, spec).wasFormed).toBe(false);
        expect(carriedOver({ members: [], claims: [], jobs: [] }, spec).wasFormed).toBe(false);
    });
    test("is recreated if the cluster's data was deleted, because members would wait for that data forever", () => {
        const now = carriedOver(hollow, spec);
        expect(now.made).toBe("");
        expect(now.wasFormed).toBe(false);
    });
    test("of a completed database is not recreated over deleted claims", () => {
        expect(() => checkClaims(hollow, spec)).toThrow("orders: all its claims were deleted");
        expect(() => checkClaims(hollow, onNodes)).not.toThrow();
        expect(() => checkClaims({ ...hollow, reached: undefined }, spec)).not.toThrow();
    });
    test("stays if the disks outlive their claims", () => {
        expect(carriedOver(hollow, onNodes)).toEqual(same);
    });
});

describe("a restart while another member is away", () => {
    const next = { ...base, version: "9.7.5" };
    const pods = Object.fromEntries(NAMES.map((name) => [name, "new"]));
    const upgrade = (running: Running, over: Partial<Update> = {}) =>
        said({ from: base, to: next, pods, running, ...over });

    test("is refused, with the name of that member", () => {
        expect(upgrade(withMember("orders-c-0", { isReady: false }))).toEqual([
            'error: orders: this update: orders-c-0 is down, and the restart of orders-b-0 would leave 1 of 3 members. Bring it back first; a member that is just starting needs a moment. To do it anyway: quorum:allowChanges ["membersAway:orders-c-0"].',
        ]);
    });
    test("says how to take back a member that was told to leave", () => {
        const leaving = withMember("orders-c-0", { isReady: false });
        const record = { ...RECORD, retired: ["orders-c-0"] };
        expect(upgrade({ ...leaving, record }).join()).toContain(
            "orders-c-0 was told to leave: an update that changes nothing else lets it stay.",
        );
    });
    test("is refused if that member was scaled to zero by hand", () => {
        const scaled = withMember("orders-a-0", { replicas: 0 });
        expect(upgrade(scaled).join()).toContain("orders-a-0 is down");
    });
    test("is accepted if that member is the first to be restarted: a restart may be what it needs", () => {
        expect(upgrade(withMember("orders-b-0", { isReady: false })).join()).not.toContain("error");
    });
    test("is not reported if no member is restarted", () => {
        const away = withMember("orders-c-0", { isReady: false });
        const wanted = { ...base, storage: { size: "20Gi" } };
        expect(said({ from: base, to: wanted, running: away }).join()).not.toContain("error");
    });
    test("can be allowed for named members", () => {
        const away = withMember("orders-c-0", { isReady: false });
        const allow = (name: string) => ({
            to: { ...next, allowChanges: [`membersAway:${name}`] },
        });
        expect(upgrade(away, allow("orders-c-0")).join()).toContain(
            "warning: orders: allowed by quorum:allowChanges",
        );
        expect(upgrade(away, allow("orders-a-0")).join()).toContain("error");
    });
    test("is accepted before there is a cluster", () => {
        const forming = { ...withMember("orders-c-0", { isReady: false }), record: EMPTY_RECORD };
        expect(upgrade(forming).join()).not.toContain("error");
    });
});

describe("after an update that did not complete", () => {
    const take = (asked: ClusterSpecInput, running: Partial<Running> = {}) =>
        said({ from: asked, to: base, completed: false, running: { ...healthy, ...running } });

    test("a version that no member has run is taken back without a message", () => {
        expect(take({ ...base, version: "9.7.7" })).toEqual([]);
    });
    test("a version that a member has run is not", () => {
        const upgraded = { members: NAMES.map((name) => member(name, { image: "mysql:9.7.7" })) };
        expect(take({ ...base, version: "9.7.7" }, upgraded).join()).toContain(
            'allowChanges ["version:9.7.7->9.7.4"]',
        );
    });
    test("leadership that has moved already is announced to move again", () => {
        const first = reachedBy({ ...base, primary: "orders-a-0" });
        const moved = { record: { ...RECORD, preferred: "orders-c-0" } };
        const other = { ...base, primary: "orders-c-0" };
        expect(take(other, { ...first, ...moved }).join()).toContain("leadership moves");
        expect(take(other, first)).toEqual([]);
    });
    test("a size that no claim has is taken back", () => {
        const larger = { ...base, storage: { size: "20Gi" } };
        expect(take(larger)).toEqual([]);
        const grown = { claims: NAMES.map((name) => ({ ...claim(name), size: "20Gi" })) };
        expect(take(larger, grown).join()).toContain("a disk cannot shrink");
    });
    test("a change is compared with the last state that was reached", () => {
        const other = { ...base, storage: { className: "fats" } };
        expect(take(other)).toEqual([]);
        const wanted = { ...base, storage: { className: "fast" } };
        expect(said({ from: other, to: wanted, completed: false }).join()).toContain(
            'quorum:storage.className "fast"',
        );
    });
    test.each([1, 2])("a rotation is not taken back, if number %i was reached", (reached) => {
        const numbered = (rotate: number) => ({ ...base, credentials: { rotate } });
        const update = (to: number, recorded: string) => {
            const record = { ...RECORD, rotate: recorded };
            const running = { ...healthy, ...reachedBy(numbered(reached)), record };
            return said({ from: numbered(2), to: numbered(to), completed: false, running }).join();
        };
        expect(update(1, "2")).toContain("Keep the number 2, or raise it");
        expect([update(2, "2"), update(3, "2")].join()).not.toContain("error");
        // The cluster record was deleted.
        expect(update(1, "").includes("Keep the number 2")).toBe(reached === 2);
    });
    test("a first rotation is not removed, even if only the cluster record knows of it", () => {
        const running = { ...healthy, ...reachedBy(base), record: { ...RECORD, rotate: "1" } };
        expect(said({ from: base, to: base, running }).join()).toContain("Set it to 1.");
    });
    test("members that were created all the same are announced to leave", () => {
        const more = [...NAMES, "orders-a-1"].map((name) => member(name));
        expect(take({ ...base, replicas: 5 }, { members: more }).join()).toContain(
            "orders-a-1 leaves",
        );
    });
    test("a first update that formed no cluster can be corrected, except for the cluster's names", () => {
        const nothing = {
            ...(without(healthy, [["reached"]]) as Running),
            record: { ...RECORD, clusterId: "" },
        };
        const wrong = { ...base, version: "9.7.9", database: "sohp", storage: { size: "90Gi" } };
        const correct = { from: wrong, completed: false, running: nothing };
        const corrected = said({ ...correct, to: base }).join();
        expect(corrected).not.toContain("error");
        // Existing claims keep their properties.
        expect(corrected).toContain("kubectl --namespace orders delete pvc orders-a-0 orders-b-0");
        expect(said({ ...correct, to: { ...base, namespace: "other" } }).join()).toContain("error");
    });
});

test("a state that was restored from a backup is older than the cluster: the running cluster counts", () => {
    const now = { ...base, version: "9.7.7", replicas: 5 };
    const five = [...NAMES, "orders-a-1", "orders-b-1"];
    const running = {
        ...healthy,
        ...reachedBy(now),
        members: five.map((name) => member(name, { image: "mysql:9.7.7" })),
    };
    // Only a harmless key changes.
    const told = said({ from: base, to: { ...base, membershipTimeout: 900 }, running }).join();
    expect(told).toContain('quorum:version "9.7.7" -> "9.7.4"');
    const same = { ...base, version: "9.7.7" };
    expect(said({ from: base, to: same, running }).join()).toContain("orders-b-1 leaves");
});

test("an override of a completed update must be removed before the next change", () => {
    for (const entry of ["version:9.7.0->9.7.4", "membersAway:orders-c-0"]) {
        const left = { ...base, allowChanges: [entry] };
        const next = { ...left, resources: { memory: "2Gi" } };
        expect(said({ from: left, to: next }).join()).toContain(`${entry} was for the last update`);
        // If nothing else changes, the override allows nothing.
        expect(said({ from: left, to: left }).join()).toContain(
            `names ${entry}, which nothing in this update needs`,
        );
    }
});

describe.each(["mysql", "postgresql"] as const)("a forced failover of %s", (engine) => {
    const LOSS = "WRITES THAT ONLY THEY HAVE ARE LOST";
    const plain: ClusterSpecInput = { name: "orders", engine, zones: ["a", "b", "c"] };
    const forced = { ...plain, allowChanges: ["failover:orders-a-0"] };
    const { image } = acceptSpec(plain).spec;
    /** The cluster after a completed update. Without `usedUp`, its record is gone. */
    const after = (asked: ClusterSpecInput, usedUp?: string[]): Running => ({
        ...(without(healthy, [["record"]]) as Running),
        ...(usedUp && { record: { ...RECORD, usedUp } }),
        members: NAMES.map((name) => member(name, { image })),
        ...reachedBy(asked),
    });
    const adopting = (kept: Running) =>
        said({
            to: { ...forced, adopt: true },
            running: { ...kept, members: [], hasPasswords: true },
        }).join();
    const repeating = (running: Running) => said({ from: forced, to: forced, running }).join();

    test("is announced in an adoption", () => {
        expect(adopting(after(plain)).split(LOSS)).toHaveLength(2);
        expect(adopting(after(plain, []))).toContain(LOSS);
    });
    test("is announced until the record lists it as used up", () => {
        expect(repeating(after(forced, []))).toContain(LOSS);
        expect(repeating(after(forced, []))).not.toContain("nothing in this update needs");
        expect(repeating(after(forced, ["orders-a-0"]))).not.toMatch(/LOST|error/);
    });
    test("of an earlier update is refused if the record is gone, and in an adoption", () => {
        expect(repeating(after(forced))).toMatch(/^error: .*was for an earlier update/);
        for (const kept of [after(forced), after(forced, [])])
            expect(adopting(kept)).toMatch(/^error: .*was for the last update/);
    });
    test("is refused with another change only if it is used up", () => {
        const change = { from: forced, to: { ...forced, membershipTimeout: 900 } };
        expect(said({ ...change, running: after(forced, []) }).join()).not.toContain("error");
        expect(said({ ...change, running: after(forced, ["orders-a-0"]) }).join()).toContain(
            "was for the last update",
        );
    });
    test("may have happened while a member is down, so preview promises nothing", () => {
        const up = after(plain, []);
        const others = up.members.slice(1);
        const down = [[member("orders-a-0", { image, isReady: false }), ...others], others];
        const promises: [Partial<ClusterSpecInput>, RegExp][] = [
            [{ primary: "orders-b-0" }, /leadership moves.*none is lost/],
            [{ zones: ["d", "b", "c"] }, /orders-a-0 leaves: its data is on/],
        ];
        for (const [change, promise] of promises) {
            const told = (running: Running) =>
                said({ from: plain, to: { ...plain, ...change }, running }).join();
            expect(told(up)).toMatch(promise);
            for (const members of down) {
                expect(told({ ...up, members })).toMatch(/leadership moves to|orders-a-0 leaves;/);
                expect(told({ ...up, members })).not.toMatch(promise);
            }
        }
    });
});

describe("an adoption with another configuration", () => {
    const adopting = (kept: ClusterSpecInput, to: ClusterSpecInput) =>
        said({
            to: { ...to, adopt: true },
            running: { ...healthy, members: [], hasPasswords: true, ...reachedBy(kept) },
        }).join();
    const older = { ...base, version: "8.4.6" };

    test("says that there is no way back", () =>
        expect(adopting(older, base)).toContain("There is no way back to 8.4.6"));
    test("announces no restart, because no member runs", () =>
        expect(adopting(older, base)).not.toContain("restarted"));
    test("offers no entry that takes a finalized upgrade back", () => {
        const mongodb = { ...base, engine: "mongodb" as const, version: "8.0.4" };
        const refusal = adopting({ ...mongodb, finalizeUpgrade: "8.0" }, mongodb);
        expect(refusal).toContain("the features of 8.0 are switched on for good");
        expect(refusal).not.toContain("unfinished:");
    });
    test("does not take a cutover for done", () => {
        const server = { host: "old.example", secret: "copier" };
        expect(adopting({ ...base, origin: { server, cutover: true } }, base)).toContain(
            "unfinished:origin",
        );
    });
    test("says that there is no way back also if another vendor's image is allowed, as an update does", () => {
        const image = "registry.example/my-database:9.7.4";
        const [, entry] = /allowChanges \["(.*?)"/.exec(adopting(older, { ...base, image }))!;
        const to = { ...base, image, allowChanges: [entry!] };
        const running = { ...healthy, members: [], ...reachedBy(older) };
        expect(adopting(older, to)).toContain("There is no way back to 8.4.6");
        expect(said({ from: older, to, running }).join()).toContain("no way back to 8.4.6");
    });
    test("says that destroy now deletes the data", () =>
        expect(adopting(base, { ...base, storage: { onDelete: "delete" } })).toContain(
            "DELETES ALL DATA",
        ));
    const postgresql = { ...base, engine: "postgresql", version: "18" } as const;
    test.each<[string, Partial<ClusterSpecInput>]>([
        ["ARE LOST TO THAT READER", { logicalDecoding: { slots: { cdc: { database: "app" } } } }],
        [
            "NO LATER WRITE CAN BE RESTORED",
            { addons: ["backup"], backup: { store: { bucket: "kept" } } },
        ],
        ["EVERY CONTROL PLANE THAT USES IT STOPS", { addons: ["kine"] }],
        ["pods of every namespace may connect", { access: { namespaces: ["shop"] } }],
        ["user reports is locked", { users: { reports: { access: { app: "read" } } } }],
        ["disks no longer grow by themselves", { storage: { maxSize: "50Gi" } }],
    ])("says what a key that is left out does: %s", (harm, keys) =>
        expect(adopting({ ...postgresql, ...keys }, postgresql)).toContain(harm),
    );
    test("says nothing about an adoption before it", () =>
        expect(adopting({ ...base, adopt: true }, base)).toBe(""));
    test("says which refusal is overridden", () =>
        expect(adopting(base, { ...older, allowChanges: ["version:9.7.4->8.4.6"] })).toMatch(
            /^warning: orders: allowed by quorum:allowChanges: quorum:version/,
        ));
});

test.each([
    ["version:9.7.7->9.7.4", false],
    ["membersAway:orders-a-0", false],
    ["membersAway:orders-a-0,orders-c-0", true],
    ["membersAway:orders-b-0,orders-c-0,orders-a-0", true],
    ["membersAway:orders-a-0 membersAway:orders-c-0", true],
])("%s allows a restart while two other members are down: %s", (entries, isAllowed) => {
    const to = { ...base, resources: { memory: "2Gi" }, allowChanges: entries.split(" ") };
    const pods = Object.fromEntries(NAMES.map((name) => [name, "new"]));
    const members = NAMES.map((name) => member(name, { isReady: name === "orders-b-0" }));
    expect(said({ from: base, to, pods, running: { ...healthy, members } })[0]).toMatch(
        isAllowed ? /^warning: .*allowed by .* are down/ : /^error: .* are down/,
    );
});

test("an engine that forces no failover does not need the entry", () => {
    const from: ClusterSpecInput = { name: "orders", engine: "mongodb", zones: ["a", "b", "c"] };
    const to = { ...from, allowChanges: ["failover:orders-a-0"] };
    const change = {
        oldInputs: specOf(from),
        newInputs: specOf(to),
        oldOutputs: { endpoints: {} },
    };
    expect(texts(remarksOn(change, { input: to }))).toEqual([
        expect.stringContaining("failover:orders-a-0, which nothing in this update needs"),
    ]);
});

test("an update is refused while the origin job of an interrupted one runs", () => {
    const begin = (job: string) => {
        checkOriginJob({ members: [], claims: [], jobs: [job] }, acceptSpec(base).spec);
    };
    expect(() => begin("origin")).toThrow("Run the update again when that job has ended");
    expect(() => begin("membership")).not.toThrow();
});

describe("an update that would wait for itself is refused", () => {
    const nothing: Running = { members: [], claims: [], jobs: [] };
    const begin = (parallel: number, over: Partial<ClusterSpecInput>, running = nothing) => {
        checkParallel(running, acceptSpec({ ...base, ...over }), parallel);
    };
    const way = (steps: number) => `run it with --parallel ${steps} or more`;

    test("a new cluster needs a parallel step for each member and one for the job", () => {
        expect(() => begin(4, {})).not.toThrow();
        expect(() => begin(3, {})).toThrow(way(4));
        // Pulumi's default on one processor is 4.
        expect(() => begin(4, { replicas: 5 })).toThrow(way(6));
        const cockroachdb = { engine: "cockroachdb", version: "26.2.1", replicas: 5 } as const;
        expect(() => begin(2, cockroachdb)).not.toThrow();
        expect(() => begin(1, cockroachdb)).toThrow(way(2));
    });
    test("a running cluster needs two steps while members join, and one for anything else", () => {
        expect(() => begin(1, {}, healthy)).not.toThrow();
        expect(() => begin(1, { replicas: 5 }, healthy)).toThrow(way(2));
        expect(() => begin(2, { replicas: 5 }, healthy)).not.toThrow();
    });
});

describe("a size that no disk can have", () => {
    const asked = { ...base, storage: { size: "20Ti" } };
    const with20Ti = (capacity: string, release = "1.32", configured = "20Ti"): Running => ({
        ...healthy,
        ...reachedBy(asked),
        inventory: { release, addsNodes: false },
        claims: NAMES.map((name) => ({ ...claim(name), size: "20Ti", capacity, configured })),
    });
    const back = (size: string, capacity = "15Ti", release?: string) =>
        said({
            from: asked,
            to: { ...base, storage: { size } },
            running: with20Ti(capacity, release),
        });

    test("is reported until the disks have it", () => {
        const told = texts(remarksOnDrift(specOf(asked), { running: with20Ti("15Ti") }));
        expect(told).toHaveLength(3);
        expect(told.join()).toContain("the disk of orders-a-0 has 15Ti, and 20Ti were asked for");
        expect(remarksOnDrift(specOf(asked), { running: with20Ti("20Ti") })).toEqual([]);
    });
    test.each([
        ["storage.size has asked for it", with20Ti("15Ti"), true],
        ["a person has asked for it", with20Ti("15Ti", "1.32", "16Ti"), false],
        ["Kubernetes is too old", with20Ti("15Ti", "1.31"), false],
    ])("the advice to go back is given only if that works: %s", (_, running, isAdvised) => {
        const told = texts(remarksOnDrift(specOf(asked), { running }));
        expect(told.join().includes("to anything above 15Ti")).toBe(isAdvised);
    });
    test("can be reduced to a size above that of the disks, because Kubernetes accepts this", () => {
        expect(back("16Ti")).toEqual([
            "info: orders: no disk is that large yet: all of them grow to this size.",
        ]);
        expect(back("15Ti").join()).toContain("a disk cannot shrink");
        expect(back("16Ti", "20Ti").join()).toContain("a disk cannot shrink");
        expect(back("16Ti", "15Ti", "1.31").join()).toContain("a disk cannot shrink");
    });
});

describe("a new stack", () => {
    const begin = (running: Partial<Running>, to: ClusterSpecInput = base) =>
        said({ to, running: { ...healthy, ...running } });
    const kept = { members: [], record: undefined as never };

    test("is refused if the cluster runs, even with quorum:adopt", () => {
        const refusal =
            "error: orders: this update: orders in namespace orders runs already, of stack quorum/prod: two stacks would each undo what the other does. Choose another quorum:name, or another Kubernetes.";
        expect(begin({})).toEqual([refusal]);
        expect(begin({}, { ...base, adopt: true })).toEqual([refusal]);
    });
    test("is told to restore its state if that has lost its own cluster", () => {
        const [remark] = remarksOn(
            { newInputs: specOf(base) },
            { input: base, running: healthy, stack: "quorum/prod" },
        );
        expect(remark!.text).toContain(
            "its state no longer knows it. If the component was renamed or moved, give it the option aliases. Otherwise restore the state",
        );
    });
    test("is refused while the namespace is being deleted: nothing is left to take over", () => {
        const going = { ...kept, isEnding: true } as const;
        for (const to of [base, { ...base, adopt: true }]) {
            expect(begin(going, to).join()).toContain(
                "namespace orders is being deleted, with all that is in it, and accepts no new objects",
            );
        }
    });
    test("is refused in a namespace of another owner", () => {
        const foreign = { ...kept, namespace: { team: "other" } };
        expect(begin(foreign, { ...base, adopt: true }).join()).toContain(
            "namespace orders exists already and does not belong to this cluster",
        );
    });
    test("is refused in the namespace of another database, whose destroy would delete it", () => {
        const namespace = {
            "app.kubernetes.io/part-of": "quorum",
            "app.kubernetes.io/instance": "host",
        };
        expect(begin({ ...kept, namespace }, { ...base, createNamespace: false }).join()).toContain(
            "namespace orders belongs to the database host",
        );
    });
    test("does not adopt what another stack is still creating", () => {
        const begun = {
            ...kept,
            reached: undefined,
            lock: { id: "1", stack: "quorum/other" },
        } as unknown as Running;
        expect(begin(begun, { ...base, adopt: true }).join()).toContain(
            "orders in namespace orders is locked by stack quorum/other",
        );
    });
    test("takes over kept data if it is told to", () => {
        expect(begin(kept).join()).toContain("pulumi config set quorum:adopt true");
        expect(begin(kept, { ...base, adopt: true })).toEqual([]);
    });
    test("is told that the recovery window begins again", () => {
        const store = { bucket: "backups" };
        const archived: ClusterSpecInput = { ...base, addons: ["backup"], backup: { store } };
        expect(
            begin({ ...kept, ...reachedBy(archived) }, { ...archived, adopt: true }).join(),
        ).toMatch(/info: .*a new archive begins/);
    });
    test("is told if there is nothing to adopt, or if only the passwords are missing", () => {
        const to = { ...base, adopt: true };
        const nothing = /there is nothing to adopt: .* take quorum:adopt out/;
        expect(said({ to, running: { members: [], claims: [], jobs: [] } }).join()).toMatch(
            nothing,
        );
        expect(begin({ ...kept, claims: [], hasPasswords: false }, to).join()).toMatch(nothing);
        expect(begin({ ...kept, hasPasswords: false }, to).join()).toContain(
            "their passwords are gone. Restore Secret orders-credentials in namespace orders",
        );
    });
    test("does not start empty with quorum:adopt if only the passwords were kept", () => {
        expect(begin({ ...kept, claims: [] }, { ...base, adopt: true }).join()).toContain(
            "there is nothing to adopt: namespace orders has no claims of orders.",
        );
    });
    test("is not told to start empty if the data was kept on disks of another driver", () => {
        const storage = { driver: "local" as const, nodes: { a: ["1"], b: ["2"], c: ["3"] } };
        const onLocalDisks = { ...kept, claims: [], ...reachedBy({ ...base, storage }) };
        expect(begin(onLocalDisks, { ...base, adopt: true }).join()).toMatch(
            /storage.driver "local" -> .*an earlier stack kept the data/,
        );
    });
    test("misses the passwords if only another Kubernetes cluster has kept claims", () => {
        const running = { members: [], claims: NAMES.map(claim), jobs: [] };
        expect(said({ to: { ...base, adopt: true }, running }).join()).toContain(
            "their passwords are gone",
        );
    });
    test("must take over every member that has data", () => {
        const five = { ...base, replicas: 5 };
        const all = {
            ...kept,
            claims: [...NAMES, "orders-a-1", "orders-b-1"].map(claim),
            ...reachedBy(five),
        };
        expect(begin(all, { ...base, adopt: true }).join()).toContain(
            "quorum:replicas 5 -> 3: an earlier stack also kept the data of orders-a-1, orders-b-1, which may have the newest writes.",
        );
        expect(begin(all, { ...five, adopt: true })).toEqual([]);
        // Their data was deleted.
        expect(begin({ ...all, claims: NAMES.map(claim) }, { ...base, adopt: true })).toEqual([]);
    });
    describe("must take over the members of a failed update", () => {
        const added = ["orders-a-1", "orders-b-1"];
        const errors = (to: Partial<ClusterSpecInput>, running: Partial<Running> = {}) =>
            begin(
                { ...kept, claims: [...NAMES, ...added].map(claim), ...running },
                { ...base, ...to, adopt: true },
            ).filter((text) => text.startsWith("error"));
        const refusal =
            "error: orders: quorum:replicas 3: an earlier stack also kept the data of orders-a-1, orders-b-1, which may have the newest " +
            "writes. Adopt all its members (quorum:zones and quorum:replicas must include orders-a-0, orders-b-0, orders-c-0, " +
            "orders-a-1, orders-b-1; further members copy the data), and remove members afterwards. Otherwise WRITES THAT ONLY THEY HAVE ARE " +
            "LOST. " +
            'To do it anyway: quorum:allowChanges ["failover:orders-a-1,orders-b-1"].';

        test("that has added them", () => {
            expect(errors({})).toEqual([refusal]);
            expect(errors({ replicas: 5 })).toEqual([]);
        });
        test("unless an entry gives up each of them", () => {
            expect(errors({ allowChanges: ["failover:orders-a-1"] })).toEqual([refusal]);
            const allowChanges = ["failover:orders-a-1,orders-b-1"];
            expect(errors({ allowChanges })).toEqual([]);
            // Their claims have stayed, so the next adoption needs the entry again.
            const earlier = reachedBy({ ...base, allowChanges, adopt: true });
            expect(errors({ allowChanges, membershipTimeout: 900 }, earlier)).toEqual([]);
        });
        test("unless their claims have no disks, or are being deleted", () => {
            for (const state of [{ isBound: false }, { isLeaving: true }]) {
                const others = added.map((name) => ({ ...claim(name), ...state }));
                expect(errors({}, { claims: [...NAMES.map(claim), ...others] })).toEqual([]);
            }
        });
        test("but not a person's copy of a claim", () => {
            const copy = { ...claim("orders-a-0-copy-1"), member: "orders-a-0" };
            const claims = [...NAMES.map(claim), copy, claim("orders-a-0-snapshot")];
            expect(errors({}, { claims })).toEqual([]);
        });
        const LEFT_OUT = /^error: .*orders-a-1, orders-b-1,? .*may have the newest writes/;
        const adoption = { ...base, replicas: 5, adopt: true };
        const retry = (
            to: ClusterSpecInput,
            record: Running["record"],
            rest: Partial<Update> = {},
        ) => {
            const running = {
                ...healthy,
                ...kept,
                claims: [...NAMES, ...added].map(claim),
                record,
            };
            return said({ from: adoption, to, completed: false, running, ...rest }).join();
        };
        test.each([true, false])(
            "also in the retry of an interrupted adoption, with adopt %s",
            (adopt) => {
                const fewer = { ...base, adopt };
                expect(retry(fewer, undefined)).toMatch(LEFT_OUT);
                const begun = { ...EMPTY_RECORD, wasFormed: true };
                expect(retry(fewer, begun, { from: { ...adoption, adopt } })).toMatch(LEFT_OUT);
                // From now on, the job retires members.
                expect(retry(fewer, RECORD)).not.toContain("error");
            },
        );
        test("also in the first update after the cluster record was lost", () => {
            const five = { ...base, replicas: 5 };
            const lost = { from: five, completed: true };
            expect(retry(base, undefined, lost)).toMatch(
                /^error: .*the cluster record names no cluster/,
            );
            expect(retry(five, undefined, lost)).not.toContain("error");
        });
        test("and the retry of an adoption is not told to remove adopt", () => {
            const running = { ...healthy, ...kept, record: EMPTY_RECORD, ...reachedBy(adoption) };
            for (const completed of [true, false])
                expect(retry(adoption, undefined, { running, completed })).not.toMatch(
                    /error|no effect/,
                );
        });
        test("that was the first", () =>
            expect(errors({}, { reached: undefined })).toEqual([refusal]));
        test("that has replaced a zone, and gets the same remedy for either side", () => {
            const running = { claims: [...NAMES, "orders-d-0"].map(claim) };
            for (const last of ["c", "d"])
                expect(errors({ zones: ["a", "b", last] }, running).join()).toContain(
                    "must include orders-a-0, orders-b-0, orders-c-0, orders-d-0;",
                );
            expect(errors({ zones: ["a", "b", "c", "d"], replicas: 5 }, running)).toEqual([]);
        });
    });
    test("must take over every member with a local disk, although destroy has deleted the claims", () => {
        const nodes = { a: ["1", "2"], b: ["3", "4"], c: ["5"] };
        const local = { ...base, storage: { driver: "local" as const, nodes } };
        const running = { ...kept, claims: [], ...reachedBy({ ...local, replicas: 5 }) };
        expect(begin(running, { ...local, adopt: true })).toEqual([
            expect.stringMatching(/^error: .* also kept the data of orders-a-1, orders-b-1,/),
        ]);
        expect(begin(running, { ...local, replicas: 5, adopt: true })).toEqual([]);
    });
    test("is not told to drop a member whose local disk a failed update may have filled", () => {
        const nodes = { a: ["1"], b: ["2"], c: ["3"], d: ["4"] };
        const local = (...zones: ("a" | "b" | "c" | "d")[]): ClusterSpecInput => ({
            ...base,
            zones,
            storage: {
                driver: "local",
                nodes: Object.fromEntries(zones.map((zone) => [zone, nodes[zone]])),
            },
        });
        const running = { ...kept, claims: [], ...reachedBy(local("a", "b", "c")) };
        expect(begin(running, { ...local("a", "b", "d"), adopt: true }).join()).toContain(
            "must include orders-a-0, orders-b-0, orders-c-0, orders-d-0;",
        );
    });
    test("is told if the earlier configuration is gone, so that nothing was compared", () =>
        expect(begin({ ...kept, reached: undefined }, { ...base, adopt: true })).toEqual([
            expect.stringMatching(/^info: .* was not found, so nothing is compared with it/),
        ]));
    test("but not with another engine, or an older version", () => {
        const postgresql = { ...base, engine: "postgresql" as const, version: "18", adopt: true };
        expect(begin(kept, postgresql).join()).toContain(
            'quorum:engine "mysql" -> "postgresql": an earlier stack kept the data: cannot change',
        );
        expect(begin(kept, { ...base, version: "8.4.5", adopt: true }).join()).toContain(
            "MySQL cannot go back from 9.7.4 to 8.4.5",
        );
    });
    test("begins if there is nothing yet", () => {
        expect(said({ to: base, running: { members: [], claims: [], jobs: [] } })).toEqual([]);
    });
});

test("an update stops if the Secret with the passwords is gone, and names the command that restores it", () => {
    const { spec } = acceptSpec(base);
    const check = (over: Partial<Running>) => () =>
        checkPasswords({ ...healthy, ...over }, spec, inConfiguration());
    expect(check({ hasPasswords: false })).toThrow(
        "orders: Secret orders-credentials is gone, and no member can start again without it. This command restores it from a running member: " +
            "kubectl --namespace orders exec orders-a-0-0 --container agent -- node /quorum/program/agent.js show-passwords mysql | kubectl --namespace orders create --filename -",
    );
    expect(check({ hasPasswords: true })).not.toThrow();
    // The login may not read Secrets.
    expect(check({})).not.toThrow();
    const down = NAMES.map((name) => member(name, { isReady: false }));
    for (const members of [down, []])
        expect(check({ hasPasswords: false, members })).toThrow('["passwords:orders"]');
    expect(check({ hasPasswords: false, members: [], reached: undefined })).toThrow("is gone");
    // A first update that has failed before the Secret, and one without disks.
    expect(
        check({ hasPasswords: false, members: [], reached: undefined, record: EMPTY_RECORD }),
    ).not.toThrow();
    expect(check({ hasPasswords: false, members: down, claims: [] })).not.toThrow();
    // These disks outlive their claims.
    const storage = { driver: "local", nodes: { a: ["1"], b: ["2"], c: ["3"] } };
    const unclaimed = { ...healthy, hasPasswords: false, members: [], claims: [] };
    expect(() =>
        checkPasswords(unclaimed, acceptSpec({ ...base, storage }).spec, inConfiguration()),
    ).toThrow("is gone");
    const withoutNamespace =
        (wereChanged: boolean, over = {}) =>
        () =>
            checkPasswords(
                { members: [], claims: [], jobs: [] },
                acceptSpec({ ...base, ...over }).spec,
                inConfiguration(),
                wereChanged,
            );
    expect(withoutNamespace(true, { storage })).toThrow("is gone");
    expect(withoutNamespace(false, { storage })).not.toThrow();
    expect(withoutNamespace(true)).not.toThrow();
    const allowed = acceptSpec({ ...base, allowChanges: ["passwords:orders"] }).spec;
    const stopped = { ...healthy, hasPasswords: false, members: down };
    expect(() => checkPasswords(stopped, allowed, inConfiguration())).not.toThrow();
});

describe("a manual change is reported with its consequence", () => {
    const drift = (running: Running) =>
        texts(remarksOnDrift(specOf(base), { running })).map((text) =>
            text.replace("warning: orders: ", ""),
        );
    test("nothing is reported for a healthy cluster", () => expect(drift(healthy)).toEqual([]));
    test.each<[string, Running, string]>([
        [
            "a member that is down",
            withMember("orders-b-0", { isReady: false }),
            "orders-b-0 is down or has not caught up.",
        ],
        [
            "a StatefulSet that was scaled",
            withMember("orders-b-0", { replicas: 0, isReady: false }),
            "StatefulSet orders-b-0 was scaled to 0 by hand: pulumi up --refresh sets it back to 1.",
        ],
        [
            "a StatefulSet that was deleted",
            { ...healthy, members: healthy.members.slice(1) },
            "StatefulSet orders-a-0 is gone: pulumi up --refresh recreates it.",
        ],
        [
            "a pod that was edited",
            withMember("orders-b-0", { editedBy: "kubectl-edit" }),
            "the pod of StatefulSet orders-b-0 was changed by hand (kubectl-edit): pulumi up --refresh sets it back, and restarts orders-b-0.",
        ],
        [
            "Services that were deleted",
            { ...healthy, services: ["orders-read", "orders-peers", "orders-a-0", "orders-c-0"] },
            "Service orders, orders-b-0 is gone: pulumi up --refresh recreates it.",
        ],
        [
            "a claim that was deleted",
            {
                ...healthy,
                claims: [{ ...claim(NAMES[0]!), isLeaving: true }, ...healthy.claims.slice(1)],
            },
            "claim orders-a-0 is being deleted: ITS DATA IS LOST when its pod stops. That cannot be undone; keep the other members running until this one has its data again. Only what has the finalizer quorum.dev/keep stays, and can be recovered (docs/namespace.md).",
        ],
        [
            "a claim that is gone",
            { ...healthy, claims: healthy.claims.slice(1) },
            "claim orders-a-0 is gone: pulumi up --refresh makes an empty one, and the member is filled from the others.",
        ],
        [
            "a namespace that was deleted",
            { ...withMember("orders-b-0", { isReady: false }), isEnding: true },
            "NAMESPACE orders IS BEING DELETED, with passwords, claims and ALL DATA of orders. That cannot be taken back. Save what you can still read from a member, now (docs/import.md). Only what has the finalizer quorum.dev/keep stays, and can be recovered (docs/namespace.md).",
        ],
        [
            "a member that is not planned",
            {
                ...healthy,
                record: { ...RECORD, members: [...NAMES, "orders-x-0"] },
            },
            "the cluster counts orders-x-0 as a member, but nothing of it exists: the next run of the membership job retires it.",
        ],
        [
            "members of an update that was killed",
            { ...healthy, members: [...healthy.members, member("orders-a-1")] },
            "orders-a-1 comes from an update that was killed: the membership job retires members that are not planned, and deletes their StatefulSets.",
        ],
        [
            "a job that still runs",
            { ...healthy, jobs: ["membership"] },
            "a job of an earlier update still runs (membership). As soon as a newer update has another plan, it changes nothing more.",
        ],
    ])("%s", (_, running, text) => {
        expect(drift(running)).toEqual([text]);
    });
    test("a volume that waits for a deleted claim", () => {
        const nodes = { a: ["1"], b: ["2"], c: ["3"] };
        const local = specOf({ ...base, storage: { driver: "local", nodes } });
        const running = {
            ...healthy,
            claims: [{ ...claim(NAMES[0]!), isBound: false }, ...healthy.claims.slice(1)],
        };
        expect(texts(remarksOnDrift(local, { running })).join()).toContain(
            `kubectl patch pv orders-orders-a-0 -p '{"spec":{"claimRef":{"uid":null,"resourceVersion":null}}}'; then pulumi up --refresh.`,
        );
        expect(remarksOnDrift(local, { running: healthy })).toEqual([]);
    });
    test("a cluster record that was deleted", () => {
        const deleted = without(healthy, [["record"]]) as Running;
        expect(drift(deleted)).toEqual([
            "the cluster record was deleted: the next update recreates it, and its job fills it from the members.",
        ]);
    });
});

describe("the defaults of another release", () => {
    const open: ClusterSpecInput = { name: "orders", engine: "mysql", zones: ["a", "b", "c"] };
    const then = acceptSpec(open).spec;
    const old = {
        ...then,
        version: "9.1.0",
        image: "mysql:9.1.0",
        resources: { cpu: "100m", memory: "1200Mi" },
    };
    const running = (asked: ClusterSpecInput): Running => ({
        ...healthy,
        reached: { stack: "", asked, specification: old },
    });
    const now = (input: ClusterSpecInput, asked = open) =>
        acceptSpec(withOriginalDefaults(input, running(asked))).spec;

    test("apply to new clusters only: a running cluster stays as it is", () => {
        expect(now(open)).toEqual(old);
        expect(withOriginalDefaults(open, undefined)).toEqual(open);
    });
    test("do not replace values in the configuration", () => {
        expect(now({ ...open, resources: { memory: "2Gi" } })).toEqual({
            ...old,
            resources: { cpu: "100m", memory: "2Gi" },
        });
        expect(now({ ...open, version: "9.7.4" })).toMatchObject({
            version: "9.7.4",
            image: "mysql:9.7.4",
        });
    });
    test("apply to a key that was removed from the configuration", () => {
        const asked = { ...open, resources: { memory: "1200Mi" } };
        expect(now(open, asked).resources).toEqual({ cpu: "100m", memory: then.resources.memory });
    });
    test("do not apply to a key that follows other keys", () => {
        const postgresql: ClusterSpecInput = { ...open, engine: "postgresql", replicas: 3 };
        const { spec } = acceptSpec(postgresql);
        const reached = { stack: "", asked: postgresql, specification: spec };
        const one = withOriginalDefaults({ ...postgresql, replicas: 1 }, { ...healthy, reached });
        expect(acceptSpec(one).spec.durability).toBe("preferred");
    });
});

test("after two incomplete upgrades, an update starts from the newest release that a member has run", () => {
    const at = (version: string) =>
        acceptSpec({ name: "orders", engine: "mysql", zones: ["a", "b", "c"], version }).spec;
    const members = ["8.4.6", "9.7.4", "8.4.6"].map((version, index) => ({
        name: `orders-${"abc"[index]!}-0`,
        image: `mirror.example/mysql:${version}`,
        pod: version,
        replicas: 1,
        isReady: true,
    }));
    const reached = { stack: "", asked: {}, specification: at("8.4.5") };
    for (const attempted of ["8.4.5", "8.4.6", "9.7.4"]) {
        const old = startOf(at(attempted), { members, reached, claims: [], jobs: [] });
        expect(old.version).toBe("9.7.4");
    }
});

test.each([
    ["9.7.4", "9.7.4"],
    ["8.4.6", "8.4.5"],
])("after a failed upgrade without any pod, a stamp of %s makes %s the start", (version, start) => {
    const disk = diskOf("orders-a-0");
    const record = { ...RECORD, disks: { "orders-a-0": { stamp: { ...disk.stamp!, version } } } };
    const running = {
        members: [],
        claims: [],
        jobs: [],
        record,
        ...reachedBy({ ...base, version: "8.4.5" }),
    };
    expect(startOf(specOf(base), running).version).toBe(start);
});

test("an optional key that only a failed update had counts as applied", () => {
    const attempted = specOf({ ...base, credentials: { rotate: 1 } });
    const running = { members: [], claims: [], jobs: [], ...reachedBy(base) };
    expect(startOf(attempted, running).credentials).toEqual({ rotate: 1 });
});

test.each([
    ["mongodb", "down ready ready", "4"],
    ["mongodb", "down down ready", "5"],
    ["mongodb", "stopped stopped ready", "5"],
    ["mongodb", "deleted down ready", "5"],
    ["mongodb", "deleted deleted ready", "5"],
    ["mongodb", "down down down", "4"],
    ["postgresql", "down down ready", undefined],
])("%s with the members %s has repair number %s after 4", (engine, states, number) => {
    const { spec } = acceptSpec({ name: "orders", zones: base.zones, engine });
    const members = states.split(" ").flatMap((state, at) =>
        state === "deleted"
            ? []
            : {
                  name: `orders-${spec.zones[at]!}-0`,
                  image: "",
                  replicas: state === "stopped" ? 0 : 1,
                  isReady: state === "ready",
              },
    );
    const reached = { stack: "", asked: {}, specification: spec };
    expect(
        repairsOf(
            { members, reached, record: { ...EMPTY_RECORD, repairs: "4" }, claims: [], jobs: [] },
            spec,
        ),
    ).toBe(number);
});

test.each([true, false])(
    "a digest does not hide an upgrade that no specification has (an update has completed: %s)",
    (isReached) => {
        const asked = { ...base, version: "8.4.5", image: "example.com/mysql:stable" };
        const versionWith = (image: string) => {
            const members = [member("orders-a-0", { image, version: "9.7.4", pod: "new" })];
            return startOf(specOf(asked), {
                members,
                claims: [],
                jobs: [],
                ...(isReached && reachedBy(asked)),
            }).version;
        };
        expect(versionWith(`mysql@sha256:${"0".repeat(64)}`)).toBe("9.7.4");
        expect(versionWith("example.com/mysql:stable")).toBe("9.7.4");
        // That container has not started.
        expect(versionWith("")).toBe("8.4.5");
    },
);

test("before an update has completed, members that are not upgraded yet do not lower the starting version", () => {
    const members = [member("orders-a-0", { image: "mysql:8.4.5", pod: "older" })];
    expect(startOf(specOf(base), { members, claims: [], jobs: [] }).version).toBe("9.7.4");
});

test.each([
    ["was ready before", "new", "new", { image: "mysql", version: "9.7.4" }],
    ["has never run", "new", "old", { image: "", version: "9.7.4" }],
    [
        "is older than its StatefulSet's version",
        "old",
        "old",
        { image: "mysql", version: undefined },
    ],
])("a pending pod whose revision %s", (_, revision, currentRevision, expected) => {
    const objects: unknown = [
        {
            metadata: { generation: 2, annotations: { "quorum.dev/version": "9.7.4" } },
            status: { currentRevision, updateRevision: "new" },
        },
        {
            metadata: { labels: { "controller-revision-hash": revision } },
            spec: { containers: [{ name: "mysql", image: "mysql" }] },
        },
    ];
    const { image, version } = memberOf(...(objects as Parameters<typeof memberOf>));
    expect({ image, version }).toEqual(expected);
});

test("an adoption may not leave out a zone with a Kubernetes cluster of its own", () => {
    const perZone: ClusterSpecInput = {
        ...base,
        replication: "async",
        layout: "cluster-per-zone",
        names: { domain: "db.example.com" },
        access: {
            members: { type: "LoadBalancer", sourceRanges: ["192.0.2.0/24"] },
            peerRanges: ["10.0.0.0/16"],
        },
    };
    const running = {
        ...healthy,
        members: [],
        claims: NAMES.slice(0, 2).map(claim),
        ...reachedBy(perZone),
    };
    const to = { ...perZone, adopt: true, zones: ["a", "b"], replicas: 2 };
    expect(said({ to, running }).join()).toContain("also kept the data of orders-c-0");
});
