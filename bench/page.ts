// docs/benchmarks.md, generated from the sections and their record.
import { writeFileSync } from "node:fs";
import path from "node:path";
import { format, resolveConfig } from "prettier";
import type { Section } from "./measure.js";
import {
    amount,
    type Comparison,
    comparisonsOf,
    DOCS,
    range,
    ratio,
    readResults,
    type Result,
    type Results,
} from "./record.js";

const INTRODUCTION = `# Benchmarks: failover time and overhead

Each benchmark measures the sides of its comparison alternately, in one run on one machine. A ratio divides the first side's value by the
other's. Times of different runs or machines are not comparable, and no test fails because something was slow.

\`\`\`sh
make bench                               # all sections, three rounds each
make bench ARGS="gaps --rounds 5"        # one section, more rounds
make bench ARGS="gaps --engine mysql"    # one engine
make bench ARGS="gaps --busy"            # does not wait for a quiet machine
\`\`\`

Most sections use the [sandbox](sandbox.md), and remove what they created. A value with a range of single rounds is their median. In
\`preview\`, \`forming\` and \`gaps\`, a round waits up to 90 s for a load average below 6, and the rounds with the lowest load count.

\`make bench\` writes [the record](benchmarks.json), this page and its charts; do not edit them by hand. A \`+\` marks a commit with
uncommitted changes.`;

export async function writePage(sections: readonly Section[]): Promise<void> {
    writeFileSync(path.join(DOCS, "benchmarks.md"), await benchmarksPage(sections, readResults()));
}

export async function benchmarksPage(
    sections: readonly Section[],
    results: Results,
): Promise<string> {
    const blocks = sections.flatMap(({ name, title, includes }) => [
        `## ${title}`,
        `\`make bench ARGS=${name}\``,
        includes.map((line) => `- ${line}`).join("\n"),
        ...(results[name]?.flatMap((result) => blocksOf(name, result)) ?? [
            "No result is recorded.",
        ]),
    ]);
    const filepath = path.join(DOCS, "benchmarks.md");
    const options = { ...(await resolveConfig(filepath)), filepath };
    return format([INTRODUCTION, ...blocks].join("\n\n"), options);
}

const blocksOf = (section: string, result: Result): string[] => [
    ...comparisonsOf(section, result).flatMap((comparison) => [
        `![${comparison.subject}: a bar chart of the next table](${comparison.chart})`,
        table(comparison),
    ]),
    ...result.failures.map((line) => `**Failed:** ${line}`),
    `Measured on ${result.date}, commit ${result.commit}: ${result.conditions}.`,
];

/** A column without any value is left out. */
function table({ subject, sides, figures }: Comparison): string {
    const columns = [
        [subject, ...figures.map(({ what }) => what)],
        ...sides.map((side) => [
            side,
            ...figures.map(({ values, unit }) =>
                values[side] === undefined ? undefined : amount(values[side], unit),
            ),
        ]),
        ...sides
            .slice(1)
            .map((side) => [
                sides.length > 2 ? `Ratio to ${side}` : "Ratio",
                ...figures.map((figure) => ratio(figure, sides[0]!, side)?.replace(/.+/, "**$&**")),
            ]),
        [
            "Single rounds",
            ...figures.map(({ ratios = [] }) => (ratios.length > 1 ? range(ratios, 2) : undefined)),
        ],
    ].filter((column) => column.slice(1).some(Boolean));
    const [head, ...rows] = columns[0]!.map((_, row) => columns.map((cells) => cells[row] ?? "–"));
    return [head!, head!.map(() => "---"), ...rows]
        .map((cells) => `| ${cells.join(" | ")} |`)
        .join("\n");
}
