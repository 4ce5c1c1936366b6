// The folder of a release's files, and the programs that work on them.

import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";

export const FOLDER = resolve("release");

/** Returns the program's output. Throws if it fails. */
export function run(cwd: string, program: string, ...args: string[]): string {
    console.log(`$ ${program} ${args.join(" ")}`);
    return execFileSync(program, args, {
        cwd,
        encoding: "utf8",
        stdio: ["ignore", "pipe", "inherit"],
        maxBuffer: Infinity,
    });
}

/** The path of the package. */
export const tarball = (): string =>
    join(
        FOLDER,
        readdirSync(FOLDER).find((file) => file.endsWith(".tgz"))!,
    );
