// Vitest's JSON report, with the errors outside of tests. Vitest's own report calls a file passed after an unhandled rejection.
import { readFileSync, writeFileSync } from "node:fs";
import type { SerializedError, TestModule } from "vitest/node";
import { JsonReporter, type JsonTestResults } from "vitest/node";

/** Vitest loads a reporter as the default export of its file. `--outputFile.json` names the report. */
export default class Reporter extends JsonReporter {
    /** An error fails the file that it came from, or all files if vitest does not know which. */
    public override async onTestRunEnd(
        modules: readonly TestModule[],
        errors: readonly SerializedError[] = [],
    ): Promise<void> {
        await super.onTestRunEnd(modules);
        const written = (this.ctx.config.outputFile as { json: string }).json;
        const report = JSON.parse(readFileSync(written, "utf8")) as JsonTestResults;
        for (const error of errors) {
            const own = report.testResults.filter(({ name }) => name === error["VITEST_TEST_PATH"]);
            for (const file of own.length > 0 ? own : report.testResults) {
                file.status = "failed";
                file.message ||= `An error outside of the tests: ${error.message}`;
            }
            report.success = false;
        }
        writeFileSync(written, JSON.stringify(report));
    }
}
