// The pages' links are written for GitHub. This file makes them work on the site. Rspress then checks their anchors.
import { existsSync } from "node:fs";
import path from "node:path";
import { IMAGES, inRepository, PAGES, ROOT } from "./sources.js";

/** A block of code, which stays as it is; or the target of an inline link, of a definition or of an image in HTML. */
const CODE_OR_TARGET = /^ *```[^]*?^ *```|(?<=\]\(|^\[[^\]]+\]: |<img [^>]*src=")([^)"\s]+)/gm;

/** `problems` has the links to files that do not exist. */
export function withSiteLinks(source: string, text: string): { text: string; problems: string[] } {
    const problems: string[] = [];
    const converted = text.replace(CODE_OR_TARGET, (match, target?: string) => {
        if (target === undefined || /^(\w+:|#)/.test(target)) return match;
        const [relative, anchor = ""] = target.split(/(?=#)/) as [string, string?];
        const file = path.join(path.dirname(source), relative);
        if (!existsSync(path.join(ROOT, file))) {
            problems.push(`${source} links to ${target}, which does not exist: correct the link.`);
        }
        const onSite = PAGES.get(file) ?? IMAGES.get(file);
        return onSite === undefined
            ? inRepository(file) + anchor
            : `./${path.relative(path.dirname(PAGES.get(source)!), onSite)}${anchor}`;
    });
    return { text: converted, problems };
}
