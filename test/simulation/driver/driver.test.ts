// The driver itself. The last test runs this file again with FAILS_ON_PURPOSE, to see a failure as a user does.
import { execa } from "execa";
import path from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { IS_LONG } from "../../harness/depth.js";
import { ROOT } from "../../lists.js";
import type * as model from "../membership/world.js";
import { compile } from "./compile.js";
import { endOf, History } from "./history.js";
import { Simulation } from "./simulation.js";

const MODEL = path.join(import.meta.dirname, "../membership/world.ts");
/** The number of histories that a whole run has in the failing test. */
const HISTORIES = 10;

if (process.env["FAILS_ON_PURPOSE"]) {
    new Simulation<typeof model>(MODEL).holds(`a rare failure's "title" costs $5 (or more)`, {
        histories: HISTORIES,
        run: async ({ World }, history) => {
            await new World(history, { job: 0.02, crash: 0.02, stop: 0, disk: 0, api: 0 }).run();
            if (history.seed % 50 === 0) history.fail("on purpose");
        },
    });
}

test("waits end in the order of their times, and none ends after its history", async () => {
    const { events, clock } = await new History(1).play(async (history) => {
        for (const [name, seconds] of Object.entries({ c: 3600, a: 2, b: 2, late: 86_401 })) {
            history.clock.after(seconds, () => history.note(name));
        }
        await history.clock.sleep(86_400);
    });
    expect(events).toEqual(["2.0 s: a", "2.0 s: b", "3600.0 s: c"]);
    expect(clock.now()).toBe(86_400);
});

test("a history keeps its first broken promise, and the events before it", async () => {
    const played = await new History(1).play((history) => {
        history.note("before");
        history.fail("first");
        history.note("after");
        throw new Error("second");
    });
    expect(played).toMatchObject({ broken: "first", events: ["before"] });
});

test.each<[string, () => unknown]>([
    ["an error", () => Promise.reject(new Error("lost"))],
    ["a rejection that nothing handles", () => void Promise.reject(new Error("lost"))],
])("%s fails its history", async (_, run) => {
    expect((await new History(1).play(run)).broken).toMatch(/^Error: lost\n +at /);
});

test("a history that never ends fails after a minute", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const playing = new History(1).play(() => new Promise(() => undefined));
    vi.advanceTimersByTime(60_000);
    expect((await playing).broken).toContain("no answer within 60 s");
});

test("a report shows what happened before a loop", () => {
    const steps = Array.from({ length: 300 }, (_, at) => `step ${at}`);
    const loop = Array.from({ length: 1000 }, (_, at) => `${at}.0 s: waits`);
    expect(endOf(steps)).toEqual(["The last of 300 events:", ...steps.slice(100)]);
    expect(endOf([...steps, ...loop])).toEqual([
        "Events 187 to 386 of 1300. The later ones are a loop:",
        ...steps.slice(186),
        ...loop.slice(0, 86),
    ]);
});

test("a defect is refused if its text is not in the source exactly once", async () => {
    await expect(compile(MODEL, ["pod/wait.ts", "no such text", ""])).rejects.toThrow(
        'pod/wait.ts must contain "no such text" once, not 0 times.',
    );
    await expect(compile(MODEL, ["pod/wait.ts", "export", ""])).rejects.toThrow("once, not");
});

/** Runs a command of the shell that must fail, and returns the report and the number of histories. */
async function failureOf(command: string, depth: string) {
    const env = { FAILS_ON_PURPOSE: "1", QUORUM_DEPTH: depth, NO_COLOR: "1" };
    const { exitCode, all } = await execa("sh", ["-c", command], {
        cwd: ROOT,
        env,
        all: true,
        reject: false,
    });
    expect(exitCode, all).toBe(1);
    expect(all).toMatch(/Tests +1 failed \| \d+ skipped/);
    const [report] = /The history with seed .*?(?=\n ❯ )/s.exec(all)!;
    return { report, ran: Number(/(\d+) histories ran/.exec(all)![1]) };
}

test.runIf(IS_LONG)(
    "the printed command repeats a failure of the soak at each other depth",
    async () => {
        const file = path.relative(ROOT, import.meta.filename);
        const { report, ran } = await failureOf(`SEED=8 npx vitest run ${file} -t rare`, "soak");
        expect(ran).toBeGreaterThan(HISTORIES);
        expect(report).toMatch(/\nFailure: on purpose\nThe last of \d+ events:\n.*job /s);
        const command = report.split("\n")[1]!;
        for (const depth of ["short", ""]) {
            expect(await failureOf(command, depth)).toEqual({ report, ran: 1 });
        }
    },
);
