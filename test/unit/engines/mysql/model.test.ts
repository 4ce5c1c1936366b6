// The agent's real decisions in a model of servers, the record and the network (an imitation: world.ts lists its assumptions). In every
// state at most one primary acknowledges writes, that primary has every acknowledged transaction, and the cluster becomes whole when the
// faults end. QUORUM_MODEL_DEPTH and QUORUM_MODEL_WALKS make the search longer.
import { build } from "esbuild";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { runInThisContext } from "node:vm";
import { describe, expect, test } from "vitest";
import type { decideAsync } from "../../../../components/engines/mysql/pod/agent/decide/async.js";
import type { decideInGroup } from "../../../../components/engines/mysql/pod/agent/decide/group.js";
import { IS_LONG } from "../../../harness/depth.js";
import { asyncModel, asyncWorld, tellToStop } from "./async-model.js";
import { exhaust, NO_WAY_BACK, type Result, wander } from "./explore.js";
import { groupModel, type GroupStart, groupWorld } from "./group-model.js";
import { LOST_WRITE, TWO_PRIMARIES } from "./world.js";

const DECIDE = path.resolve(
    import.meta.dirname,
    "../../../../components/engines/mysql/pod/agent/decide",
);

/** Every state within this many moves is tried, with at most two faults among them. A decision is a move, and so is each of its steps. */
const LIMIT = { depth: Number(process.env["QUORUM_MODEL_DEPTH"] ?? (IS_LONG ? 8 : 7)), faults: 2 };
/** Random walks beyond that. Every fifth move is a fault. */
const WALKS = {
    walks: Number(process.env["QUORUM_MODEL_WALKS"] ?? (IS_LONG ? 150 : 30)),
    length: 100,
    seed: 1,
};
const PATIENCE = { timeout: 3_600_000 };

/** A change of the agent's source: the file, a text in it, and its replacement. */
type Defect = readonly [file: string, right: string, wrong: string];

/** The agent's decisions, compiled from their source with a defect or without one. */
async function compiled(defect?: Defect) {
    const contents =
        'export { decideInGroup } from "./group"; export { decideAsync } from "./async";';
    const { outputFiles } = await build({
        stdin: { contents, resolveDir: DECIDE },
        ...{
            bundle: true,
            platform: "node",
            format: "iife",
            write: false,
            globalName: "decisions",
        },
        plugins: [
            {
                name: "defect",
                setup: (bundler) =>
                    bundler.onLoad({ filter: /\.ts$/ }, ({ path: file }) => {
                        const source = readFileSync(file, "utf8");
                        if (path.basename(file) !== defect?.[0]) return undefined;
                        expect(source.split(defect[1])).toHaveLength(2);
                        return { contents: source.replace(defect[1], defect[2]), loader: "ts" };
                    }),
            },
        ],
    });
    const load = runInThisContext(
        `(require) => { ${outputFiles[0]!.text}; return decisions; }`,
    ) as (require: unknown) => unknown;
    return load(createRequire(import.meta.url)) as {
        decideInGroup: typeof decideInGroup;
        decideAsync: typeof decideAsync;
    };
}

/** Runs a search, prints its size and speed, and expects no finding. */
async function holds(title: string, search: () => Result | Promise<Result>): Promise<void> {
    const before = process.cpuUsage();
    const { found, states, steps } = await search();
    const { user, system } = process.cpuUsage(before);
    const speed = `${((user + system) / steps).toFixed(0)} ms for 1000 steps`;
    console.log(`${title}: ${states} states, ${steps} steps, ${speed}`);
    expect(found).toBeUndefined();
    expect(states).toBeGreaterThan(1000);
}

const WHOLE = { members: "abc", online: "abc" };
const OUTAGE = { members: "abc", online: "", behind: "a" };
const ALONE = { members: "abc", online: "a" };

describe.each<[string, GroupStart, shallower: number]>([
    ["a whole group", WHOLE, 0],
    ["a group after an outage of all members", OUTAGE, -2],
    ["a primary that is alone", ALONE, 0],
    [
        "a young cluster that grows to three",
        { members: "a", online: "a", newcomers: "bc", isYoung: true },
        0,
    ],
    [
        "a group whose majority is not in the record yet",
        { members: "a", online: "abc", newcomers: "bc" },
        1,
    ],
    ["a group that grows to five", { ...WHOLE, newcomers: "de" }, 3],
    ["a whole group of five", { members: "abcde", online: "abcde" }, 3],
])("%s keeps the promises", (title, start, shallower) => {
    const limit = { ...LIMIT, depth: LIMIT.depth - shallower };

    test(`in every state within ${limit.depth} moves`, PATIENCE, async () => {
        const model = groupModel((await compiled()).decideInGroup);
        await holds(title, () => exhaust(model, groupWorld(start), limit));
    });

    test("on random walks", PATIENCE, async () => {
        const model = groupModel((await compiled()).decideInGroup);
        await holds(title, () => wander(model, groupWorld(start), WALKS));
    });
});

describe("asynchronous replication keeps the promises", () => {
    test(`in every state within ${LIMIT.depth + 2} moves`, PATIENCE, async () => {
        const model = asyncModel((await compiled()).decideAsync);
        const limit = { ...LIMIT, depth: LIMIT.depth + 2 };
        await holds("asynchronous", () => exhaust(model, asyncWorld("abc"), limit));
    });

    test("in a handover, with one more fault", PATIENCE, async () => {
        const model = asyncModel((await compiled()).decideAsync);
        const limit = { depth: LIMIT.depth + 3, faults: 1 };
        await holds("a handover", () => exhaust(model, tellToStop(asyncWorld("abc"), "a"), limit));
    });

    test.each([true, false])(
        "on random walks of five members, young: %s",
        PATIENCE,
        async (isYoung) => {
            const model = asyncModel((await compiled()).decideAsync);
            await holds("asynchronous, five", () =>
                wander(model, asyncWorld("abc", "de", isYoung), WALKS),
            );
        },
    );
});

describe("the model finds an agent that", () => {
    const finds = ({ found }: Result, promise: string) => {
        console.log(`${found?.promise ?? "nothing"}: ${found?.moves.join(", ") ?? ""}`);
        expect(found?.promise).toBe(promise);
    };

    test.each<[string, Defect, GroupStart, string]>([
        [
            "starts the group although a member is silent",
            ["group.ts", "const awaited = silent ??", "const awaited ="],
            ALONE,
            TWO_PRIMARIES,
        ],
        [
            "starts the group without comparing transactions",
            ["group.ts", "return !includes(own.held, other.held) || (", "return ("],
            OUTAGE,
            LOST_WRITE,
        ],
        [
            "lets a newcomer enter the record unconfirmed, as the shell script did",
            ["group.ts", "confirms(others.get(name))", "true"],
            { members: "a", online: "abc", newcomers: "bc" },
            TWO_PRIMARIES,
        ],
        [
            "keeps a server without a majority",
            ["group.ts", "now - since < MAJORITY_SECONDS", "true"],
            WHOLE,
            NO_WAY_BACK,
        ],
        [
            "keeps its claim after a failed start, as the shell script did",
            ["group.ts", "if (record.bootstrap === self) {", "if (false) {"],
            OUTAGE,
            NO_WAY_BACK,
        ],
        [
            "replaces its lonely group at once, as the shell script did",
            [
                "group.ts",
                '[say(text), { do: "leave the group" }]',
                '[write({ bootstrap: self }), { do: "leave the group" }, { do: "start the group" }]',
            ],
            ALONE,
            TWO_PRIMARIES,
        ],
    ])("%s", PATIENCE, async (_, defect, start, promise) => {
        const model = groupModel((await compiled(defect)).decideInGroup);
        finds(exhaust(model, groupWorld(start), { depth: 12, faults: 2 }), promise);
    });

    test.each<[string, Defect, string]>([
        [
            "opens the old primary during a switchover",
            ["async.ts", 'if (record.switchover !== "") return [say', "if (false) return [say"],
            TWO_PRIMARIES,
        ],
        [
            "opens a primary with an empty disk",
            ["async.ts", 'if (own.cluster === "") {', "if (false) {"],
            LOST_WRITE,
        ],
    ])("%s", PATIENCE, async (_, defect, promise) => {
        const model = asyncModel((await compiled(defect)).decideAsync);
        finds(exhaust(model, asyncWorld("abc"), { depth: 12, faults: 1 }), promise);
    });

    test.each<[string, Defect, string]>([
        [
            "names a successor without closing its server",
            ["handover.ts", '{ do: "close for the successor",', '{ do: "check the successor",'],
            LOST_WRITE,
        ],
        [
            "opens its server again before it withdraws the handover",
            [
                "handover.ts",
                'self) return [write({ handover: "" })];',
                "self && !arguments[0].own.isReadOnly) return [write({ handover: '' })];",
            ],
            TWO_PRIMARIES,
        ],
    ])("%s", PATIENCE, async (_, defect, promise) => {
        const model = asyncModel((await compiled(defect)).decideAsync);
        const start = tellToStop(asyncWorld("abc"), "a");
        finds(exhaust(model, start, { depth: 12, faults: 1 }), promise);
    });
});
