// The agent (agent/) as the one file that members' pods run. The npm package contains that file (build.ts). A checkout bundles it when it
// is needed, and keeps the result until a source or a package changes.

import type * as esbuild from "esbuild";
import { createHash } from "crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "fs";
import { createRequire } from "module";
import * as path from "path";

/** The name of the file, in the package and in the ConfigMap. */
export const AGENT_FILE = "agent.js";

const ROOT = path.resolve(__dirname, "../../..");
const SOURCES = path.join(__dirname, "agent");

/** Git for Windows ends each line with CRLF. */
const read = (file: string): string => readFileSync(file, "utf8").replaceAll("\r\n", "\n");

/** The text of the program. It is the same on every machine, because another text would restart the members. */
export function agentProgram(): string {
    const packaged = path.join(__dirname, AGENT_FILE);
    if (existsSync(packaged)) return read(packaged);
    const sources = readdirSync(SOURCES, { recursive: true, encoding: "utf8" })
        .filter((file) => file.endsWith(".ts"))
        .map((file) => path.join(SOURCES, file));
    const hash = createHash("sha256");
    for (const file of [__filename, path.join(ROOT, "package-lock.json"), ...sources.sort()]) {
        hash.update(read(file));
    }
    const kept = path.join(ROOT, "node_modules/.cache/quorum", `agent-${hash.digest("hex")}.js`);
    if (existsSync(kept)) return read(kept);
    const program = bundle();
    try {
        mkdirSync(path.dirname(kept), { recursive: true });
        // Other runs read it at any time.
        writeFileSync(`${kept}.${process.pid}`, program);
        renameSync(`${kept}.${process.pid}`, kept);
    } catch {
        // A read-only checkout bundles in every run.
    }
    return program;
}

function bundle(): string {
    const { buildSync } = createRequire(__filename)("esbuild") as typeof esbuild;
    const { outputFiles, metafile } = buildSync({
        absWorkingDir: ROOT,
        entryPoints: [path.join(SOURCES, "main.ts")],
        bundle: true,
        platform: "node",
        target: "node20",
        minify: true,
        // The driver loads these only for Amazon's certificates and for East Asian character sets. They are more than half of its size.
        external: ["aws-ssl-profiles", "./tables/*"],
        metafile: true,
        write: false,
    });
    const packages = Object.keys(metafile.inputs).flatMap(
        (file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? [],
    );
    return outputFiles[0]!.text + [...new Set(packages)].sort().map(licenceOf).join("");
}

/** The licence of a bundled package, as a comment. */
function licenceOf(folder: string): string {
    const files = readdirSync(path.join(ROOT, folder)).filter((file) => /^licen[cs]e/i.test(file));
    const texts = files.map((file) => read(path.join(ROOT, folder, file)));
    const lines = [folder.split("node_modules/").at(-1)!, ...texts.join("").split("\n")];
    return lines.map((line) => `// ${line}\n`).join("");
}
