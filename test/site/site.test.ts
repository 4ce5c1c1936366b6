// The site has its own packages and its own checks. This file makes them a part of `make test ARGS=all`.
import { execa } from "execa";
import { appendFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { unless } from "../harness/pods/skipped.js";
import { lackOf } from "../harness/lacks.js";
import { ROOT } from "../lists.js";

const run = execa({ cwd: ROOT, all: true, reject: false });
const hasChromium = !(await run`which chromium`).failed;

test("the site builds", async () => {
    const { failed, all } = await run`make site`;
    expect(failed, all).toBe(false);
});

test("searches lead to the right page first", unless(lackOf("chromium", hasChromium)), async () => {
    const { failed, all } = await run`npm --prefix site run check`;
    expect(failed, all).toBe(false);
});

test("a broken anchor fails the build", async () => {
    appendFileSync(path.join(ROOT, "site/pages/tls.md"), "\n[a](./backup.md#no-such-heading)\n");
    const { failed, all } = await run({ cwd: path.join(ROOT, "site") })`npx rspress build`;
    expect(all).toContain("backup.md#no-such-heading");
    expect(failed).toBe(true);
});

test("a page outside of the navigation and a broken link fail the build", async () => {
    const page = path.join("docs", "unlisted.md");
    writeFileSync(path.join(ROOT, page), "[a](../no-such-file.ts)\n");
    onTestFinished(() => rmSync(path.join(ROOT, page)));
    const { failed, all } = await run`make site`;
    expect(all).toContain(`${page} is not in the navigation`);
    expect(all).toContain(`${page} links to ../no-such-file.ts, which does not exist`);
    expect(failed).toBe(true);
});
