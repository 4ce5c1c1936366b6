// Writes the folder that Rspress builds. It has the Markdown of the repository, and the references of the libraries.
import { renderMermaidSVG } from "beautiful-mermaid";
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { referencesOf } from "./api.js";
import { withSiteLinks } from "./links.js";
import { navigationProblems } from "./navigation.js";
import { FRONT, IMAGES, PAGES, read, ROOT } from "./sources.js";

const FOLDER = path.join(import.meta.dirname, "pages");

/** GitHub draws Mermaid's diagrams itself. Here they become images, so that no reader has to load Mermaid. */
const withDiagrams = (text: string): string =>
    text.replace(/^```mermaid\n([^]*?)^```/gm, (_, diagram: string) => {
        const svg = Buffer.from(renderMermaidSVG(diagram)).toString("base64");
        return `<img alt="A diagram of this section" src="data:image/svg+xml;base64,${svg}">`;
    });

/** The theme shows each item of the front page as a card, with the link as its title. */
const asFrontPage = (text: string): string =>
    `---\npageType: home\n---\n\n${text.replace(/^(- .+?\)):/gm, "$1")}`;

const references = await referencesOf([...PAGES.keys()].filter((file) => file.endsWith(".ts")));
const problems = navigationProblems();

rmSync(FOLDER, { recursive: true, force: true });
cpSync(path.join(import.meta.dirname, "public"), path.join(FOLDER, "public"), { recursive: true });
for (const [source, copy] of IMAGES) cpSync(path.join(ROOT, source), path.join(FOLDER, copy));
for (const [source, page] of PAGES) {
    const linked = withSiteLinks(source, references.get(source) ?? read(source));
    const text = withDiagrams(linked.text);
    problems.push(...linked.problems);
    mkdirSync(path.dirname(path.join(FOLDER, page)), { recursive: true });
    writeFileSync(path.join(FOLDER, page), source === FRONT ? asFrontPage(text) : text);
}

if (problems.length > 0) {
    console.error(["The site cannot be built:", ...problems].join("\n  "));
    process.exitCode = 1;
}
