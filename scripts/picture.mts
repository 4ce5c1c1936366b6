// The README's picture: a terminal with two steps of the tutorial for PostgreSQL. That page's test has recorded their outputs.
import { readFileSync } from "node:fs";
import path from "node:path";
import { PAGES, stepsOf } from "../test/pods/tutorials/page.js";

export const PICTURE = "docs/images/quorum.svg";

/** The picture shows the last step that begins with each of these commands. */
const COMMANDS = ["pulumi preview", "quorum status"];

const COLUMNS = 112;
/** In pixels. Monospace fonts are 0.6 times as wide as their size. */
const [FONT, CHARACTER, LINE, MARGIN] = [13, 7.83, 18, 18];

/** The colours of GitHub's dark theme. They also stand out on a light page. */
const STYLE = `text { font: ${FONT}px ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace; white-space: pre; fill: #c9d1d9 }
.command { fill: #79c0ff; font-weight: bold } .rehearsed { fill: #e3b341 } .yes { fill: #7ee787 }`;

function classOf(line: string): string {
    if (line.startsWith("$ ")) return "command";
    if (line.includes(" was rehearsed ")) return "rehearsed";
    return /^(Accepts writes|Survives a loss|Needs a person) /.test(line) ? "yes" : "plain";
}

/** Breaks a long line between words, and keeps its indentation. */
function wrapped(line: string): string[] {
    if (line.length <= COLUMNS) return [line];
    const end = line.lastIndexOf(" ", COLUMNS);
    return [line.slice(0, end), ...wrapped(/^ */.exec(line)![0] + line.slice(end + 1))];
}

const escaped = (text: string): string =>
    text.replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`);

export function picture(): string {
    const steps = stepsOf(readFileSync(path.join(PAGES, "postgresql.md"), "utf8"));
    const text = COMMANDS.map((command) => {
        const { script, output } = steps.findLast((step) => step.script.startsWith(command))!;
        return `$ ${script}${output!.text}`;
    }).join("\n");
    const rows = text
        .trimEnd()
        .split("\n")
        .flatMap((line) => wrapped(line).map((row) => ({ row, kind: classOf(line) })));
    const [width, height] = [
        Math.ceil(COLUMNS * CHARACTER) + 2 * MARGIN,
        rows.length * LINE + 2 * MARGIN,
    ];
    return [
        `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
        `<style>${STYLE}</style>`,
        `<rect width="100%" height="100%" rx="8" fill="#161b22"/>`,
        ...rows.map(
            ({ row, kind }, at) =>
                `<text x="${MARGIN}" y="${MARGIN + FONT + at * LINE}" class="${kind}" xml:space="preserve">${escaped(row)}</text>`,
        ),
        "</svg>\n",
    ].join("\n");
}
