// No page, message or workflow has a command that could fetch somebody else's package. The name `quorum` is not ours in any registry.
import { execaSync } from "execa";
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import manifest from "../../../package.json" with { type: "json" };

const { devDependencies, name } = manifest;
const ROOT = resolve(import.meta.dirname, "../../..");

/** A command that takes names of packages, and its arguments. */
const FETCH =
    /\b(npx|bunx|uvx|(?:npm|pnpm|yarn|bun) (?:i|install|add|exec|dlx)|(?:pip3?|pipx|uv|poetry) (?:install|add)|pulumi (?:package (?:add|get-schema|gen-sdk)|plugin install))((?: +[\w@./*=:~^-]+)+)/g;

/** The commands of a text that name a package which may be a stranger's. */
function riskyCommands(text: string): string[] {
    return [...text.matchAll(FETCH)]
        .filter(([, command, rest]) => {
            const words = rest!.split(" ").filter((word) => /^[\w@]/.test(word));
            return command === "npx" ? !isPinned(words[0]) : words.some(isLikeOurs);
        })
        .map(([found]) => found);
}

/** Without an installation, `npx` fetches the package that has the command's name. For `pulumi` that is Pulumi's own; for `tsc` it is not. */
const isPinned = (command = "") => command in devDependencies || command === name;

const isLikeOurs = (word: string) => /^(@pulumi\/|pulumi[-_])?(kubectl-)?quorum\b/.test(word);

test.each([
    "npx quorum status",
    "npx --yes kubectl-quorum",
    "npx tsc",
    "npm install --global quorum",
    "npm i zod quorum@1",
    "npm exec quorum",
    "yarn add @pulumi/quorum",
    "pip install pulumi_quorum",
    "pulumi package add quorum",
    "pulumi plugin install resource quorum",
])("`%s` is found", (command) => {
    expect(riskyCommands(`Run \`${command}\`.`)).toEqual([command]);
});

test.each([
    "npx pulumi config set quorum:replicas 1",
    `npm install ${name}`,
    "npm install ./quorum-db-quorum-*.tgz",
    "pulumi package add ./plugin/node_modules/quorum",
])("`%s` is allowed", (command) => {
    expect(riskyCommands(command)).toEqual([]);
});

test("no file has such a command", () => {
    const list = ["ls-files", "--cached", "--others", "--exclude-standard"];
    const files = execaSync("git", [...list, ":!test", ":!sandbox/*.ts"], {
        cwd: ROOT,
        lines: true,
    }).stdout.filter((file) => existsSync(join(ROOT, file)));
    expect(files).toContain("README.md");
    const found = files.flatMap((file) =>
        riskyCommands(readFileSync(join(ROOT, file), "utf8")).map((each) => `${file}: ${each}`),
    );
    expect(found).toEqual([]);
});
