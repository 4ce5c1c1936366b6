// The test of a tutorial: it types the page's commands into a terminal, and compares what they print with the page.
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { stopSandbox } from "../../../sandbox/index.js";
import { cacheDirectory, stateDirectory } from "../../../sandbox/places.js";
import { unless } from "../../harness/pods/skipped.js";
import { ROOT } from "../../lists.js";
import { OMISSION, renewed } from "./output.js";
import { commandsOf, PAGES, type Step, stepsOf } from "./page.js";
import { openTerminal, OPENS_SHELL, type Terminal } from "./terminal.js";

/** Writes what the commands print into the page. */
const IS_RECORDING = process.env["QUORUM_RECORD"] === "1";

/** The line of the page at which a run continues, on the sandbox that a failed run has left. */
const FROM = Number(process.env["QUORUM_FROM"] ?? 0);

/** A reader has other folders. */
const withoutFolders = (printed: string): string =>
    [stateDirectory(), cacheDirectory(), ROOT].reduce(
        (text, folder) => text.replaceAll(folder, OMISSION),
        printed,
    );

/** Resolves to what the step's commands have printed. The log gets all of it, after each command. */
async function run({ line, script }: Step, terminal: Terminal, log: string): Promise<string> {
    let all = "";
    for (const command of commandsOf(script)) {
        if (line < FROM && !command.startsWith(OPENS_SHELL) && command !== "exit") continue;
        appendFileSync(log, `\n[line ${line}, ${new Date().toISOString()}] $ ${command}\n`);
        const { exitCode, printed } = await terminal.type(command);
        appendFileSync(log, printed);
        expect(exitCode, `line ${line}: ${command}\n${printed}`).toBe(0);
        all += printed;
    }
    return withoutFolders(all);
}

/** Reads the page again, because earlier outputs have changed its length. */
function record(file: string, index: number, text: string): void {
    const page = readFileSync(file, "utf8");
    const { offset, text: old } = stepsOf(page)[index]!.output!;
    writeFileSync(file, page.slice(0, offset) + text + page.slice(offset + old.length));
}

/** Registers the test of the page `name` in docs/tutorials. It is skipped if there is a `lack`. */
export function testTutorial(name: string, lack?: string): void {
    test(`the commands of ${name}.md succeed, and print what it shows`, unless(lack), async () => {
        const file = path.join(PAGES, `${name}.md`);
        const log = path.join(tmpdir(), `quorum-tutorial-${name}.log`);
        const steps = stepsOf(readFileSync(file, "utf8"));
        if (FROM === 0) {
            writeFileSync(log, "");
            await stopSandbox();
        }
        const terminal = openTerminal(ROOT);
        onTestFinished(terminal.close);
        for (const [index, step] of steps.entries()) {
            const printed = await run(step, terminal, log);
            if (!step.output || step.line < FROM) continue;
            const text = renewed(step.output, printed);
            if (IS_RECORDING) record(file, index, text ?? printed.replace(/^\n+|\n*$/g, "") + "\n");
            if (IS_RECORDING && step.output.text.trim() === "") continue;
            // The next steps do not depend on this one's words, so one run finds every difference.
            if (text === undefined)
                expect.soft(printed, `output of line ${step.line}`).toBe(step.output.text);
        }
    });
}
