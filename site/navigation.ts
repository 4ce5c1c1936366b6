// The navigation, read from docs/index.md: each heading is a group, and each item of its list is a page.
import path from "node:path";
import { FRONT, PAGES, read } from "./sources.js";

export const GROUPS = read(FRONT)
    .split(/^## /m)
    .slice(1)
    .map((section) => ({
        text: section.slice(0, section.indexOf("\n")),
        items: [...section.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, text, target]) => {
            const source = path.join(path.dirname(FRONT), target!);
            return { text: text!, source, link: `/${PAGES.get(source)?.replace(/\.md$/, "")}` };
        }),
    }));

export function navigationProblems(): string[] {
    const listed = GROUPS.flatMap(({ items }) => items.map(({ source }) => source));
    return [
        ...[...PAGES.keys()]
            .filter((source) => source !== FRONT && !listed.includes(source))
            .map((source) => `${source} is not in the navigation: add it to a list in ${FRONT}.`),
        ...listed
            .filter((source) => !PAGES.has(source))
            .map((source) => `${FRONT} lists ${source}, which is not a page: remove the item.`),
    ];
}
