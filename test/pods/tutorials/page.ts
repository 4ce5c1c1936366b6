// A tutorial's page as steps: each block of commands, with the output that the page shows for it. CONTRIBUTING.md has the format.
import { execaSync } from "execa";
import path from "node:path";
import { ROOT } from "../../lists.js";

export const PAGES = path.join(ROOT, "docs/tutorials");

export interface Output {
    readonly text: string;
    /** Where `text` begins in the page. */
    readonly offset: number;
    /** The prose between the commands and this block. */
    readonly caption: string;
    /** What differs between runs in this block, beside times, sizes and addresses. */
    readonly varies?: RegExp;
}

export interface Step {
    /** The line of the page on which the block opens. */
    readonly line: number;
    readonly script: string;
    readonly output?: Output;
}

const BLOCK = /^```(\w*)(?: varies=(.+))?\n([^]*?)^```$/gm;

/** @throws Error for an output without commands, which no run would check. */
export function stepsOf(page: string): Step[] {
    const steps: Step[] = [];
    let end = 0;
    for (const { 0: block, 1: language, 2: varies, 3: text = "", index } of page.matchAll(BLOCK)) {
        const line = page.slice(0, index).split("\n").length;
        if (language === "sh") steps.push({ line, script: text });
        if (language === "text") {
            const step = steps.pop();
            if (!step || step.output)
                throw new Error(`The output at line ${line} has no commands.`);
            const output = {
                text,
                offset: index + block.indexOf("\n") + 1,
                caption: page.slice(end, index).trim(),
                ...(varies !== undefined && { varies: new RegExp(varies, "g") }),
            };
            steps.push({ ...step, output });
        }
        end = index + block.length;
    }
    return steps;
}

/** Bash itself says where a command ends. For an open here-document it only warns. */
const isComplete = (command: string): boolean =>
    !command.endsWith("\\") &&
    execaSync("bash", ["-n", "-c", command], { reject: false }).stderr === "";

/** The commands of a block. Each runs by itself, so that each one's exit code counts. */
export function commandsOf(script: string): string[] {
    const commands: string[] = [];
    let lines: string[] = [];
    for (const line of script.trimEnd().split("\n")) {
        lines.push(line);
        if (!isComplete(lines.join("\n"))) continue;
        commands.push(lines.join("\n"));
        lines = [];
    }
    if (lines.length > 0) throw new Error(`Bash cannot read this command:\n${lines.join("\n")}`);
    return commands.filter((command) => !/^\s*(#.*)?$/.test(command));
}
