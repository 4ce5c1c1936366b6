// docs/messages.md: every message of the source, below its remedy. `npm run changes:table` writes it.
import { readFileSync } from "node:fs";
import path from "node:path";
import { messagesOf } from "./messages.js";
import { entriesOf, type Entry, SHARED } from "./remedies.js";
import { NOT_LISTED, PLACES, subjectOf } from "./sections.js";
import { productFiles } from "./sources.js";

const TOP = `# Messages and alerts

This page lists Quorum's messages and alerts, each below what to do about it. Search for three or four words in a row from your message. Leave
out names and numbers.

- \`‹member›\` stands for a value, such as a name or another program's error.
- \`[this / that]\` is one of several wordings, and \`[this]\` may be missing.
- A long message can consist of several entries: a refusal, its reason, and the cause of that.

**The page does not list** the texts of the databases, Patroni, Kubernetes, Pulumi or the object store, which Quorum's messages often quote. It
also leaves out the sandbox, \`make verify\`, the usage of commands, and texts of a single word.

If a remedy does not work, that is a defect. Please report it, with the file that [\`quorum report\`](cli.md#report) writes. The page is
[made from the source](../CONTRIBUTING.md#messages). No test runs the remedies that only this page has.`;

/** The entries for the repository in this folder. */
export function readEntries(root: string): ReturnType<typeof entriesOf> {
    const messages = messagesOf(productFiles(root)).filter(({ file }) => !NOT_LISTED.test(file));
    return entriesOf(
        messages,
        readFileSync(path.join(root, "scripts/messages/remedies.yaml"), "utf8"),
    );
}

export function messagesPage(entries: readonly Entry[]): string {
    const bySubject = grouped(entries, ({ file }) => subjectOf(file));
    const places = PLACES.flatMap(({ title, introduction, subjects }) => [
        `## ${title}`,
        introduction,
        ...subjects.flatMap((subject) => {
            const own = bySubject.get(subject);
            return own ? [`### ${subject[0]}`, ...section(own)] : [];
        }),
    ]);
    return `${[TOP, ...places].join("\n\n")}\n`;
}

/** Remedies for single messages come first, and those that a whole kind shares come last. */
function section(entries: readonly Entry[]): string[] {
    const shared: unknown[] = Object.values(SHARED);
    return [...grouped(entries, ({ advice }) => advice)]
        .sort(([one], [other]) => shared.indexOf(one) - shared.indexOf(other))
        .flatMap(([advice = "No remedy is known.", own]) => [
            `**What to do:** ${advice}`,
            [...new Set(own.map((entry) => `- ${escaped(printed(entry))}`))].join("\n"),
        ]);
}

const printed = ({ text, remedy }: Entry): string =>
    (remedy ? `${text}. ${remedy}` : text).replace(/^[.,:;] /, "");

/** Keeps Markdown, HTML and MDX from reading a text as anything but text. An underscore inside of a word has no meaning to them. */
export const escaped = (text: string): string =>
    text.replace(
        /[\\`*<>{}|~$]|&(?=#?\w+;)|(?<![a-z\d])_|_(?![a-z\d])|(?<=\])[(:]|^[-+#]|(?<=^\d+)[.)]/gi,
        "\\$&",
    );

function grouped<Key>(entries: readonly Entry[], keyOf: (entry: Entry) => Key): Map<Key, Entry[]> {
    const groups = new Map<Key, Entry[]>();
    for (const entry of entries) {
        const key = keyOf(entry);
        groups.set(key, [...(groups.get(key) ?? []), entry]);
    }
    return groups;
}
