// What a Python program needs: Pulumi's SDKs from PyPI, and the SDK that Pulumi generates from the plugin's schema.
import { execa } from "execa";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { withLock } from "../../sandbox/lock.js";
import { cacheDirectory } from "../../sandbox/places.js";
import { binary, ensureTools } from "../../sandbox/tools.js";

/** The version of the machine's Python; `undefined` if it has none. */
export async function pythonVersion(): Promise<string | undefined> {
    const { failed, stdout } = await execa("python3", ["--version"], { reject: false });
    return failed ? undefined : stdout;
}

/** Installs pinned requirements into the cache, unless they are there. Resolves to their folder, for PYTHONPATH. */
export async function installRequirements(file: string, python: string): Promise<string> {
    const key = createHash("sha256").update(python).update(readFileSync(file)).digest("hex");
    const folder = cacheDirectory("python", key.slice(0, 16));
    await withLock(`${folder}.lock`, async () => {
        if (existsSync(folder)) return;
        const unfinished = `${folder}.unfinished`;
        rmSync(unfinished, { recursive: true, force: true });
        await execa("python3", ["-m", "pip", "install", "--target", unfinished, "-r", file]);
        renameSync(unfinished, folder);
    });
    return folder;
}

/** Writes the SDK for a schema into a folder. */
export async function generateSdk(schema: string, folder: string): Promise<void> {
    await ensureTools(["pulumi-python-sdk"], console.log);
    const { stdout } = await execa(binary("pulumi-python-sdk"), { input: schema });
    for (const [name, content] of Object.entries(
        JSON.parse(stdout) as Record<string, string | null>,
    )) {
        mkdirSync(dirname(join(folder, name)), { recursive: true });
        writeFileSync(join(folder, name), content ?? "", "base64");
    }
    // The SDK reads its version from this file. pip would write it, but would download its build tools in every run.
    const { version } = JSON.parse(schema) as { version: string };
    const installed = join(folder, `pulumi_quorum-${version}.dist-info`);
    mkdirSync(installed);
    writeFileSync(join(installed, "METADATA"), `Name: pulumi_quorum\nVersion: ${version}\n`);
}
