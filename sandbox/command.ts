// Calls of this machine's programs. A failure becomes one error message.

import { execa, type Options } from "execa";
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { SandboxError } from "./failure.js";

/** Runs a program and returns its standard output. Throws SandboxError if it fails. */
export async function run(
    program: string,
    args: readonly string[],
    options: Options = {},
): Promise<string> {
    const done = await execa(program, args, { ...options, reject: false, all: true });
    if (done.failed) {
        const said = String(done.all ?? "").trim();
        const last = said === "" ? (done.shortMessage ?? "it printed nothing") : tail(said);
        throw new SandboxError(`"${[program, ...args].join(" ").slice(0, 200)}" failed: ${last}`);
    }
    return String(done.stdout ?? "");
}

/** True if the program ends with exit code 0. */
export async function succeeds(program: string, args: readonly string[]): Promise<boolean> {
    const done = await execa(program, args, { reject: false, stdio: "ignore" });
    return !done.failed;
}

/** True if this user may run the file. */
export function isExecutable(file: string): boolean {
    try {
        accessSync(file, constants.X_OK);
        return true;
    } catch {
        return false;
    }
}

export function findOnPath(name: string, path = process.env["PATH"] ?? ""): string | undefined {
    const folders = path.split(delimiter).filter((folder) => folder !== "");
    return folders.map((folder) => join(folder, name)).find(isExecutable);
}

function tail(text: string): string {
    return text.split("\n").slice(-4).join(" | ");
}
