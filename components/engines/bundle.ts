// Makes one file of a program that pods run, with the packages that it imports. Only a checkout does that: the npm package has the results.

import type * as esbuild from "esbuild";
import { readdirSync, readFileSync } from "fs";
import { createRequire } from "module";
import * as path from "path";

/** The root of the checkout. */
export const ROOT = path.resolve(__dirname, "../..");

/** Git for Windows ends each line with CRLF. */
export const readText = (file: string): string =>
    readFileSync(file, "utf8").replaceAll("\r\n", "\n");

/**
 * Optional parts of the drivers. mysql2 loads the first two only for Amazon's certificates and for East Asian character sets, and they are
 * more than half of its size. pg loads the others only on request.
 */
const UNUSED = ["aws-ssl-profiles", "./tables/*", "pg-native", "pg-cloudflare"];

/** The text of the program. It is the same on every machine. */
export function bundle(entry: string): string {
    const { buildSync } = createRequire(__filename)("esbuild") as typeof esbuild;
    const { outputFiles, metafile } = buildSync({
        absWorkingDir: ROOT,
        entryPoints: [entry],
        bundle: true,
        platform: "node",
        target: "node20",
        minify: true,
        external: UNUSED,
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
    const texts = files.map((file) => readText(path.join(ROOT, folder, file)));
    const lines = [folder.split("node_modules/").at(-1)!, ...texts.join("").split("\n")];
    return lines.map((line) => `// ${line}\n`).join("");
}
