// `storage.size` as a floor, and `storage.maxSize`: the sizes that follow from existing claims, and what preview says.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { diskSizesOf } from "../../../components/plan/disks.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { remarksOn, remarksOnDrift } from "../../../components/rules/remarks.js";
import type { Running } from "../../../components/running/running.js";
import type { ClusterSpecInput } from "../../../components/specification/spec.js";

type Storage = NonNullable<ClusterSpecInput["storage"]>;

const NAMES = ["orders-a-0", "orders-b-0", "orders-c-0"];
const BASE: ClusterSpecInput = { name: "orders", engine: "postgresql", zones: ["a", "b", "c"] };
const specOf = (storage: Storage, more = {}) => acceptSpec({ ...BASE, storage, ...more }).spec;

/**
 * Each claim is `REQUEST/CAPACITY`, or one size for both. An empty capacity is a claim without a disk. A third part is `storage.size` of the
 * last update, by default 10Gi.
 */
function withClaims(sizes: string, { release = "1.34", canGrow = true } = {}): Running {
    const claims = sizes.split(" ").map((text, index) => {
        const [size = "", capacity = size, configured = "10Gi"] = text.split("/");
        const bound = { isBound: capacity !== "", ...(capacity && { capacity }) };
        return { name: NAMES[index]!, size, configured, isLeaving: false, ...bound };
    });
    const classes = [{ name: "standard", isDefault: true, canGrow }];
    const members = NAMES.map((name) => ({ name, image: "", replicas: 1, isReady: true }));
    const inventory = { release, classes, addsNodes: true };
    return { members, claims, jobs: [], takesPolicies: true, inventory };
}

describe("with storage.size 10Gi", () => {
    const { spec, plan } = acceptSpec(BASE);

    test.each([
        ["as configured", "10Gi", "10Gi", false],
        ["smaller", "5Gi", "10Gi", true],
        ["grown", "13Gi", "13Gi", false],
        ["growing beyond that size", "13Gi/10Gi", "13Gi", false],
        ["larger, and has no disk yet", "13Gi/", "13Gi", false],
        ["waiting for a size that was taken back", "20Ti/5Gi/20Ti", "10Gi", true],
        ["waiting for a size that a person has asked for", "12Gi/7Gi/1Gi", "12Gi", false],
    ])("a claim that is %s (%s) gets %s", (_, claim, request, isResized) => {
        const sizes = diskSizesOf(spec, plan, withClaims(claim));
        expect([sizes.requestOf(NAMES[0]!), sizes.isResized(NAMES[0]!)]).toEqual([
            request,
            isResized,
        ]);
    });

    test("Kubernetes 1.31 is never asked for a smaller claim", () => {
        const sizes = diskSizesOf(spec, plan, withClaims("20Ti/5Gi/20Ti", { release: "1.31" }));
        expect(sizes.requestOf(NAMES[0]!)).toBe("20Ti");
    });

    test.each([
        ["10Gi 13Gi 17Gi", "10Gi", "17Gi"],
        ["13Gi 17Gi", "13Gi", "17Gi"],
        ["20Ti/13Gi 10Gi/1Ti 30Gi/", "10Gi", "13Gi"],
        ["5Gi 5Gi 5Gi", "10Gi", "10Gi"],
    ])("of the claims %s, all have %s, and a new one gets %s", (claims, smallest, largest) => {
        expect(diskSizesOf(spec, plan, withClaims(claims))).toMatchObject({ smallest, largest });
    });

    test("a disk can reach the limit, or a size that a person has given it", () => {
        const ceiling = (claims: string) =>
            diskSizesOf(specOf({ maxSize: "50Gi" }), plan, withClaims(claims)).ceiling;
        expect([ceiling("13Gi"), ceiling("60Gi")]).toEqual(["50Gi", "60Gi"]);
    });
});

describe("preview", () => {
    const GROWN = withClaims("13Gi 13Gi 17Gi");
    const LIMIT = { maxSize: "50Gi" };
    function said(from: Storage, to: Storage, running = GROWN, more = {}): string[] {
        const change = {
            oldInputs: specOf(from),
            newInputs: specOf(to, more),
            oldOutputs: { endpoints: {} },
        };
        return remarksOn(change, { input: BASE, running }).map(
            ({ severity, text }) => `${severity}: ${text.replace("orders: ", "")}`,
        );
    }

    test.each<[Storage, Storage, string]>([
        [
            {},
            LIMIT,
            "each disk grows by itself when it is 80 % full, up to 50Gi. It then costs more, and cannot shrink again. No member is restarted.",
        ],
        [
            LIMIT,
            { maxSize: "15Gi" },
            "each disk grows by itself when it is 80 % full, up to 15Gi. It then costs more, and cannot shrink again. No member is restarted. The larger disks of orders-c-0 keep their sizes.",
        ],
        [
            LIMIT,
            {},
            "disks no longer grow by themselves. They keep their sizes, and no member is restarted.",
        ],
        [{}, { size: "12Gi" }, "no claim changes: all of them ask for more already."],
        [
            {},
            { size: "15Gi" },
            "disks grow in place, except for those of orders-c-0, whose claims ask for more already; nothing is restarted, and they cannot shrink again.",
        ],
    ])("announces the change from %j to %j", (from, to, text) => {
        expect(said(from, to)).toEqual([`info: ${text}`]);
    });

    test("names exactly the claims that the update leaves above storage.size", async () => {
        const gib = fc.integer({ min: 1, max: 8 });
        const [claims, release] = [
            fc.array(fc.tuple(gib, gib), { minLength: 3, maxLength: 3 }),
            fc.constantFrom("1.31", "1.34"),
        ];
        await fc.assert(
            fc.property(gib, gib, claims, release, (from, to, pairs, release) => {
                const texts = pairs.map(
                    ([request, capacity]) =>
                        `${Math.max(request, from)}Gi/${Math.min(request, capacity)}Gi/${from}Gi`,
                );
                const running = withClaims(texts.join(" "), { release });
                const storage = { size: `${to}Gi` };
                const text = said({ size: `${from}Gi` }, storage, running).join();
                fc.pre(text.startsWith("info"));
                const { spec, plan } = acceptSpec({ ...BASE, storage });
                const { requestOf } = diskSizesOf(spec, plan, running);
                const named = (name: string) =>
                    text.includes(name) || text.includes("all of them ask for more");
                expect(NAMES.filter(named)).toEqual(
                    NAMES.filter((name) => requestOf(name) !== storage.size),
                );
                // Only a smaller storage.size lowers a request, and only its own.
                for (const { name, size } of running.claims) {
                    if (parseInt(requestOf(name)!) < parseInt(size)) expect(size).toBe(`${from}Gi`);
                }
            }),
            { numRuns: 200 },
        );
    });

    test("accepts scaling after a growth, and names the new size", () => {
        expect(said(LIMIT, LIMIT, GROWN, { replicas: 4 })).toEqual([
            "info: orders-a-1 joins in zone a, and copies the data from the other members.",
            "info: the new disk of orders-a-1 gets 17Gi, because another member's disk has grown to that size.",
        ]);
    });

    test("accepts every size that its advice to go back names", () => {
        const from = { size: "20Ti" };
        const running = withClaims("20Ti/10Gi/20Ti 20Ti/13Gi/20Ti 20Ti/10Gi/20Ti");
        const advice = remarksOnDrift(specOf(from), { running }).flatMap(
            ({ text }) => /anything above (\w+)/.exec(text)?.[1] ?? [],
        );
        expect(advice).toEqual(["13Gi", "13Gi", "13Gi"]);
        expect(said(from, { size: "14Gi" }, running)).toEqual([
            "info: no disk is that large yet: all of them grow to this size.",
        ]);
    });

    test.each([
        ["1000Gi/7Gi", "10Gi"],
        ["1000Gi/10Gi", "11Gi"],
        ["11Gi/10Gi", undefined],
    ])("for a person's request %s, the command asks for %s", (claim, size) => {
        const running = withClaims(`${claim} 10Gi 10Gi`);
        const text = remarksOnDrift(specOf({}), { running })
            .map(({ text }) => text)
            .join();
        expect(/patch pvc orders-a-0 .*"storage":"(\w+)"/.exec(text)?.[1]).toBe(size);
    });

    test("warns only about a claim beyond the configuration", () => {
        const drift = (storage: Storage) =>
            remarksOnDrift(specOf(storage), { running: GROWN }).filter(({ text }) =>
                text.includes("claim"),
            );
        expect(drift(LIMIT)).toEqual([]);
        expect(drift({ size: "13Gi" }).map(({ text }) => text)).toEqual([
            "orders: claim orders-c-0 has 17Gi, more than quorum:storage.size, and keeps that size. A restore with this configuration may lack room: pulumi config set --path quorum:storage.size 17Gi.",
        ]);
    });

    test.each([
        [withClaims("10Gi", { canGrow: false }), /^error: .*StorageClass standard do not grow/],
        [
            { ...GROWN, takesPolicies: false },
            /^error: .*only an admission policy .*\["room:policy"\]/,
        ],
    ])("refuses a limit where Kubernetes cannot keep it: %#", (running, refusal) => {
        expect(said({}, LIMIT, running)).toEqual([expect.stringMatching(refusal)]);
    });
});

test.each<[Storage, object, string]>([
    [{ size: "60Gi" }, {}, "is less than quorum:storage.size 60Gi: raise it"],
    [
        { driver: "local", nodes: { a: ["1"], b: ["2"], c: ["3"] } },
        {},
        "Kubernetes cannot grow a local volume",
    ],
    [{}, { layout: "cluster-per-zone" }, "needs the admission policy"],
])("a limit is refused with %j %j", (storage, more, reason) => {
    expect(() => specOf({ ...storage, maxSize: "50Gi" }, more)).toThrow(
        `quorum:storage.maxSize = "50Gi": ${reason}`,
    );
});
