// The programs of the benchmarks, and the CLI that runs them. It is the CLI that the tests use.
import { execa } from "execa";
import { rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { preparePulumi } from "../sandbox/index.js";

/** Quorum's program. */
export const QUORUM = resolve(import.meta.dirname, "..");
/** A program that registers the resources that a file lists. */
export const HAND_WRITTEN = resolve(import.meta.dirname, "hand-written");
/** A program with a given number of clusters. */
export const MANY = resolve(import.meta.dirname, "many");

/** Runs the CLI in the folder of a program. Resolves to the duration in milliseconds. If the command fails, throws its output. */
export async function pulumi(folder: string, ...args: string[]): Promise<number> {
    const { pulumi: cli, env } = await preparePulumi();
    const started = performance.now();
    const result = await execa(cli, [...args, "--non-interactive", "--color", "never"], {
        cwd: folder,
        env,
        all: true,
        reject: false,
    });
    if (result.failed) {
        throw new Error(`"pulumi ${args.join(" ")}" failed:\n${result.all}`);
    }
    return performance.now() - started;
}

/**
 * Deletes the settings that the CLI writes beside a program for a stack. They contain the salt of the passphrase. A recreated sandbox has
 * another passphrase, and with the old salt no stack of that name could be created.
 */
export function forgetSettings(folder: string, stack: string): void {
    rmSync(join(folder, `Pulumi.${stack}.yaml`), { force: true });
}
