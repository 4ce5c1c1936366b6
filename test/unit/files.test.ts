// Scripts that restart a cluster's members when another release of Quorum changes them. Restarts are the most expensive effect of an
// upgrade of a library, so only scripts that a member's own containers read are listed here.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "vitest";
import { filesOf, scriptsOf } from "../../components/objects/files.js";
import { factsOf } from "../../components/plan/facts.js";
import { acceptSpec } from "../../components/rules/accept.js";

const engines = ["cockroachdb", "kaiwudb", "mongodb", "mysql", "postgresql", "yugabytedb"];

/** The scripts that restart members when `change` is made to them. */
function restarting(name: string, change: (text: string) => string): string[] {
    const { spec, engine, plan } = acceptSpec({ name: "db", engine: name, zones: ["a", "b", "c"] });
    const facts = factsOf(spec, plan);
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-scripts-"));
    try {
        for (const each of engine.scripts(facts.spec)) cpSync(each, folder, { recursive: true });
        for (const [file, text] of Object.entries(engine.programs?.() ?? {})) {
            writeFileSync(path.join(folder, file), text);
        }
        const changed = { ...engine, scripts: () => [folder], programs: () => ({}) };
        const { checksum } = filesOf(changed, facts);
        return Object.keys(scriptsOf(changed, facts.spec)).filter((file) => {
            const place = path.join(folder, file);
            const text = readFileSync(place, "utf8");
            writeFileSync(place, change(text));
            const isRestart = filesOf(changed, facts).checksum !== checksum;
            writeFileSync(place, text);
            return isRestart;
        });
    } finally {
        rmSync(folder, { recursive: true });
    }
}

test.each(engines)("%s: only a change of a script that members read restarts them", (engine) => {
    expect(restarting(engine, (text) => `${text}x=1\n`)).toMatchSnapshot();
});

test.each(engines)("%s: a changed comment restarts no member", (engine) => {
    expect(restarting(engine, (text) => `${text}# A word.\n// Another.\n`)).toEqual([]);
});
