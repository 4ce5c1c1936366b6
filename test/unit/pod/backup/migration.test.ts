// The parts of a migration that all engines share, on a link whose answers the test writes. test/servers/migration has real servers.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Checksum } from "../../../../components/pod/backup/migration/checksum.js";
import { cutOver } from "../../../../components/pod/backup/migration/cutover.js";
import { differencesIn } from "../../../../components/pod/backup/migration/differences.js";
import type { Link } from "../../../../components/pod/backup/migration/link.js";
import { endState } from "../../../../components/engines/postgresql/pod/backup/migration/state.js";
import { SYSTEM_CLOCK } from "../../../../components/pod/wait.js";

function checksumOf(rows: readonly string[]): Checksum {
    const checksum = new Checksum();
    for (const row of rows) checksum.add(Buffer.from(row));
    return checksum;
}

describe("a checksum", () => {
    test("does not depend on the order of the rows", async () => {
        await fc.assert(
            fc.property(
                fc.array(fc.string()),
                (rows) => checksumOf(rows).rowsDifferingFrom(checksumOf(rows.toReversed())) === 0,
            ),
        );
    });

    test("notices a pair of equal rows that was replaced by another pair", () => {
        expect(checksumOf(["a", "a"]).rowsDifferingFrom(checksumOf(["b", "b"]))).toBe(1);
    });

    test("never counts more rows than differ", async () => {
        const rows = Array.from({ length: 1000 }, (_, at) => `${at}`);
        await fc.assert(
            fc.property(fc.integer({ min: 1, max: 1000 }), (count) => {
                const found = checksumOf(rows).rowsDifferingFrom(
                    checksumOf(rows.map((row, at) => (at < count ? `-${row}` : row))),
                );
                return found >= 1 && found <= count;
            }),
        );
    });
});

test("an object that one side lacks is named without its properties", () => {
    const old = new Map(
        Object.entries({
            "table a": "",
            "table a: owner": "x",
            "table b": "",
            "table b: owner": "x",
        }),
    );
    const current = new Map(Object.entries({ "table b": "", "table b: owner": "y" }));
    expect(differencesIn({ old, new: current }).map(({ text }) => text)).toEqual([
        "table a exists only on the old server",
        'table b: owner is "x" on the old server, and "y" in the new cluster',
    ]);
});

describe("a cutover", () => {
    const equal = { old: new Map<string, string>(), new: new Map<string, string>() };
    const unequal = { ...equal, old: new Map([["thing", ""]]) };
    const rows = (value: string) => ({ old: checksumOf(["a"]), new: checksumOf([value]) });

    let date = 0;

    /** Resolves to the verbs and stages in their order, and to the refusal. `closed` has the answers while the old database is closed. */
    async function run(open: object, closed: object = {}, downtime?: number) {
        const calls: string[] = [];
        const answers = {
            ...{
                describe: { ...equal, notes: [] },
                obstacles: [],
                catchUp: true,
                laterWrites: [],
                carrySequences: equal,
            },
            ...{ tables: [{ name: "t", bytes: 1, stamp: "" }], checksums: rows("a") },
        };
        const verb = (_: object, name: string) => (_table: unknown, pause?: boolean) => {
            calls.push(name);
            const answer = { ...answers, ...(calls.includes("closeOld") ? closed : open) }[
                name
            ] as unknown;
            return Promise.resolve(
                typeof answer === "function"
                    ? (answer as (pause?: boolean) => unknown)(pause)
                    : answer,
            );
        };
        const journal = {
            clock: { ...SYSTEM_CLOCK, date: () => date },
            log: () => undefined,
            onTable: () => Promise.resolve(),
            enter: ({ name }: { name: string }) => Promise.resolve(void calls.push(name)),
        };
        return cutOver(new Proxy({}, { get: verb }) as Link, journal, downtime).then(
            (proof) => ({ calls, proof, refusal: undefined }),
            (error: unknown) => ({ calls, proof: undefined, refusal: String(error) }),
        );
    }

    test("records each stage before it closes or ends anything", async () => {
        const { calls } = await run({});
        expect(calls.filter((name) => /ing$|^close|finish/.test(name))).toEqual([
            "comparing",
            "closeNew",
            "closing",
            "closeOld",
            "finishing",
            "finish",
        ]);
    });

    test.each([
        ["describe", { ...unequal, notes: [] }, { ...equal, notes: [] }],
        ["obstacles", ["t is not replicated yet"], []],
    ])(
        "lets the follower carry what %s has found, and refuses what stays",
        async (verb, before, after) => {
            let [answer, waits]: [unknown, number] = [before, 0];
            expect((await run({ [verb]: before })).calls).not.toContain("closeNew");
            const stopped = { catchUp: false, follow: () => Promise.reject(new Error("stopped")) };
            expect((await run({ [verb]: before, ...stopped })).refusal).toMatch(
                /thing|not replicated/,
            );
            const { refusal } = await run({
                [verb]: () => answer,
                catchUp: () => ++waits > 3,
                follow: () => void (answer = waits > 3 ? after : before),
            });
            expect(refusal).toBeUndefined();
        },
    );

    test("counts the rows of a table as it has read them last", async () => {
        const more = { old: checksumOf(["a", "b"]), new: checksumOf(["a", "b"]) };
        expect((await run({}, { checksums: more })).proof!.rows).toBe(2);
    });

    test.each([
        [4, undefined, /table t has other values/, true],
        [40, undefined, /t must be compared again .* about 40 s.* \["downtime:60s"\]/, false],
        [40, 60, /table t has other values/, true],
    ])(
        "never passes a doubtful table that differs late, takes %i s to read, and may take %s",
        async (seconds, downtime, text, isClosed) => {
            const tables = [{ name: "t", bytes: 1, stamp: "", isDoubtful: true }];
            const slow = () => ((date += seconds * 1000), rows("a"));
            const { refusal, calls } = await run(
                { tables, checksums: slow },
                { tables, checksums: rows("b") },
                downtime,
            );
            expect(refusal).toMatch(text);
            expect(calls.includes("closeOld")).toBe(isClosed);
        },
    );

    test("does not close the old database if rows differ", async () => {
        const { calls, refusal } = await run({ checksums: rows("b") });
        expect(refusal).toMatch(/table t has other values/);
        expect(calls).not.toContain("closeOld");
    });

    test.each([
        ["an obstacle", { obstacles: ["late"] }, /late/],
        ["a definition", { describe: unequal }, /thing exists only/],
        ["a row", { checksums: rows("b") }, /table t has other values/],
        ["a sequence", { carrySequences: unequal }, /thing exists only/],
        ["a later write", { laterWrites: ["written"] }, /written/],
        ["a lag", { catchUp: false }, /has not caught up/],
    ])("is refused by %s behind the fence", async (_, closed, reason) => {
        const { calls, refusal } = await run({}, closed);
        expect(refusal).toMatch(reason);
        expect(calls).not.toContain("finish");
    });

    test("leaves the verdict on a table whose writers cannot be paused until the old database is closed", async () => {
        const busy = { checksums: (pause: boolean) => (pause ? undefined : rows("b")) };
        expect((await run(busy)).refusal).toBeUndefined();
        expect((await run(busy, { checksums: rows("b") })).refusal).toMatch(
            /table t has other values/,
        );
    });
});

test("a role that appears on an old PostgreSQL during the cutover gives no password to a renamed role", async () => {
    const sent: unknown[] = [];
    const outside = {
        value: () => Promise.resolve(false),
        rows: (_query: string, _members: string, passwords: string) =>
            Promise.resolve([sent.push(JSON.parse(passwords))]),
    };
    const roles = Object.entries({
        postgres: null,
        migrated_postgres: "planted",
        clerk: "own",
    }).map(([name, verifier]) => ({ name, verifier, memberOf: {} }));
    await endState(outside as never, roles as never, "shop");
    expect(sent).toEqual([{ clerk: "own" }]);
});
