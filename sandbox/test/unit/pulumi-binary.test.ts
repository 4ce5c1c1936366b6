// The Pulumi CLI that the sandbox and the tests run. The package `pulumi` in node_modules is only for `npx pulumi` on a laptop.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { binary, pulumiBinary, userPath } from "../../tools.js";

const folder = mkdtempSync(join(tmpdir(), "quorum-path-"));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => vi.unstubAllEnvs());

/** A folder with a CLI that reports the newest version. */
function withPulumi(...path: string[]): string {
    const place = join(folder, ...path);
    mkdirSync(place, { recursive: true });
    writeFileSync(join(place, "pulumi"), "#!/bin/sh\necho v3.999.0\n", { mode: 0o755 });
    return place;
}

const ofPackages = withPulumi("node_modules", ".bin");
const ofUser = withPulumi("bin");

test("the CLI of the package `pulumi` is not used", async () => {
    vi.stubEnv("PATH", ofPackages);
    expect(await pulumiBinary()).toBe(binary("pulumi"));
});

test("the user's CLI is used, even if the package's CLI comes first in PATH", async () => {
    vi.stubEnv("PATH", [ofPackages, ofUser].join(delimiter));
    expect(await pulumiBinary()).toBe(join(ofUser, "pulumi"));
    expect(userPath()).toBe(ofUser);
});
