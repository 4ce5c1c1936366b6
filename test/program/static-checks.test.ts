// Static checks of the scripts and workflows. test/pods shows on real pods that they do the right thing.
import { execa } from "execa";
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { binary, ensureTools } from "../../sandbox/tools.js";
import { unless } from "../harness/pods/skipped.js";
import { lackOf } from "../harness/lacks.js";

const root = path.resolve(import.meta.dirname, "../../components");
const scripts = readdirSync(root, { recursive: true, encoding: "utf8" }).filter((file) =>
    file.endsWith(".sh"),
);
const textOf = (file: string) => readFileSync(path.join(root, file), "utf8");

test("there are scripts to check", () => expect(scripts.length).toBeGreaterThan(5));

const hasShellcheck = !(await execa("shellcheck", ["--version"], { reject: false })).failed;

test("the scripts pass shellcheck", unless(lackOf("shellcheck", hasShellcheck)), async () => {
    const args = ["-x", "-P", "SCRIPTDIR", ...scripts];
    const { all } = await execa("shellcheck", args, { cwd: root, all: true, reject: false });
    expect(all).toBe("");
});

test.each(scripts)("%s keeps passwords out of arguments", (file) => {
    expect(textOf(file)).not.toMatch(/--password|-p"?\$|MYSQL_PWD|PGPASSWORD=/);
});

test.each(scripts)(
    "%s calls no program for the network, which a vendor's image may lack",
    (file) => {
        expect(textOf(file)).not.toMatch(/^[^#\n]*\b(curl|openssl|wget)\b/m);
    },
);

test.each([
    ".github/workflows/images.yaml",
    ".github/workflows/release.yaml",
    ".github/workflows/site.yaml",
    "examples/ci/database.yaml",
])("%s passes actionlint", async (file) => {
    await ensureTools(["actionlint"], console.log);
    await execa(binary("actionlint"), [file]);
});
