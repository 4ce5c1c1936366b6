// The logs of the running sandboxes. They are read from the disk, so a frozen API server or a node without power hides none.

import { execa } from "execa";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { stateDirectory } from "../places.js";
import { isStarted, startedSandboxes } from "./marks.js";
import { ON_KINE } from "./plan.js";
import { nodesOf } from "./registry.js";

/** Copies the logs of the control planes, nodes and pods to a new temporary folder. Resolves to it, or to undefined if no sandbox runs. */
export async function copyLogs(): Promise<string | undefined> {
    const sandboxes = [...startedSandboxes(), ...[ON_KINE].filter(isStarted)];
    if (sandboxes.length === 0) return undefined;
    const folders = [
        ...sandboxes.map(({ hub }) => join(hub.directory, "log")),
        ...sandboxes
            .flatMap(nodesOf)
            .flatMap(({ directory }) => [join(directory, "log"), join(directory, "var/log/pods")]),
    ].map((folder) => relative(stateDirectory(), folder));
    const copy = mkdtempSync(join(tmpdir(), "quorum-logs-"));
    // A kubelet may delete a log meanwhile. cp then names it, and copies the others.
    await execa("cp", ["--recursive", "--parents", ...folders, copy], {
        cwd: stateDirectory(),
        stderr: "inherit",
        reject: false,
    });
    return copy;
}
