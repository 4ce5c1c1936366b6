// `make up` and `make bench` run in tsx, and the tests in vitest. Only tsx has the defect that sandbox/commonjs avoids.
import { execa } from "execa";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { bundleOf } from "../../commonjs/index.js";

const filesWith = async (text: string, ...places: string[]) =>
    (await execa("git", ["grep", "-l", text, "--", ...places], { lines: true })).stdout;

test("an ES module in tsx gets the same bundle as the tests", async () => {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-tsx-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [file, source] = [
        path.join(folder, "main.mts"),
        path.resolve("sandbox/commonjs/index.js"),
    ];
    writeFileSync(file, `import { bundleOf } from "${source}"; console.log(bundleOf("pg").hash);`);
    const { stdout } = await execa(process.execPath, ["--import=tsx", file]);
    expect(stdout).toBe(bundleOf("pg").hash);
});

test("only test files and sandbox/commonjs import a file that needs __dirname", async () => {
    const needing = await filesWith("__dirname", "components");
    const modules = await filesWith(
        "components/",
        "bench",
        "sandbox",
        "test",
        ":!*.test.ts",
        ":!sandbox/commonjs",
    );
    const importers = modules.filter((file) =>
        [...readFileSync(file, "utf8").matchAll(/ from "(\..*)\.js";/g)].some(([, name]) =>
            needing.includes(path.join(path.dirname(file), `${name!}.ts`)),
        ),
    );
    expect(importers).toEqual([]);
});
