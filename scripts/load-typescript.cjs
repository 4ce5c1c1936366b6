// Loads the program's TypeScript, and keeps what it transpiled. Pulumi's own loader transpiles every file at every run, which
// is half of its time, and tsx costs a quarter more than this (make bench ARGS=preview). Types are checked by `npm run typecheck`.

const NOTHING_MAPPED = { version: 3, sources: [], names: [], mappings: "" };
// With it errors name the lines that were written. It must be there before the first file is loaded.
require("source-map-support").install({
    hookRequire: true,
    // The frames of packages name the lines of their JavaScript. Pulumi's source maps name files that do not exist, such as
    // node_modules/@pulumi/resource.ts.
    retrieveSourceMap: (file) =>
        /[\\/]node_modules[\\/]/.test(file) ? { url: file, map: NOTHING_MAPPED } : null,
});
// Pulumi takes two stacks for each resource, from errors without a message. To find the written lines of those took an eighth of a
// run.
const { prepareStackTrace: mapped } = Error;
if (mapped) {
    Error.prepareStackTrace = (error, frames) =>
        error.message === ""
            ? `${error.name}\n    at ${frames.join("\n    at ")}`
            : mapped(error, frames);
}
const { createHash } = require("node:crypto");
const { mkdirSync, readFileSync, renameSync, writeFileSync } = require("node:fs");
const { _extensions: extensions } = require("node:module");
const path = require("node:path");
const { version } = require("esbuild/package.json");

const CACHE = path.join(__dirname, "../node_modules/.cache/quorum", version);

function transpile(file) {
    const source = readFileSync(file, "utf8");
    // The source map has the file's name.
    const key = createHash("sha256").update(`${file}\n${source}`).digest("hex");
    const kept = path.join(CACHE, `${key}.js`);
    try {
        return readFileSync(kept, "utf8");
    } catch {
        const { code } = require("esbuild").transformSync(source, {
            loader: "ts",
            format: "cjs",
            target: "node26",
            sourcefile: file,
            sourcemap: "inline",
        });
        keep(kept, code);
        return code;
    }
}

/** Other runs read it at any time. Where nothing can be written, every run transpiles. */
function keep(file, code) {
    const written = `${file}.${process.pid}`;
    try {
        mkdirSync(CACHE, { recursive: true });
        writeFileSync(written, code);
        renameSync(written, file);
    } catch {
        // A read-only checkout.
    }
}

// The Kubernetes client is 850 ES modules, which take as long as the rest of the program. As one file it takes a fifth of that.
const CLIENT = "@kubernetes/client-node";
exports.importClient = async () => {
    const kept = path.join(CACHE, `client-${require(`${CLIENT}/package.json`).version}.js`);
    try {
        return require(kept);
    } catch {
        const { outputFiles } = require("esbuild").buildSync({
            stdin: { contents: `export * from "${CLIENT}"`, resolveDir: __dirname },
            bundle: true,
            alias: { undici: path.join(__dirname, "no-undici.cjs") },
            minifyWhitespace: true,
            write: false,
            platform: "node",
            format: "cjs",
            target: "node26",
            logLevel: "error",
        });
        keep(kept, outputFiles[0].text);
        return import(CLIENT);
    }
};
const IMPORT_CLIENT = `require(${JSON.stringify(__filename)}).importClient()`;

extensions[".ts"] = (module, file) =>
    module._compile(transpile(file).replaceAll(`import("${CLIENT}")`, IMPORT_CLIENT), file);
