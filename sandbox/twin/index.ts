// The twin: a second sandbox for tests that run beside those on the first. It lives in a network namespace of its own, so it has the same
// addresses as the first, and a test cannot tell them apart. It reaches no other machine, so its tools and images must be in the cache.

import { execa } from "execa";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { programDirectory, stateDirectory, TWIN } from "../places.js";

/** The command line that runs a command with the twin as its sandbox, and removes the twin afterwards. */
export const inTwin = (...command: string[]): [string, ...string[]] => [
    "env",
    `${TWIN.variable}=1`,
    ...["unshare", "--net", "--mount", process.execPath, "--import", "tsx"],
    join(programDirectory, "sandbox/twin/main.ts"),
    ...command,
];

/** Removes what a killed command has left of the twin. */
export async function removeTwin(): Promise<void> {
    if (!existsSync(stateDirectory() + TWIN.suffix)) return;
    const [program, ...args] = inTwin("true");
    await execa(program, args, { cwd: programDirectory });
}
