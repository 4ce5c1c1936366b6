// An engine's backup program as the one file that pods run. The npm package contains that file (build.ts). A checkout bundles it when it is
// needed. This file is not part of the program.

import type * as esbuild from "esbuild";
import { existsSync, readFileSync } from "fs";
import { createRequire } from "module";
import * as path from "path";

/** The name of the file, in the engine's folder of the package and in the ConfigMap. */
export const ARCHIVE_FILE = "archive.js";

/** Git for Windows ends each line with CRLF. */
const read = (file: string): string => readFileSync(file, "utf8").replaceAll("\r\n", "\n");

/** The program of the engine in this folder. Its text is the same on every machine. */
export function archiveProgram(engineFolder: string): string {
    const packaged = path.join(engineFolder, ARCHIVE_FILE);
    if (existsSync(packaged)) return read(packaged);
    const { buildSync } = createRequire(__filename)("esbuild") as typeof esbuild;
    const { outputFiles } = buildSync({
        absWorkingDir: engineFolder,
        entryPoints: ["archive/main.ts"],
        bundle: true,
        platform: "node",
        target: "node20",
        write: false,
    });
    return outputFiles[0]!.text;
}

/** The script of the container with the database's programs. */
export const runnerScript = (): string => read(path.join(__dirname, "runner.sh"));
