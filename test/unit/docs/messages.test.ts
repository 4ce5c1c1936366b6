// docs/messages.md has every message with a remedy. These tests do not show that a remedy works.
import { readFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { ALERT_NAMES } from "../../../components/specification/keys/monitoring.js";
import { messagesOf } from "../../../scripts/messages/messages.js";
import { escaped, messagesPage, readEntries } from "../../../scripts/messages/page.js";
import { entriesOf, type Entry, keyOf } from "../../../scripts/messages/remedies.js";
import { subjectOf } from "../../../scripts/messages/sections.js";
import { filesOf, LISTS, ROOT } from "../../lists.js";

const read = (file: string) => readFileSync(path.join(ROOT, file), "utf8");

const withoutRemedy = (entries: readonly Entry[]) =>
    entries
        .filter(({ advice }) => advice === undefined)
        .map((each) => `${each.file}: ${keyOf(each)}`);

describe("the page", () => {
    const page = read("docs/messages.md");
    const { entries, unusedKeys } = readEntries(ROOT);

    test("has every message of the source (npm run changes:table writes it)", () => {
        expect(entries.filter(({ file }) => !subjectOf(file))).toEqual([]);
        expect(page).toBe(messagesPage(entries));
    });

    test("has a remedy for each (write it into the message, or into scripts/messages/remedies.yaml)", () => {
        expect(withoutRemedy(entries)).toEqual([]);
    });

    test("uses each line of remedies.yaml", () => {
        expect(unusedKeys).toEqual([]);
    });

    test("leads to the runbook of each alert", () => {
        const link = (name: string) => `[${name}](alerts.md#${name.toLowerCase()})`;
        expect(ALERT_NAMES.filter((name) => !page.includes(link(name)))).toEqual([]);
    });

    // Those tests get their lines from running code, and not from the parser.
    test("has three words in a row of each refusal that a test expects from a job", () => {
        const refusals = filesOf(LISTS[0]!).flatMap((file) =>
            [...read(file).matchAll(/(["`])REFUSED: (.+?)\1/g)].map(([, , text]) => text!),
        );
        const runsOf = (text: string) =>
            [...text.matchAll(/(?<![\w-])(?=([a-z]+ [a-z]+ [a-z]+)\b)/g)].map(([, run]) => run!);
        const missing = refusals.filter((text) => {
            const runs = runsOf(text);
            return runs.length > 0 && !runs.some((run) => page.includes(run));
        });
        expect(refusals.length).toBeGreaterThan(50);
        expect(missing).toEqual([]);
    });
});

describe("a new message", () => {
    const FILE = "components/pod/jobs/new.ts";
    const planted = (source: string, remedies = "[]", imported = "") => {
        const files = new Map([
            [FILE, source],
            ["components/pod/words.ts", imported],
        ]);
        return entriesOf(messagesOf(files), remedies);
    };

    test.each([
        "throw new Refused(`the disk of ${member} is on fire`);",
        'const reasonOf = (member) => "the disk of " + member + " is on fire";',
        "problems.push({ path, reason: `the disk of ${spec.member} is on fire` });",
    ])("gets an entry, and is found without a remedy: %s", (source) => {
        const { entries } = planted(source);
        expect(messagesPage(entries)).toContain("\n- the disk of ‹member› is on fire\n");
        expect(withoutRemedy(entries)).toEqual([`${FILE}: the disk of … is on fire`]);
    });

    test.each([
        'throw new Refused("the disk is on fire. Bring water.");',
        'report({ what: "the disk is on fire", remedy: "Water" });',
        'job.await("the disk is on fire", isCold);',
        'log("the disk is cold again");',
    ])("has its own remedy, or that of its kind: %s", (source) => {
        const { entries } = planted(source);
        expect([entries.length, withoutRemedy(entries)]).toEqual([1, []]);
    });

    test.each(["upgrade failed", "the disk is gone: write error", "pulumi up has failed"])(
        "is no remedy if it only begins like one: %s",
        (text) =>
            expect(withoutRemedy(planted(`throw new Error("${text}");`).entries)).toHaveLength(1),
    );

    test("can get its remedy from remedies.yaml, whose unused lines are found", () => {
        const { entries, unusedKeys } = planted(
            'throw new Error("the disk is on fire");',
            "[{ remedy: Bring water., for: [the disk is on fire, the disk is wet] }]",
        );
        expect(messagesPage(entries)).toContain(
            "**What to do:** Bring water.\n\n- the disk is on fire\n",
        );
        expect(unusedKeys).toEqual(["the disk is wet"]);
    });

    test("is one entry with the constants, functions and choices that it consists of", () => {
        const { entries } = planted(
            `import { restart } from "../words";
            const SECONDS = 30;
            const state = isFull ? "is full" : "is lost";
            throw new Error(\`\${disk.name} \${state}\${isOld ? " for good" : ""} after \${SECONDS} s: \${restart(owner)}\`);`,
            "[]",
            "export const restart = (member) => `restart the pod ${member}-0`;",
        );
        expect(entries.map(({ text }) => text)).toEqual([
            "‹name› [is full / is lost] [for good] after 30 s: restart the pod ‹owner›-0",
        ]);
    });

    test("is not made of statements, names and the words of other programs", () => {
        const source = `run("SELECT name FROM pg_roles WHERE rolcanlogin and not rolsuper");
            if (state === "shut down" || output.includes("no space left")) stop();`;
        expect(planted(source).entries).toEqual([]);
    });

    test("cannot become markup", () => {
        expect(escaped("- <a> {b} | *c* _d_ e_f `g` [h](i) &amp; &&")).toBe(
            "\\- \\<a\\> \\{b\\} \\| \\*c\\* \\_d\\_ e_f \\`g\\` [h]\\(i) \\&amp; &&",
        );
    });
});
