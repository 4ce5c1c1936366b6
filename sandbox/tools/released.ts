// Sources of binaries that somebody else has compiled: the maker, Debian, and conda-forge.

import { createHash } from "node:crypto";
import { chmodSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { basename, join } from "node:path";
import { run, succeeds } from "../command.js";
import { hasMicromamba, installCommand } from "../conda.js";
import { SandboxError } from "../failure.js";
import { ensurePackages } from "../packages.js";
import type { Order, Source } from "./source.js";

/** A file of a release: a binary, or an archive with binaries. */
export interface Download {
    readonly url: string;
    /** URL of its SHA-256 sum: alone, or in a list as `sha256sum` prints it. */
    readonly sums: string;
    /** The binary's name, if the file has another. */
    readonly saveAs?: string;
}

/** curl obeys the machine's proxy, and the `fetch` of Node.js does not. */
const CURL = ["--silent", "--show-error", "--fail", "--location", "--connect-timeout", "5"];

/** The maker's release. `further` are binaries that only the release has. A wrong sum is an error, and no reason to try the next source. */
export const downloaded = (
    files: readonly Download[],
    further: readonly string[] = [],
): Source => ({
    title: "its maker's release",
    seconds: 20,
    isAvailable: () => succeeds("curl", [...CURL, "--max-time", "15", files[0]!.sums]),
    install: async (order) => {
        for (const file of files) await download(file, order.work);
        collect({ ...order, binaries: [...order.binaries, ...further] }, order.work);
    },
});

async function download(
    { url, sums, saveAs = basename(url) }: Download,
    folder: string,
): Promise<void> {
    const file = join(folder, saveAs);
    await run("curl", [...CURL, "--retry", "3", "--output", file, url]);
    const lines = (await run("curl", [...CURL, "--retry", "3", sums])).trim().split("\n");
    const [published] =
        lines
            .map((line) => line.trim().split(/\s+\*?/))
            .find(([, name = url]) => basename(name) === basename(url)) ?? [];
    if (createHash("sha256").update(readFileSync(file)).digest("hex") !== published) {
        throw new SandboxError(
            `${url} does not have the sum that ${sums} names, so it was not installed. Run this again.`,
        );
    }
    if (/\.(tgz|tar\.gz)$/.test(url))
        await run("tar", [
            "--extract",
            "--no-same-owner",
            `--file=${file}`,
            `--directory=${folder}`,
        ]);
}

/** Packages of conda-forge. Its version of a tool may be older than the maker's. */
export const fromConda = (version: string, ...packages: readonly string[]): Source => ({
    title: `conda-forge's ${version}`,
    seconds: 10,
    isAvailable: () => Promise.resolve(hasMicromamba()),
    install: async (order) => {
        const prefix = join(order.work, "packages");
        const [program, ...words] = installCommand(
            prefix,
            packages.map((name) => `${name}=${version}`),
        );
        await run(program!, words);
        collect(order, join(prefix, "bin"));
    },
});

/** A package of a Debian release, which need not be the machine's. It is unpacked, and not installed. */
export const fromDebian = (suite: string, name: string): Source => ({
    title: `Debian ${suite}`,
    seconds: 15,
    isAvailable: () => Promise.resolve(true),
    install: async (order) => {
        await ensurePackages();
        await run("mmdebstrap", [
            "--variant=extract",
            '--aptopt=Acquire::Check-Valid-Until "false"',
            `--include=${name}`,
            suite,
            order.work,
        ]);
        collect(order, join(order.work, "usr/bin"));
    },
});

/** Moves the binaries from anywhere below a folder to the output. */
function collect({ name, binaries, output }: Order, folder: string): void {
    const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
    for (const binary of binaries) {
        const found = entries.find((entry) => entry.isFile() && entry.name === binary);
        if (!found) throw new SandboxError(`The package of ${name} has no file ${binary}.`);
        renameSync(join(found.parentPath, binary), join(output, binary));
        chmodSync(join(output, binary), 0o755);
    }
}
