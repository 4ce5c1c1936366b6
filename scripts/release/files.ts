// The folder of a release's files, and the programs that work on them.

import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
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

/** The path of the package. Ends the process if there is none. */
export function tarball(): string {
    const file = (existsSync(FOLDER) ? readdirSync(FOLDER) : []).find((name) =>
        name.endsWith(".tgz"),
    );
    if (file !== undefined) return join(FOLDER, file);
    console.error(
        "release/ has no package. Build it first: npm run release -- vVERSION OWNER/REPOSITORY",
    );
    process.exit(1);
}
