// Downloads of tools, from files in place of a maker's server. No test reaches the real releases.
import { execa } from "execa";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createHash } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { downloaded } from "../../tools/released.js";

const folder = mkdtempSync(join(tmpdir(), "quorum-release-"));
afterAll(() => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, "tool"));
writeFileSync(join(folder, "tool/tool"), "#!/bin/sh\necho runs\n");
await execa("tar", ["-czf", "tool.tgz", "tool"], { cwd: folder });

const sumOf = (file: string) =>
    createHash("sha256")
        .update(readFileSync(join(folder, file)))
        .digest("hex");
const WRONG = "0".repeat(64);
const sourceOf = (file: string, sums = "sums") =>
    downloaded([{ url: `file://${folder}/${file}`, sums: `file://${folder}/${sums}` }]);

function install(file: string, sums: string) {
    writeFileSync(join(folder, "sums"), sums);
    const [work, output] = [mkdtempSync(`${folder}/work`), mkdtempSync(`${folder}/output`)];
    return {
        output,
        done: sourceOf(file).install({
            name: "tool",
            version: "1",
            binaries: ["tool"],
            work,
            output,
        }),
    };
}

test.each([
    ["tool/tool", sumOf("tool/tool")],
    ["tool.tgz", `${WRONG}  other-tool.tgz\n${sumOf("tool.tgz")} *./tool.tgz\n`],
])("%s is installed with its published sum", async (file, sums) => {
    const { output, done } = install(file, sums);
    await done;
    expect((await execa(join(output, "tool"))).stdout).toBe("runs");
});

test.each([
    ["wrong", `${WRONG}  tool.tgz`],
    ["that of another file", `${sumOf("tool.tgz")}  other.tgz`],
    ["empty", ""],
])("nothing is installed if the sum is %s", async (_, sums) => {
    const { output, done } = install("tool.tgz", sums);
    await expect(done).rejects.toThrow("does not have the sum");
    expect(readdirSync(output)).toEqual([]);
});

test("a release is available only if its sums can be read", async () => {
    expect(await sourceOf("tool.tgz", "tool.tgz").isAvailable()).toBe(true);
    expect(await sourceOf("tool.tgz", "missing").isAvailable()).toBe(false);
});
