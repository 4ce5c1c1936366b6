// Builds the npm package: the compiled program with components/ and automation/, and the scripts that the components read at run time. The
// output is CommonJS, which both CommonJS and ES module programs can load. With `import` they see the same names.

import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { parse, stringify } from "yaml";
import { ARCHIVE_FILE, archiveProgram } from "../components/engines/backup-program";
import { AGENT_FILE, agentProgram } from "../components/engines/mysql/agent-program";
import { bundleClient, bundleZod } from "./bundle-libraries";
import { withComments } from "./describe-keys";

const ENGINES = join("components", "engines");
const MYSQL = join(ENGINES, "mysql");
/** The folders of the engines that have a backup program. */
const BACKED_UP = readdirSync(ENGINES)
    .map((name) => join(ENGINES, name))
    .filter((folder) => existsSync(join(folder, "pod/backup/main.ts")));

const { values } = parseArgs({
    options: {
        outDir: { type: "string", default: "dist" },
        // Writes PulumiPlugin.yaml. `npm pack` sets this, and removes the file afterwards.
        plugin: { type: "boolean", default: false },
    },
});

// Otherwise the package would contain the output of source files that no longer exist.
for (const folder of ["automation", "components"]) {
    rmSync(join(values.outDir, folder), { recursive: true, force: true });
}
execFileSync("npx", ["tsc", "-p", "tsconfig.build.json", "--outDir", values.outDir], {
    stdio: "inherit",
});
const spec = join(values.outDir, "components/specification/spec.d.ts");
writeFileSync(spec, withComments(readFileSync(spec, "utf8")));
cpSync("components", join(values.outDir, "components"), {
    recursive: true,
    filter: (file) =>
        !file.endsWith(".ts") && !BACKED_UP.map((folder) => join(folder, "pod")).includes(file),
});
bundleClient(join(values.outDir, "components", "running"));
bundleZod(join(values.outDir, "components"));
writeFileSync(join(values.outDir, MYSQL, AGENT_FILE), agentProgram());
for (const folder of BACKED_UP) {
    writeFileSync(join(values.outDir, folder, ARCHIVE_FILE), archiveProgram(resolve(folder)));
}

// This file makes the package a Pulumi plugin. It is not checked in, because `pulumi plugin install` refuses a folder that has both
// Pulumi.yaml and PulumiPlugin.yaml.
if (values.plugin) {
    const { requiredPulumiVersion } = parse(readFileSync("Pulumi.yaml", "utf8")) as object & {
        requiredPulumiVersion: string;
    };
    const runtime = { name: "nodejs", options: { typescript: false } };
    writeFileSync("PulumiPlugin.yaml", stringify({ runtime, requiredPulumiVersion }));
}
