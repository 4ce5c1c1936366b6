// Builds the npm package: the compiled program with components/ and automation/, the command `quorum`, and the scripts that the components
// read at run time. The output is CommonJS, which both CommonJS and ES module programs can load. With `import` they see the same names.

import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { parse, stringify } from "yaml";
import { ENGINES } from "../components/engines";
import { build, packagedFile } from "../components/engines/bundle";
import { sourceOf } from "../components/engines/files";
import { bundleClient, bundleCommand, bundleZod } from "./bundle-libraries";
import { withComments } from "./describe-keys";
import { NOTICES, noticesOf } from "./notices";

/** The programs that pods run, and the drivers. */
const BUNDLED = Object.values(ENGINES).flatMap((engine) => [
    ...(["agent", "jobs", "certificates", "backup"] as const).map((program) =>
        sourceOf(engine, program),
    ),

    ...(engine.driver ? [engine.driver] : []),
]);

const { values } = parseArgs({
    options: {
        outDir: { type: "string", default: "dist" },
        // Writes PulumiPlugin.yaml. `npm pack` sets this, and removes the file afterwards.
        plugin: { type: "boolean", default: false },
    },
});

// Otherwise the package would contain the output of source files that no longer exist.
for (const folder of ["automation", "cli", "components"]) {
    rmSync(join(values.outDir, folder), { recursive: true, force: true });
}
execFileSync("node_modules/.bin/tsc", ["-p", "tsconfig.build.json", "--outDir", values.outDir], {
    stdio: "inherit",
});
const spec = join(values.outDir, "components/specification/spec.d.ts");
writeFileSync(spec, withComments(readFileSync(spec, "utf8")));
cpSync("components", join(values.outDir, "components"), {
    recursive: true,
    filter: (file) => !/\.(ts|md)$/.test(file),
});
const bundled = [
    ...bundleClient(join(values.outDir, "components", "running")),
    ...bundleZod(join(values.outDir, "components")),
];
mkdirSync(join(values.outDir, "components/bundles"));
for (const source of new Set(BUNDLED)) {
    const { text, hash, sources } = build(source);
    writeFileSync(join(values.outDir, packagedFile(source)), JSON.stringify({ text, hash }));
    bundled.push(...sources);
}
void bundleCommand(join(values.outDir, "cli")).then((files) => {
    writeFileSync(join(values.outDir, NOTICES), noticesOf([...bundled, ...files]));
});

// This file makes the package a Pulumi plugin. It is not checked in, because `pulumi plugin install` refuses a folder that has both
// Pulumi.yaml and PulumiPlugin.yaml.
if (values.plugin) {
    const { requiredPulumiVersion } = parse(readFileSync("Pulumi.yaml", "utf8")) as object & {
        requiredPulumiVersion: string;
    };
    const runtime = { name: "nodejs", options: { typescript: false } };
    writeFileSync("PulumiPlugin.yaml", stringify({ runtime, requiredPulumiVersion }));
}
