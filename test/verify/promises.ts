// The promises of a list, read from the tests that its file registers.
import path from "node:path";
import { createVitest } from "vitest/node";
import { TRIAL_VARIABLE, type List, type Trial } from "./list.js";
import { Refusal } from "./refusal.js";

export const CONFIG = path.join(import.meta.dirname, "vitest.config.mts");

export interface Promises {
    readonly checked: readonly string[];
    /** The tests that are skipped, each with the reason. */
    readonly leftOut: readonly string[];
}

/** Reads a list without running it. */
export async function promisesOf({ file }: List, trial: Trial): Promise<Promises> {
    process.env[TRIAL_VARIABLE] = JSON.stringify(trial);
    const vitest = await createVitest({ config: CONFIG, watch: false });
    try {
        // The tests are registered by functions, so a parser of the file would find none.
        const { testModules, unhandledErrors } = await vitest.collect([file], {
            staticParse: false,
        });
        const problems = [...unhandledErrors, ...testModules.flatMap((module) => module.errors())];
        if (problems.length > 0) throw new Error("the list cannot be read", { cause: problems[0] });
        const tests = testModules.flatMap((module) => [...module.children.allTests()]);
        if (tests.length === 0 && trial.only !== undefined) {
            throw new Refusal(
                `Nothing was created. No promise has the words "${trial.only}". Without ONLY the command lists them all.`,
            );
        }
        const isLeftOut = ({ options }: (typeof tests)[number]) => options.mode === "skip";
        return {
            checked: tests.filter((test) => !isLeftOut(test)).map(({ name }) => name),
            leftOut: tests
                .filter(isLeftOut)
                .map((test) => `${test.name} (${test.meta().reason ?? "not here"})`),
        };
    } finally {
        await vitest.close();
    }
}
