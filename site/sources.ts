// Where the site's pages come from, and where a link to a file of the repository leads. All paths are relative to the repository.
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";

export const ROOT = path.resolve(import.meta.dirname, "..");

export const read = (file: string): string => readFileSync(path.join(ROOT, file), "utf8");

/** The front page. Its headings and lists are also the navigation. */
export const FRONT = "docs/index.md";

/** Pulumi's registry reads these pages at these paths. They repeat others. */
const FOR_REGISTRY = ["_index.md", "installation-configuration.md"];

const IN_DOCS = readdirSync(path.join(ROOT, "docs"), { recursive: true, encoding: "utf8" })
    .filter((file) => !FOR_REGISTRY.includes(file))
    .map((file) => `docs/${file}`)
    .sort();

/** Source -> its page on the site. The page of a TypeScript file is the reference of its exports. */
export const PAGES: ReadonlyMap<string, string> = new Map([
    ...IN_DOCS.filter((file) => file.endsWith(".md")).map(
        (file) => [file, path.relative("docs", file)] as const,
    ),
    ["README.md", "start.md"],
    ["SECURITY.md", "security.md"],
    ["CONTRIBUTING.md", "contributing.md"],
    ["components/index.ts", "api/components.md"],
    ["automation/index.ts", "api/automation.md"],
]);

/** Source -> its copy on the site. */
export const IMAGES: ReadonlyMap<string, string> = new Map(
    IN_DOCS.filter((file) => /\.(svg|png)$/.test(file)).map((file) => [
        file,
        path.relative("docs", file),
    ]),
);

const { repository } = JSON.parse(read("package.json")) as { repository: { url: string } };

export const REPOSITORY = repository.url.replace(/^git\+|\.git$/g, "");

/** GitHub redirects this address if the file is a folder. */
export const inRepository = (file: string): string => `${REPOSITORY}/blob/HEAD/${file}`;
