// The agent (agent/) as the one file that members' pods run. The npm package contains that file (build.ts). A checkout bundles it when it
// is needed, and keeps the result until a source or a package changes.

import { createHash } from "crypto";
import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from "fs";
import * as path from "path";
import { bundle, readText, ROOT } from "../bundle";

/** The name of the file, in the package and in the ConfigMap. */
export const AGENT_FILE = "agent.js";

const SOURCES = path.join(__dirname, "pod/agent");

/** The text of the program. It is the same on every machine, because another text would restart the members. */
export function agentProgram(): string {
    const packaged = path.join(__dirname, AGENT_FILE);
    if (existsSync(packaged)) return readText(packaged);
    const sources = readdirSync(SOURCES, { recursive: true, encoding: "utf8" })
        .filter((file) => file.endsWith(".ts"))
        .map((file) => path.join(SOURCES, file));
    const hash = createHash("sha256");
    const tools = ["components/engines/bundle.ts", "package-lock.json"].map((file) =>
        path.join(ROOT, file),
    );
    for (const file of [...tools, ...sources.sort()]) {
        hash.update(readText(file));
    }
    const kept = path.join(ROOT, "node_modules/.cache/quorum", `agent-${hash.digest("hex")}.js`);
    if (existsSync(kept)) return readText(kept);
    const program = bundle(path.join(SOURCES, "main.ts"));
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
