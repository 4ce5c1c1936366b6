// Static checks of the scripts and workflows. test/engines shows on real pods that they do the right thing.
import { execa } from "execa";
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { binary, ensureTools } from "../../sandbox/tools.js";
import { unless } from "../cluster/skipped.js";
import { lackOf } from "../lacks.js";

const root = path.resolve(import.meta.dirname, "../../components");
const folders = readdirSync(root, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".sh"))
    .map((file) => path.dirname(path.join(root, file)));
const scripts = [...new Set(folders)].flatMap((folder) =>
    readdirSync(folder)
        .filter((file) => file.endsWith(".sh"))
        .map((file) => path.join(folder, file)),
);

test("there are scripts to check", () => expect(scripts.length).toBeGreaterThan(5));

const hasShellcheck = !(await execa("shellcheck", ["--version"], { reject: false })).failed;

test.each(scripts.map((file) => [path.relative(root, file), file]))(
    "%s passes shellcheck",
    unless(lackOf("shellcheck", hasShellcheck)),
    async (_, file) => {
        const folder = path.dirname(file);
        const shared = path.join(root, "engines/shared");
        const above = path.dirname(folder);
        // The scripts of one kind of replication are mounted over the common ones.
        const below = readdirSync(folder, { withFileTypes: true })
            .filter((entry) => entry.isDirectory())
            .map((entry) => path.join(folder, entry.name));
        const sources = [shared, folder, above, path.join(above, "scripts"), ...below].join(":");
        const { stdout } = await execa("shellcheck", ["-x", "-P", sources, file], {
            reject: false,
        });
        expect(stdout).toBe("");
    },
);

test.each(scripts.map((file) => [path.relative(root, file), file]))(
    "%s keeps passwords out of arguments",
    (_, file) => {
        expect(readFileSync(file, "utf8")).not.toMatch(/--password|-p"?\$|MYSQL_PWD|PGPASSWORD=/);
    },
);

// Bash tries such a pattern on every substring. Searching a StatefulSet of 13 kB took 1.7 s of processor time (bash 5.2).
test("no script searches a text with a star before an extended pattern", () => {
    const searching = scripts.filter((file) => /\*[@?+!*]\(/.test(readFileSync(file, "utf8")));
    expect(searching).toEqual([]);
});

test.each([".github/workflows/images.yaml", "examples/ci/database.yaml"])(
    "%s passes actionlint",
    async (file) => {
        await ensureTools(["actionlint"], console.log);
        await execa(binary("actionlint"), [file]);
    },
);
