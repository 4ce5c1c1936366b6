// The licences of the packages whose code is in the package's bundles. The SBOM takes its list of bundled packages from this file.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The file, in the folder of the compiled code. */
export const NOTICES = "third-party-notices.txt";

/** One section for each package that one of the bundled files belongs to. */
export function noticesOf(files: readonly string[]): string {
    const folders = files.flatMap(
        (file) => /.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? [],
    );
    return [...new Set([...new Set(folders)].map(noticeOf))].sort().join("\n");
}

/** The packages of such a text, as `name@version`. */
export const packagesIn = (notices: string): string[] =>
    notices.match(/(?<=^==== )\S+@\S+/gm) ?? [];

function noticeOf(folder: string): string {
    const read = (pattern: RegExp) =>
        readdirSync(folder)
            .filter((file) => pattern.test(file))
            .map((file) => readFileSync(join(folder, file), "utf8"))
            .join("\n");
    const { name, version, license, author } = JSON.parse(read(/^package\.json$/)) as Record<
        "name" | "version" | "license",
        string
    > & { author?: unknown };
    // Some packages have their licence at the end of the README, and some only name it in package.json.
    const text =
        read(/^(licen[cs]e|notice|copyrightnotice)/i) ||
        /^#+ licen[cs]e\b[^]*copyright[^]*/im.exec(read(/^readme/i))?.[0] ||
        `Author: ${JSON.stringify(author ?? "not named")}`;
    return `==== ${name}@${version} (${license})\n\n${text.trimEnd()}\n`;
}
