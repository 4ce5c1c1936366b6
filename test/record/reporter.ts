// A reporter for vitest. It records each file at its end, so that an interruption loses only the files that are running.
import path from "node:path";
import type { Reporter, TestModule } from "vitest/node";
import { ROOT } from "../lists.js";
import { addResults, commit } from "./record.js";

export default class Recorder implements Reporter {
    public async onTestModuleEnd(module: TestModule): Promise<void> {
        await record(module, module.ok());
    }

    /** An error outside of the tests fails the file that it names, and otherwise all files. */
    public async onTestRunEnd(
        modules: readonly TestModule[],
        errors: readonly Record<string, unknown>[],
    ): Promise<void> {
        for (const module of modules) {
            const { moduleId } = module;
            if (errors.some((error) => (error["VITEST_TEST_PATH"] ?? moduleId) === moduleId))
                await record(module, false);
        }
    }
}

async function record(module: TestModule, isOk: boolean): Promise<void> {
    const count = (state: "passed" | "failed" | "skipped" | "pending") =>
        [...module.children.allTests(state)].length;
    const result = {
        commit: await commit(),
        time: new Date().toISOString(),
        seconds: Math.round(module.diagnostic().duration / 1000),
        passed: count("passed"),
        failed: Math.max(count("failed") + count("pending"), isOk ? 0 : 1),
        skipped: count("skipped"),
    };
    addResults({ [path.relative(ROOT, module.moduleId)]: result });
}
