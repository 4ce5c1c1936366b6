// docs/adding-an-engine.md names the verbs of the agent and of the membership job, and the parts of the engine contract: all of them, and no others.
import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";

const read = (file: string): string =>
    readFileSync(path.resolve(import.meta.dirname, "../../..", file), "utf8");
const page = read("docs/adding-an-engine.md");
const namesIn = (text: string, pattern: RegExp): string[] =>
    [...new Set([...text.matchAll(pattern)].map(([, name]) => name!))].sort();

test.each([
    ["The agent", "agent", "AgentVerbs"],
    ["The membership job", "jobs", "MembershipVerbs"],
])("the verbs of the section %s are those of the interface", (title, folder, name) => {
    const [, verbs] = new RegExp(`^export interface ${name} \\{\\n([^]*?)^\\}`, "m").exec(
        read(`components/pod/${folder}/verbs.ts`),
    )!;
    const [, section] = new RegExp(`^### ${title}\\n([^]*?)^##`, "m").exec(page)!;
    const declared = namesIn(verbs!, /^ {4}(?:readonly )?(\w+)/gm);
    expect(namesIn(section!, /^\| `(\w+)`/gm)).toEqual(declared);
    const required = namesIn(verbs!, /^ {4}(?:readonly )?(\w+)[(:]/gm);
    expect(namesIn(section!, /^\| `(\w+)` +\| yes/gm)).toEqual(required);
});

test("the parts are those of the contract", () => {
    const [, contract] = /^export interface Engine \{\n([^]*?)^\}/m.exec(
        read("components/engines/engine.ts"),
    )!;
    const [, definition] = /^## The definition\n([^]*?)^## /m.exec(page)!;
    const rows = definition!.split("\n").filter((line) => line.includes("? "));
    const parts = rows.map((line) => line.split("|")[2]).join(" ");
    expect(namesIn(parts, /`(\w+)`/g)).toEqual(namesIn(contract!, /^ {4}readonly (\w+)/gm));
});
