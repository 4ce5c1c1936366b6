// The pure parts of a rehearsal: the copy's specification, the client, the comparison, and the change rule. test/pods/steps/rehearsal.ts
// shows that they work on pods.
import { describe, expect, test } from "vitest";
import { compare, reasonOf } from "../../../automation/rehearsal/comparison.js";
import { copyOf, costOf } from "../../../automation/rehearsal/copy.js";
import type { Survey } from "../../../automation/rehearsal/observation.js";
import { mongodb } from "../../../components/engines/mongodb/mongodb.js";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import {
    type ProbeVerbs,
    type Run,
    runProbe,
    type Writes,
} from "../../../components/pod/jobs/probe.js";
import { findChanges, planned, refusals } from "../../../components/rules/changes.js";
import { changeBetween, rehearsalRule, shortHash } from "../../../components/rules/rehearsal.js";
import { readRehearsals, type Rehearsal } from "../../../components/running/rehearsals.js";
import type { Running } from "../../../components/running/running.js";
import { HEARTBEAT } from "../../../automation/rehearsal/namespace.js";
import { Copies } from "../../../automation/rehearsal/removal.js";
import type { Kubernetes } from "../../../cli/kubernetes.js";
import { given } from "../given.js";

const { spec } = given(postgresql);
const ALL_WELL = { isSet: () => true, completed: true, isReached: true, kind: "running" as const };
const PLACE = { namespace: "quorum-rehearsal-0123456789abcdef", diskSize: "20Gi" };

describe("the copy", () => {
    test("has nothing that acts outside of its namespace, before and after the change", () => {
        const settings = {
            archive_mode: "on",
            archive_command: "wal-g wal-push %p",
            shared_preload_libraries: "pg_cron",
        };
        const keys = {
            storage: { driver: "local", nodes: { a: ["a1"], b: ["b1"], c: ["c1"] } },
            addons: ["backup", "pooler"],
            backup: { store: { bucket: "backups" } },
            users: { billing: { access: { app: "read" }, namespaces: ["billing"] } },
            access: { clients: { type: "LoadBalancer", sourceRanges: ["192.0.2.0/24"] } },
            pod: {
                priorityClass: "high",
                serviceAccountAnnotations: { "example.com/role": "archive" },
            },
        };
        const wanted = spec({
            ...keys,
            settings: { ...settings, archive_library: "basic_archive" },
        });
        for (const { spec: copy } of Object.values(
            copyOf(spec({ ...keys, settings }), wanted, PLACE),
        )) {
            expect(copy.settings).toEqual({
                ...settings,
                archive_command: "true",
                "cron.launch_active_jobs": "off",
            });
            expect([copy.addons, copy.users, copy.pod.priorityClass]).toEqual([
                [],
                undefined,
                undefined,
            ]);
            expect(copy.pod.serviceAccountAnnotations).toEqual({});
            expect(copy.access).toMatchObject({
                clients: { type: "ClusterIP" },
                namespaces: [PLACE.namespace],
            });
            expect(copy.storage).toMatchObject({ size: "20Gi", onDelete: "delete" });
        }
    });

    test("of MySQL runs no events, and keeps the overrides that its settings need", () => {
        const keys = {
            settings: { event_scheduler: "ON", unheard_of: "1" },
            allowChanges: ["setting:unheard_of"],
        };
        const { before, after } = copyOf(given(mysql).spec(keys), given(mysql).spec(), PLACE);
        expect(before.spec.settings).toEqual({ event_scheduler: "OFF", unheard_of: "1" });
        expect(after.spec.settings).toEqual({ event_scheduler: "OFF" });
    });

    test("takes only the rehearsed keys of the change, and costs the larger resources", () => {
        const copy = copyOf(
            spec(),
            spec({ replicas: 5, resources: { cpu: "1", memory: "4Gi" } }),
            PLACE,
        );
        expect(copy.after.spec.replicas).toBe(3);
        expect(costOf(copy).text).toBe(
            "The copy has 3 members, and takes 3.03 CPU, 12.3 GiB of memory and 60.0 GiB of disks until it is removed.",
        );
    });
});

test("the writer measures the gap, repeats a failed write, and counts each attempt", async () => {
    let time = 0;
    const clock = {
        now: () => time,
        date: () => time * 1000,
        sleep: (seconds: number) => Promise.resolve(void (time += seconds)),
    };
    const written: number[] = [];
    const write = (id: number) =>
        time > 1.01 && time < 3.01
            ? Promise.reject(new Error("read-only"))
            : Promise.resolve(void written.push(id));
    const verbs = {
        connect: () => Promise.resolve({ write, end: () => undefined }),
    } as unknown as ProbeVerbs;
    let last: Writes | undefined;
    const running = runProbe({ step: "write" }, verbs, clock, (line) => {
        last = line as Writes;
        if (time > 4) throw new Error("enough");
    });
    await expect(running).rejects.toThrow("enough");
    expect(last).toMatchObject({
        acknowledged: written.length,
        failed: 100,
        lastError: "read-only",
    });
    expect(last!.longestGap).toBeCloseTo(2.02);
    expect(last!.stops).toEqual({ count: 1, seconds: last!.longestGap });
    expect(written).toEqual(written.map((_, at) => at + 1));
});

test("a namespace is taken for a leftover only if a rehearsal has created it", async () => {
    const namespaces: Record<string, Record<string, string>> = {
        [PLACE.namespace]: { [HEARTBEAT]: "2020-01-01T00:00:00Z" },
        "quorum-rehearsal-fedcba9876543210": {},
        "quorum-rehearsal-20261231": {},
    };
    const kubernetes = {
        now: Date.now(),
        listMetadata: (kind: string) =>
            Promise.resolve(
                kind === "namespaces" ? Object.keys(namespaces).map((name) => ({ name })) : [],
            ),
        find: (_: string, { name }: { name: string }) =>
            Promise.resolve({ metadata: { annotations: namespaces[name] } }),
    } as unknown as Kubernetes;
    expect(await new Copies(kubernetes, "shop").leftOver(() => undefined)).toEqual([
        PLACE.namespace,
    ]);
});

describe("the comparison", () => {
    const run = (digest: string, order = digest, rows = 1): Run => ({
        digest,
        order,
        rows,
        seconds: 1,
    });
    const survey = (more: Partial<Survey>): Survey => ({
        tables: 0,
        bytes: 0,
        lost: 0,
        readings: [],
        answers: {},
        ...more,
    });
    const [A, B] = [run("a"), run("b")];

    test.each<[string, Run[], string, string?]>([
        ["SELECT 1", [A, A, A, A], "equal"],
        ["SELECT 1", [A, A, B, B], "changed", "the query q gives another answer"],
        ["SELECT 1", [A, A, A, B], "changed", "the query q gives another answer"],
        [
            "SELECT 1",
            [A, A, run("b", "b", 2), B],
            "changed",
            "the query q gives another answer, with 2 rows instead of 1",
        ],
        ["SELECT random()", [A, B, A, A], "unstable"],
        [
            "SELECT random()",
            [A, B, A, { error: "no such function" }],
            "changed",
            "the query q fails: no such function",
        ],
        ["SELECT 1 WHERE day < CURRENT_DATE", [A, A, B, B], "unstable"],
        ["SELECT 1 -- was now()", [A, A, B, B], "changed", "the query q gives another answer"],
        ["SELECT 1 WHERE day < date 'today'", [A, A, B, B], "unstable"],
        ["SELECT '--', now()", [A, A, B, B], "unstable"],
        ...[
            "known_now",
            "utc_date",
            "billing.now()",
            "$$now()$$",
            String.raw`'don\'t call now()'`,
            "`utc_date`",
            '"now()"',
            "'now()'",
            "1 # was now()",
            "a = 'tomorrow'",
        ].map((column): [string, Run[], string, string] => [
            `SELECT ${column} FROM t`,
            [A, A, B, B],
            "changed",
            "the query q gives another answer",
        ]),
        ["SELECT a FROM t", [A, A, run("a", "x"), run("a", "x")], "equal"],
        ["SELECT a FROM t ORDER BY a", [A, A, run("a", "x"), run("a", "x")], "reordered"],
    ])("%#: %s", (q, runs, answer, failure) => {
        const [before, after] = [0, 2].map((at) =>
            survey({ answers: { q: [runs[at]!, runs[at + 1]!] } }),
        );
        expect(compare({ q }, before!, after!)).toMatchObject({
            queries: [{ answer }],
            failures: failure ? [failure] : [],
        });
    });

    test("names tables that differ, are gone or are new, and counts lost writes", () => {
        const readings = (digests: object) =>
            Object.entries(digests).map(([table, digest]) => ({
                table,
                digest: digest as string,
                rows: 1,
            }));
        const before = survey({ readings: readings({ same: "1", other: "1", gone: "1" }) });
        const after = survey({
            readings: readings({ same: "1", other: "2", added: "1" }),
            lost: 3,
        });
        expect(compare({}, before, after).failures).toEqual([
            "3 acknowledged writes were lost",
            "the data differs in other, gone, added",
        ]);
    });

    test("takes the reason of a failed update from its job", () => {
        const said =
            "Job failed: 10:00:00 checking\n10:00:01 REFUSED: 18 lacks the extension vector.\n";
        expect(reasonOf([said, said])).toBe("18 lacks the extension vector");
        expect(reasonOf(["timed out\n waiting"])).toBe("the update failed: timed out waiting");
    });
});

describe("the change rule", () => {
    const [old, NEW] = [
        spec({ image: "example/postgresql:18" }),
        { image: "example/postgresql:18-r1" },
    ];
    const CHANGE = "image example/postgresql:18 -> example/postgresql:18-r1";
    const hoursAgo = (hours: number) => new Date(Date.now() - hours * 3600_000).toISOString();
    const passed: Rehearsal = {
        ...{ change: CHANGE, at: hoursAgo(2), failures: [], seconds: 95 },
        data: { bytes: 2 ** 30, tables: 1, rows: 1 },
        writes: { acknowledged: 1, failed: 3, longestGap: 1.23, stops: { count: 2, seconds: 2.3 } },
        queries: [
            {
                name: "one",
                hash: shortHash("SELECT 1"),
                answer: "equal",
                seconds: { before: 1, after: 1 },
            },
        ],
        logged: { errors: 0, lines: [] },
    };
    const failed = { ...passed, failures: ["the query one gives another answer"] };

    /** The findings about the rehearsal, if the change to {@link NEW} has this result. */
    function judged(keys: object, rehearsal?: Rehearsal, members: Running["members"] = []) {
        const wanted = spec({ ...NEW, ...keys });
        const rehearsals = readRehearsals({
            [changeBetween(old, spec(NEW))!.id]: JSON.stringify(rehearsal ?? {}),
        });
        const reached = { stack: "", asked: {}, specification: old };
        const running = { reached, rehearsals, members, claims: [], jobs: [] };
        return findChanges(old, wanted, { ...ALL_WELL, running }).filter(({ reason }) =>
            reason.includes("rehears"),
        );
    }

    test("announces the rehearsal of exactly this change", () => {
        expect(
            judged({ rehearse: "required", rehearsalQueries: { one: "SELECT 1" } }, passed),
        ).toMatchObject([
            {
                severity: "announced",
                reason: `${CHANGE} was rehearsed 2 h ago on a copy with 1.0 GiB: 1.2 s without writes (the longest of 2 stops, 2.3 s together), 3 failed transactions, an update of 95 s. The data stayed equal; 1 query gave the same answer.`,
            },
        ]);
        expect(judged({ settings: { work_mem: "8MB" } }, failed)).toEqual([]);
        expect(judged({})).toEqual([]);
    });

    test.each<[object, Rehearsal | undefined, string]>([
        [{}, failed, "failed 2 h ago on a copy with 1.0 GiB: the query one gives another answer."],
        [{ rehearse: "required" }, undefined, `${CHANGE} was not rehearsed. Run quorum rehearse.`],
        [{ rehearse: "required" }, { ...passed, at: hoursAgo(8 * 24) }, "is 8 days old"],
        [
            { rehearse: "required", rehearsalQueries: { one: "SELECT 2" } },
            passed,
            "did not run one",
        ],
    ])(
        "refuses with %j, unless that is allowed or the upgrade has begun",
        (keys, rehearsal, words) => {
            const findings = judged(keys, rehearsal);
            expect(refusals(findings, [])[0]!.reason).toContain(words);
            expect(refusals(findings, [findings[0]!.override!])).toEqual([]);
            const member = { name: "orders-b-0", replicas: 1, isReady: true };
            expect(
                refusals(judged(keys, rehearsal, [{ ...member, image: old.image }]), []),
            ).toHaveLength(1);
            expect(refusals(judged(keys, rehearsal, [{ ...member, ...NEW }]), [])).toEqual([]);
            const elsewhere = { ...member, image: "example/postgresql:19", version: "19" };
            expect(refusals(judged(keys, rehearsal, [elsewhere]), [])).toHaveLength(1);
        },
    );

    test.each([
        ["17", undefined, 1],
        ["17", "failed", 1],
        ["17", "convert", 0],
        ["18", "done", 0],
    ])(
        "with data of %s and an attempt at step %s, a major upgrade has %d refusals",
        (major, step, count) => {
            const [from, to] = [
                spec({ version: "17" }),
                spec({ ...NEW, version: "18", rehearse: "required" }),
            ];
            const running = {
                ...{ reached: { specification: from }, claims: [], jobs: [] },
                // An attempt that was refused has left its version on the StatefulSet.
                members: [from, to].map(({ image }) => ({
                    name: "orders-a-0",
                    image,
                    version: "18",
                })),
                record: { major, upgrade: step && { step, major: "18" } },
            } as unknown as Running;
            expect(
                rehearsalRule(planned(from), planned(to), { ...ALL_WELL, running }),
            ).toHaveLength(count);
        },
    );

    test("requires no rehearsal of settings", () => {
        expect(
            judged({ image: old.image, rehearse: "required", settings: { work_mem: "8MB" } }),
        ).toEqual([]);
    });

    test("names a setting without its value, and does not depend on the order of settings", () => {
        const [one, other] = [
            { a: "secret", b: "2" },
            { b: "2", a: "secret" },
        ].map((settings) => spec({ settings }));
        expect(changeBetween(one!, other!)).toBeUndefined();
        expect(changeBetween(spec(), one!)!.text).toBe("settings.a, settings.b");
    });

    test("refuses the key where nothing can be rehearsed", () => {
        expect(given(mongodb).problemsOf({ rehearse: "required" })).toMatchObject([
            {
                path: "rehearse",
                reason: "Quorum rehearses changes of MySQL and PostgreSQL, not of MongoDB: remove the key",
            },
        ]);
    });
});
