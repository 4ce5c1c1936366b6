// tar, in the program's own container.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync } from "node:fs";
import { text } from "node:stream/consumers";
import { openFolder, pathOf } from "./shared-files";

/** Starts tar in a folder. It gets the open folder, because the other container could replace its name by a link. */
export function tarIn(folder: string, ...words: readonly string[]) {
    const descriptor = openFolder(folder);
    try {
        const stdio = ["pipe", "pipe", "pipe", descriptor] as const;
        return spawn("tar", [`--directory=${pathOf(3)}`, ...words], { stdio: [...stdio] });
    } finally {
        closeSync(descriptor);
    }
}

export async function succeeded(tar: ReturnType<typeof spawn>): Promise<void> {
    const [errors, ending] = await Promise.all([text(tar.stderr!), once(tar, "close")]);
    if (ending[0] !== 0) throw new Error(errors.split("\n")[0] || "tar was killed");
}
