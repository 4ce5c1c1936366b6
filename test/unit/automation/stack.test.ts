// The CLI that the Automation API starts. npm's real wrapper stands in front of a script that imitates the CLI.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { withStack } from "../../../automation/stack.js";

const CLI = `#!/bin/bash
[[ $1 == version ]] && echo v3.265.0 && exit
[[ $1 != up ]] && echo {} && exit
trap 'echo interrupted > "$0.log"; exit 1' INT
echo started
for _ in {1..50}; do sleep 0.1; done
echo finished > "$0.log"`;

test("an abort reaches the CLI behind `npx pulumi`", async () => {
    const home = mkdtempSync(path.join(tmpdir(), "quorum-home-"));
    onTestFinished(() => {
        vi.unstubAllEnvs();
        rmSync(home, { recursive: true });
    });
    const cli = path.join(home, "versions/3.265.0/bin/pulumi");
    mkdirSync(path.dirname(cli), { recursive: true });
    writeFileSync(cli, CLI, { mode: 0o755 });
    vi.stubEnv("PULUMI_HOME", home);
    vi.stubEnv("PULUMI_VERSION", "3.265.0");
    vi.stubEnv("PATH", path.resolve("node_modules/.bin") + path.delimiter + process.env["PATH"]!);
    const stop = new AbortController();
    const update = withStack({}, "orders", (stack) =>
        stack.up({ signal: stop.signal, onOutput: () => stop.abort() }),
    );
    await expect(update).rejects.toThrow();
    expect(readFileSync(`${cli}.log`, "utf8")).toBe("interrupted\n");
});
