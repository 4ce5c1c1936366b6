// The driver of all models. It runs seeded histories as tests, plants defects, and reports a failure with the command that repeats it.
import path from "node:path";
import { afterAll, expect, test, type TestContext } from "vitest";
import { IS_LONG, IS_SOAK, SEED } from "../../harness/depth.js";
import { ROOT } from "../../lists.js";
import { compile, type Defect } from "./compile.js";
import { endOf, History } from "./history.js";
import { seedAfter } from "./random.js";

/** The share of a scenario's histories that runs at this depth. */
const SHARE = IS_SOAK ? 20 : IS_LONG ? 1 : 0.1;

export interface Scenario<Model> {
    /** The number of histories in a whole run. An exhaustive search runs once, needs no seed, and is not counted as a history. */
    readonly histories: number | "exhaustive";
    /** Plays one history, at once or with a promise. */
    readonly run: (model: Model, history: History) => unknown;
    /** Name of a count -> the least average that a history must have. It shows that the histories do not pass by doing nothing. */
    readonly reaches?: Readonly<Record<string, number>>;
}

/** The tests of one file. `Model` is the type of the exports of `file`, which imports the real code. */
export class Simulation<Model> {
    private histories = 0;

    public constructor(private readonly file: string) {
        afterAll(() => console.log(`${this.histories} histories ran without a planted defect`));
    }

    /** Adds a test: no history breaks a promise. The first history has the seed SEED, so that it repeats a failure at any depth. */
    public holds(title: string, { histories, run, reaches = {} }: Scenario<Model>): void {
        // Each history has its own time limit.
        test(title, { timeout: 0 }, async ({ task }) => {
            const model = (await compile(this.file))() as Model;
            const isSeeded = histories !== "exhaustive";
            const planned = isSeeded ? Math.ceil(histories * SHARE) : 1;
            const { ran, counts, failed } = await search(SEED, planned, (each) => run(model, each));
            if (isSeeded) this.histories += ran;
            if (failed) throw new Error(reportOf(failed, isSeeded, task));
            const sums = [...counts].map(([name, sum]) => `${sum} ${name}`);
            console.log([isSeeded ? `${ran} histories` : histories, ...sums].join(", "));
            for (const [name, least] of Object.entries(reaches)) {
                expect((counts.get(name) ?? 0) / ran, name).toBeGreaterThanOrEqual(least);
            }
        });
    }

    /** Adds a test: with the defect, a history breaks this promise, and its seed repeats it. SEED and the depth have no effect here. */
    public finds(
        title: string,
        defect: Defect,
        promise: string | RegExp,
        { histories, run }: Scenario<Model>,
    ): void {
        test(`a planted defect is found: ${title}`, async () => {
            const load = await compile(this.file, defect);
            const searchFrom = (seed: number, most: number) => {
                const model = load() as Model;
                return search(seed, most, (each) => run(model, each));
            };
            const { ran, failed } = await searchFrom(1, histories === "exhaustive" ? 1 : histories);
            expect(failed?.broken ?? "no promise is broken").toMatch(promise);
            const { seed, broken, events } = failed!;
            if (histories === "exhaustive") {
                console.log(`${broken}: ${events.join(", ")}`);
                return;
            }
            console.log(`${broken}: history ${ran} of at most ${histories}`);
            const again = (await searchFrom(seed, 1)).failed;
            expect(again, "the same seed again").toMatchObject({ broken, events });
        });
    }
}

/** Plays histories until one fails. */
async function search(first: number, most: number, run: (history: History) => unknown) {
    const counts = new Map<string, number>();
    for (let ran = 1, seed = first; ran <= most; ran++, seed = seedAfter(seed)) {
        const history = await new History(seed).play(run);
        if (history.broken !== undefined) return { ran, counts, failed: history };
        for (const [name, more] of history.counts) counts.set(name, (counts.get(name) ?? 0) + more);
    }
    return { ran: most, counts, failed: undefined };
}

/** The command comes first, because the summary of a run has only the first lines of a failure. */
function reportOf({ seed, broken, events }: History, isSeeded: boolean, task: TestContext["task"]) {
    const setting = isSeeded ? `SEED=${seed} ` : IS_SOAK ? "QUORUM_DEPTH=soak " : "";
    const file = path.relative(ROOT, task.file.filepath);
    const pattern = task.name.replaceAll(/[^\w ,:-]/g, ".");
    return [
        `${isSeeded ? `The history with seed ${seed}` : "The search"} fails. To repeat it:`,
        `${setting}npx vitest run ${file} -t '${pattern}$'`,
        `Failure: ${broken}`,
        ...endOf(events),
    ].join("\n");
}
