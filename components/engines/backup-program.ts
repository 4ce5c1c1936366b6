// An engine's backup program as the one file that pods run. The npm package contains that file (build.ts). A checkout bundles it when it is
// needed. This file is not part of the program.

import { existsSync } from "fs";
import * as path from "path";
import { bundle, readText } from "./bundle";

/** The name of the file, in the engine's folder of the package and in the ConfigMap. */
export const ARCHIVE_FILE = "archive.js";

/** The program of the engine in this folder. */
export function archiveProgram(engineFolder: string): string {
    const packaged = path.join(engineFolder, ARCHIVE_FILE);
    return existsSync(packaged)
        ? readText(packaged)
        : bundle(path.join(engineFolder, "pod/backup/main.ts"));
}

/** The script of the container with the database's programs. */
export const runnerScript = (): string =>
    readText(path.join(__dirname, "../pod/scripts/runner.sh"));
