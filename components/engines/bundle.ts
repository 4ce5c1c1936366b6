// Makes one file of each program that pods run, and of each database's driver. The npm package contains the results (scripts/build.ts). A
// checkout bundles a program when it is needed, and keeps the result until a source or a package changes.

import type * as esbuild from "esbuild";
import { createHash } from "crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "fs";
import { createRequire, isBuiltin } from "module";
import * as path from "path";
import { brotliCompressSync } from "zlib";

/** The root of the checkout, or of the package's compiled code. */
const ROOT = path.resolve(__dirname, "../..");

/** The drivers. Each is a file of its own, which an engine's programs share. So it is in only one ConfigMap. */
export const DRIVERS = ["mysql2", "pg", "mongodb"] as const;
export type Driver = (typeof DRIVERS)[number];

/**
 * Optional parts of the drivers. mysql2 loads the first two only for Amazon's certificates and for East Asian character sets, and they are
 * more than half of its size. pg and mongodb load the others only on request.
 */
const UNUSED = [
    ...["aws-ssl-profiles", "./tables/*", "pg-native", "pg-cloudflare"],
    ...["kerberos", "snappy", "socks", "gcp-metadata", "mongodb-client-encryption"],
    ...["@mongodb-js/zstd", "@aws-sdk/credential-providers"],
];

export interface Bundle {
    /** A CommonJS module that has the code in compressed form. Other releases of Node.js may compress it differently. */
    readonly text: string;
    /** The hash of the code. It is the same on every machine, because another value would restart the members. */
    readonly hash: string;
}

/** Git for Windows ends each line with CRLF. */
export const readText = (file: string): string =>
    readFileSync(file, "utf8").replaceAll("\r\n", "\n");

export const hashOf = (text: string): string => createHash("sha256").update(text).digest("hex");

/** Where the package has the bundle of a source, from its root. A source is a driver, or the path of a folder with `main.ts`. */
export function packagedFile(source: string): string {
    const name = path.isAbsolute(source) ? path.relative(ROOT, source) : source;
    return `components/bundles/${name.replaceAll(path.sep, ".")}.json`;
}

export function bundleOf(source: string): Bundle {
    const packaged = path.join(ROOT, packagedFile(source));
    if (existsSync(packaged)) return JSON.parse(readText(packaged)) as Bundle;
    const file = path.join(ROOT, "node_modules/.cache/quorum", `${hashOf(ROOT + source)}.json`);
    const kept = existsSync(file) ? (JSON.parse(readText(file)) as Built) : undefined;
    const built = kept?.key === keyOf(kept?.sources ?? []) ? kept : keep(file, build(source));
    return { text: built.text, hash: built.hash };
}

interface Built extends Bundle {
    /** The files in the bundle, and the hash of Quorum's own ones. */
    readonly sources: readonly string[];
    readonly key: string;
}

const keyOf = (sources: readonly string[]): string =>
    hashOf(
        ["components/engines/bundle.ts", "package-lock.json", ...sources]
            .filter((file) => !file.includes("node_modules/"))
            .map((file) => path.join(ROOT, file))
            .map((file) => (existsSync(file) ? readText(file) : ""))
            .join("\0"),
    );

function keep(file: string, built: Built): Built {
    try {
        mkdirSync(path.dirname(file), { recursive: true });
        // Other runs read it at any time.
        writeFileSync(`${file}.${process.pid}`, JSON.stringify(built));
        renameSync(`${file}.${process.pid}`, file);
    } catch {
        // A read-only checkout bundles in every run.
    }
    return built;
}

/** Bundles a source, also if a result was kept. */
export function build(source: string): Built {
    const { buildSync } = createRequire(__filename)("esbuild") as typeof esbuild;
    const { outputFiles, metafile } = buildSync({
        absWorkingDir: ROOT,
        ...(path.isAbsolute(source)
            ? { entryPoints: [path.join(source, "main.ts")], external: [...DRIVERS] }
            : {
                  stdin: { contents: `module.exports = require("${source}")`, resolveDir: ROOT },
                  external: UNUSED,
                  // These tables of international domain names are a third of mongodb. Its URL parser needs them only for schemes like http.
                  alias: { tr46: "node:url" },
              }),
        bundle: true,
        platform: "node",
        target: "node26",
        minify: true,
        metafile: true,
        write: false,
    });
    if (path.isAbsolute(source)) checkImports(source, metafile);
    const sources = Object.keys(metafile.inputs);
    const packages = sources.flatMap(
        (file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? [],
    );
    const code = outputFiles[0]!.text + [...new Set(packages)].sort().map(licenceOf).join("");
    return { text: compressed(code), hash: hashOf(code), sources, key: keyOf(sources) };
}

/** A pod has a driver as one file, so a program cannot import a part of it. */
function checkImports(source: string, { outputs }: esbuild.Metafile): void {
    const missing = Object.values(outputs)
        .flatMap(({ imports }) => imports)
        .find((each) => !isBuiltin(each.path) && !DRIVERS.includes(each.path as Driver));
    if (missing) throw new Error(`${source} imports ${missing.path}, which pods do not have`);
}

/** The licence of a bundled package, as a comment. */
function licenceOf(folder: string): string {
    const files = readdirSync(path.resolve(ROOT, folder)).filter((file) =>
        /^licen[cs]e/i.test(file),
    );
    const texts = files.map((file) => readText(path.resolve(ROOT, folder, file)));
    const lines = [folder.split("node_modules/").at(-1)!, ...texts.join("").split("\n")];
    return lines.map((line) => `// ${line}\n`).join("");
}

/** Pulumi's state has each ConfigMap three times, and compressed code takes a third of the room. */
function compressed(code: string): string {
    const bytes = `Buffer.from("${brotliCompressSync(code).toString("base64")}", "base64")`;
    return `// Quorum's code for pods and the licences of its packages, compressed with Brotli.
module._compile(require("node:zlib").brotliDecompressSync(${bytes}).toString(), __filename);
`;
}
