// The page with the results of a run, which can be sent to others: what ran where, the result of each promise, and the logs after a
// failure.
import { table } from "../harness/markdown.js";
import { describeWrites } from "../harness/pods/writes.js";
import type { Evidence } from "./evidence.js";
import { counts, hasFailed, type ListResult, type Result } from "./result.js";

export interface Page {
    /** What was tested, and where. */
    readonly title: string;
    /** The command of the run. */
    readonly command: string;
    /** Day of the run, for example 2026-11-21. */
    readonly date: string;
    /** The commit that was checked out. */
    readonly commit: string;
    /** Further facts, by their names. */
    readonly facts: Readonly<Record<string, string>>;
    /** Sentences that are needed to understand the results. */
    readonly notes: readonly string[];
    readonly lists: readonly { readonly result: ListResult; readonly evidence: Evidence }[];
}

/** The whole page. */
export function pageOf({ lists, ...page }: Page): string {
    const { text } = counts(lists.flatMap(({ result }) => result.results));
    const found = lists.at(-1)?.evidence;
    const facts = {
        Command: `\`${page.command}\``,
        Day: page.date,
        "Commit of Quorum": page.commit,
        ...page.facts,
        Kubernetes: found?.kubernetes ?? "",
        "Storage class": unique(lists.flatMap(({ evidence }) => evidence.storage)),
        "Images that ran": unique(lists.flatMap(({ evidence }) => evidence.images)),
    };
    const all = [
        `# ${page.title}\n\n**${text}**`,
        ...page.notes,
        table(["What", ""], Object.entries(facts)),
        "## Nodes",
        table(
            ["Node", "Zone", "CPU", "Memory", "Runs"],
            (found?.nodes ?? []).map(({ name, zone, cpu, memory, runs }) => [
                ...[name, zone, cpu, memory, runs.join(", ")],
            ]),
        ),
        ...lists.flatMap(({ result }) => listed(result)),
        ...lists.flatMap(({ result, evidence }) => failed(result, evidence)),
    ].join("\n\n");
    return `${withoutSecrets(
        all,
        lists.flatMap(({ evidence }) => evidence.secrets),
    )}\n`;
}

const unique = (all: readonly string[]): string => [...new Set(all)].join("<br>");

const listed = ({ title, results }: ListResult): string[] => [
    `## ${title}`,
    table(
        ["Promise", "Result", "Time", "The client"],
        results.map((result) => [
            result.promise,
            outcome(result),
            result.seconds === undefined ? "" : `${result.seconds} s`,
            result.writes ? describeWrites(result.writes) : "",
        ]),
    ),
];

const outcome = ({ outcome, reason }: Result): string =>
    outcome === "broken" ? "**BROKEN**" : reason === undefined ? outcome : `${outcome}: ${reason}`;

/** The section about a failed list. It is also written without any message, for example if the preparation of the tests failed. */
function failed(result: ListResult, { logs }: Evidence): string[] {
    return hasFailed(result)
        ? [
              `## What failed: ${result.title}`,
              ...result.failures.map(fenced),
              ...logs.flatMap(({ title, text }) => [`### ${title}`, fenced(text)]),
          ]
        : [];
}

/** The colour codes of a terminal. */
const COLOURS = /\u001b\[[0-9;]*m/g;

/** A code block, with a fence that is longer than any in the text. */
function fenced(text: string): string {
    const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([ticks]) => ticks.length));
    const fence = "`".repeat(longest + 1);
    return `${fence}text\n${text.replace(COLOURS, "").trimEnd()}\n${fence}`;
}

/** Shorter secrets could be ordinary words. */
const SHORTEST_SECRET = 8;
const HIDDEN = "(hidden)";

/** Hides every known secret, and everything that looks like one. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
    const known = secrets
        .map((secret) => secret.trim())
        .filter((secret) => secret.length >= SHORTEST_SECRET)
        .flatMap((secret) => [
            secret,
            encodeURIComponent(secret),
            Buffer.from(secret).toString("base64").replace(/=+$/, ""),
        ])
        // The longest first, because one may be part of another.
        .sort((one, other) => other.length - one.length);
    return known
        .reduce((shown, secret) => shown.replaceAll(secret, HIDDEN), text)
        .replace(/(:\/\/[^\s:/@]+:)[^\s@/]+@/g, `$1${HIDDEN}@`)
        .replace(/-----BEGIN ([A-Z ]*PRIVATE KEY)-----[\s\S]*?-----END \1-----/g, HIDDEN)
        .replace(/\beyJ[\w-]{10,}\.[\w-]{10,}\.[\w-]+/g, HIDDEN);
}
