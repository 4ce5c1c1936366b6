// Puts the used parts of the Kubernetes client into the package, as one file. The client is 850 ES modules, and loading them costs every
// preview more than a second (make bench ARGS=preview).

import { buildSync } from "esbuild";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const CLIENT = "@kubernetes/client-node";
const IMPORT = `import("${CLIENT}")`;
const BUNDLE = "kubernetes-client.js";
const LICENCES = "kubernetes-client-licences.txt";

/** The two forms of use: `const { A, B } = await import(CLIENT)` and `(await import(CLIENT)).A`. */
const USE = new RegExp(
    `(?:\\{([\\w\\s,]+)\\} = await )?import\\("${CLIENT}"\\)(?:\\)\\.(\\w+))?`,
    "g",
);

/** Writes the bundle and its licences into a folder of compiled files, and makes these files load the bundle. */
export function bundleClient(folder: string): void {
    const names = new Set<string>();
    for (const file of readdirSync(folder).filter((name) => name.endsWith(".js"))) {
        const code = readFileSync(join(folder, file), "utf8");
        for (const [, several, one] of code.matchAll(USE)) {
            const used = (several ?? one)?.match(/\w+/g);
            if (!used) throw new Error(`${file} must name the parts of ${CLIENT} that it imports.`);
            used.forEach((name) => names.add(name));
        }
        writeFileSync(join(folder, file), code.replaceAll(IMPORT, `require("./${BUNDLE}")`));
    }
    names.delete("KubeConfig");
    const { metafile } = buildSync({
        stdin: {
            // The client's index would add WebSockets and tar.
            contents: `export { KubeConfig } from "${CLIENT}/dist/config.js";
                export { ${[...names].join()} } from "${CLIENT}/dist/gen/index.js";`,
            resolveDir: __dirname,
        },
        outfile: join(folder, BUNDLE),
        banner: { js: `// Parts of ${CLIENT} and its dependencies, bundled. See ${LICENCES}.` },
        bundle: true,
        minifyWhitespace: true,
        metafile: true,
        platform: "node",
        format: "cjs",
        target: "es2022",
        logLevel: "error",
    });
    writeFileSync(join(folder, LICENCES), licencesOf(Object.keys(metafile.inputs)));
}

/** The licence of each package that one of the files belongs to. */
function licencesOf(files: readonly string[]): string {
    const folders = files.flatMap(
        (file) => /.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? [],
    );
    const texts = [...new Set(folders)].sort().map((folder) => {
        const read = (file: string) => readFileSync(join(folder, file), "utf8");
        const { name, version, license, author } = JSON.parse(read("package.json")) as Record<
            "name" | "version" | "license",
            string
        > & { author?: unknown };
        const found = readdirSync(folder).filter((file) => /^(licen[cs]e|notice)/i.test(file));
        // Some packages name their licence only in package.json.
        const text = found.map(read).join("\n") || `Author: ${JSON.stringify(author)}\n`;
        return `==== ${name} ${version} (${license})\n\n${text}`;
    });
    return texts.join("\n");
}
