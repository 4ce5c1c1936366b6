// The pages of docs/tutorials, and the code with which test/pods/tutorials runs them.
import { readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { imageFor, isSimulator } from "../../../sandbox/images/index.js";
import { ROOT } from "../../lists.js";
import { renewed } from "../../pods/tutorials/output.js";
import { commandsOf, PAGES, stepsOf } from "../../pods/tutorials/page.js";
import { openTerminal } from "../../pods/tutorials/terminal.js";

const block = (language: string, text: string) => `\`\`\`${language}\n${text}\n\`\`\`\n`;

/** The word that must stand above each output, after a command that starts the sandbox in this way. */
function markAfter(start: string): string {
    const engine = /ENGINE=(\w+)/.exec(start)?.[1] ?? "";
    if (isSimulator(imageFor(engine) ?? "")) return "simulator";
    return start.includes("PLATFORM=gke") ? "stand-in" : "";
}

/** The lines of the steps whose output lacks its mark. */
function unmarkedIn(page: string): number[] {
    let mark = "";
    return stepsOf(page).flatMap(({ line, script, output }) => {
        const start = /^make (up|sandbox)\b.*/m.exec(script);
        if (start) mark = markAfter(start[0]);
        return output && !output.caption.includes(mark) ? [line] : [];
    });
}

describe.each(readdirSync(PAGES).filter((file) => file.endsWith(".md")))("%s", (file) => {
    const name = path.basename(file, ".md");
    const page = readFileSync(path.join(PAGES, file), "utf8");

    test("has its test", () => {
        const source = readFileSync(path.join(ROOT, `test/pods/tutorials/${name}.test.ts`), "utf8");
        expect(source).toContain(`testTutorial("${name}"`);
    });

    test("has its minutes, and a recorded output in every block", () => {
        expect(page).toMatch(/^\*\*It takes\*\* about \d+ minutes/m);
        expect(stepsOf(page).filter(({ output }) => output?.text.trim() === "")).toEqual([]);
    });

    test("ends a block where it opens or leaves a shell, because a terminal gives a pasted block to one shell", () => {
        expect(page).not.toMatch(/^(make shell|exit)\n(?!```)/m);
    });

    test("marks the output of simulators and of the stand-in for Google Cloud", () => {
        expect(unmarkedIn(page)).toEqual([]);
    });
});

test.each([
    ["ENGINE=kaiwudb", "It prints:", [1]],
    ["ENGINE=kaiwudb", "Output of the simulator:", []],
    ["PLATFORM=gke", "", [1]],
    ["ENGINE=mysql", "", []],
])("an output after %s with the caption %j lacks its mark at %j", (option, caption, lines) => {
    const page = `${block("sh", `make up ${option}`)}${caption}\n${block("text", "done")}`;
    expect(unmarkedIn(page)).toEqual(lines);
});

test("an output without commands is refused", () => {
    const page = block("sh", "true") + block("text", "one") + block("text", "two");
    expect(() => stepsOf(page)).toThrow("The output at line 7 has no commands.");
});

test("a command may have several lines", () => {
    const commands = ["cat <<END\none\n\nEND", "echo \\\n  two", "echo 'a\nb' |\n  cat # why"];
    expect(commandsOf(`# a comment\n${commands.join("\n\n")}\n`)).toEqual(commands);
    expect(() => commandsOf("echo 'open\n")).toThrow("Bash cannot read");
});

test.each([
    ["a  ready  4m10s  10.0.0.7", "a ready 9s 10.0.12.1", true],
    ["12:00:01 copy-0a1b2c3d has 1.5 MiB", "09:10:11 copy-99ffee00 has 980.0 KiB", true],
    ["...\nb\n...\nd ... f", "a\nb\n\nc\nd e f", true],
    ["3 rows", "2 rows", false],
    ["version 18.6", "version 17.6", false],
    ["a", "a\nERROR", false],
    ["...\nb\n...\na\n...", "a\nb", false],
    ["", "a", false],
])("the page's %j and the printed %j agree: %s", (text, printed, agree) => {
    expect(renewed({ text }, printed) !== undefined).toBe(agree);
});

test("a recorded output has the values of the run, and the omissions of the page", () => {
    const output = { text: "...\n7 failed in 2 s\n", varies: /\d+ failed/g };
    expect(renewed(output, "start\n9 failed in 3 s\n")).toBe("...\n9 failed in 3 s\n");
});

test("the terminal keeps its variables, and reports a failure anywhere in a pipe", async () => {
    const { type, close } = openTerminal(tmpdir());
    onTestFinished(close);
    await type("WORD=kept; cat");
    expect(await type("printf $WORD >&2")).toEqual({ exitCode: 0, printed: "kept" });
    expect(await type("false | cat")).toEqual({ exitCode: 1, printed: "" });
});
