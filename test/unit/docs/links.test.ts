// Links of the documents: each leads to a file, and its anchor to a heading there. So does each page that the code names.
import { execaSync } from "execa";
import { existsSync, readFileSync, statSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";

const ROOT = path.resolve(import.meta.dirname, "../../..");
const LISTING = ["ls-files", "--cached", "--others", "--exclude-standard"];

/** What people wrote: no golden files and no answers of databases. */
const files = execaSync("git", LISTING, { cwd: ROOT, lines: true }).stdout.filter(
    (file) => !/golden|transcripts/.test(file) && existsSync(path.join(ROOT, file)),
);

const read = (file: string): string => readFileSync(path.join(ROOT, file), "utf8");
const pages = files.filter((file) => file.endsWith(".md"));

/** As GitHub makes them of headings. */
const anchorsOf = (page: string): string[] =>
    [...withoutCode(read(page)).matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
        heading!
            .toLowerCase()
            .replace(/\[([^\]]*)\]\([^)]*\)/g, "$1")
            .replace(/[^\p{L}\p{N}\s_-]/gu, "")
            .replace(/\s/g, "-"),
    );

const withoutCode = (text: string): string => text.replace(/^```[^]*?^```/gm, "");

const targetsOf = (page: string): string[] =>
    [...withoutCode(read(page)).matchAll(/\]\(([^)\s]+)\)|^\[[^\]]+\]: (\S+)$/gm)].map(
        ([, inline, reference]) => inline ?? reference!,
    );

function leads(page: string, target: string): boolean {
    if (/^(https?|mailto):/.test(target)) {
        return true;
    }
    const [file, anchor] = target.split("#") as [string, string?];
    const goal = file === "" ? page : path.join(path.dirname(page), file);
    return (
        existsSync(path.join(ROOT, goal)) &&
        (anchor === undefined || !goal.endsWith(".md") || anchorsOf(goal).includes(anchor))
    );
}

test.each(pages)("the links of %s lead somewhere", (page) => {
    expect(targetsOf(page).filter((target) => !leads(page, target))).toEqual([]);
});

test("the code names pages that are there", () => {
    const isText = /(^Makefile|\.(ts|mts|js|cjs|sh|json|ya?ml))$/;
    const missing = files
        .filter((file) => isText.test(file) && statSync(path.join(ROOT, file)).isFile())
        .flatMap((file) =>
            [...read(file).matchAll(/(?<![\w/])docs\/[\w/-]+\.md\b/g)]
                .filter(([page]) => !existsSync(path.join(ROOT, page)))
                .map(([page]) => `${file}: ${page}`),
        );
    expect(missing).toEqual([]);
});

test("the pages name packages in the versions of the lockfile", () => {
    const { packages } = JSON.parse(read("package-lock.json")) as {
        packages: Record<string, { version: string }>;
    };
    const stale = pages.flatMap((page) =>
        [...read(page).matchAll(/(@pulumi\/[\w-]+)@(\d+\.\d+\.\d+)/g)]
            .filter(([, name, version]) => packages[`node_modules/${name}`]?.version !== version)
            .map(([named]) => `${page}: ${named}`),
    );
    expect(stale).toEqual([]);
});
