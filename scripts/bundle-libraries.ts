// Puts two libraries into the package, each as one file. The Kubernetes client is 850 ES modules, and loading them costs every preview more
// than a second. As one file, zod loads in half of the time (make bench ARGS=preview). Each function returns the files that it has bundled.

import { buildSync, transformSync } from "esbuild";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { NOTICES } from "./notices";

const CLIENT = "@kubernetes/client-node";
const IMPORT = `import("${CLIENT}")`;
const BUNDLE = "kubernetes-client.js";

/** The two forms of use: `const { A, B } = await import(CLIENT)` and `(await import(CLIENT)).A`. */
const USE = new RegExp(
    `(?:\\{([\\w\\s,]+)\\} = await )?import\\("${CLIENT}"\\)(?:\\)\\.(\\w+))?`,
    "g",
);

/** Writes the bundle into a folder of compiled files, and makes these files load the bundle. */
export function bundleClient(folder: string): string[] {
    const [names, words] = [new Set<string>(), new Set<string>()];
    for (const file of readdirSync(folder).filter((name) => name.endsWith(".js"))) {
        const code = readFileSync(join(folder, file), "utf8");
        code.match(/\w+/g)!.forEach((word) => words.add(word));
        for (const [, several, one] of code.matchAll(USE)) {
            const used = (several ?? one)?.match(/\w+/g);
            if (!used) throw new Error(`${file} must name the parts of ${CLIENT} that it imports.`);
            used.forEach((name) => names.add(name));
        }
        writeFileSync(join(folder, file), code.replaceAll(IMPORT, `require("./${BUNDLE}")`));
    }
    names.delete("KubeConfig");
    // The client's index would add WebSockets and tar.
    return writeBundle(
        join(folder, BUNDLE),
        CLIENT,
        `export { KubeConfig } from "${CLIENT}/dist/config.js";
        export { ${[...names].join()} } from "${CLIENT}/dist/gen/index.js";`,
        (code) => withOnlyRequests(code, words),
    );
}

/** Removes the methods for all other requests, which are two thirds of the client. A bundler removes no methods. */
function withOnlyRequests(code: string, used: ReadonlySet<string>): string {
    const requests = new Set(code.match(/(?<=^ {2})\w+(?=WithHttpInfo\()/gm));
    const methods = /^ {2}(?:async )?(\w+?)(?:WithHttpInfo)?\(.*\{\n(?: {4}.*\n)* {2}\}\n/gm;
    return code.replaceAll(methods, (method, name: string) =>
        requests.has(name) && !used.has(name) ? "" : method,
    );
}

/** Writes zod into a folder, and makes the compiled files in and below that folder load it. */
export function bundleZod(folder: string): string[] {
    const bundle = join(folder, "zod.js");
    const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
    for (const file of names
        .filter((name) => name.endsWith(".js"))
        .map((name) => join(folder, name))) {
        const path = `./${relative(dirname(file), bundle)}`;
        writeFileSync(
            file,
            readFileSync(file, "utf8").replace('require("zod")', `require("${path}")`),
        );
    }
    return writeBundle(bundle, "zod", 'export { z } from "zod";');
}

/** Writes the command `quorum` with its libraries into a folder. */
export async function bundleCommand(folder: string): Promise<string[]> {
    const { bundle } = createRequire(__filename)("../cli/bundle.cjs") as {
        bundle: () => Promise<{ code: string; files: string[] }>;
    };
    const { code, files } = await bundle();
    writeFileSync(join(folder, "quorum.js"), code);
    return files;
}

function writeBundle(
    outfile: string,
    library: string,
    contents: string,
    prune = (code: string) => code,
): string[] {
    const { metafile, outputFiles } = buildSync({
        stdin: { contents, resolveDir: __dirname },
        write: false,
        alias: { undici: join(__dirname, "no-undici.cjs") },
        bundle: true,
        metafile: true,
        platform: "node",
        format: "cjs",
        target: "node26",
        logLevel: "error",
    });
    const banner = `// Parts of ${library} and its dependencies, bundled. See dist/${NOTICES}.`;
    writeFileSync(
        outfile,
        transformSync(prune(outputFiles[0]!.text), { banner, minifyWhitespace: true }).code,
    );
    return Object.keys(metafile.inputs);
}
