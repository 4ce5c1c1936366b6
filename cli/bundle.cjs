// Makes one file of the command `quorum`, for the package and for a checkout.

const { createHash } = require("node:crypto");
const { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } = require("node:fs");
const Module = require("node:module");
const path = require("node:path");

const ROOT = path.resolve(__dirname, "..");

/** Only the client's kubeconfig and WebSockets are used. Its generated part would be three quarters of the file, and of the time to start. */
const WITHOUT_GENERATED_CLIENT = {
    name: "without-generated-client",
    setup(build) {
        const replace = (filter, contents) =>
            build.onLoad({ filter }, (file) => ({ contents, resolveDir: path.dirname(file.path) }));
        replace(/client-node.dist.index\.js$/, 'export * from "./config.js"');
        replace(
            /client-node.dist.gen.index\.js$/,
            'export * from "./configuration.js"; export * from "./servers.js"',
        );
    },
};

/** Resolves to the code, and the files in it. */
exports.bundle = async () => {
    const { outputFiles, metafile } = await require("esbuild").build({
        plugins: [WITHOUT_GENERATED_CLIENT],
        absWorkingDir: ROOT,
        entryPoints: ["cli/main.ts"],
        alias: { undici: "./scripts/no-undici.cjs" },
        bundle: true,
        platform: "node",
        target: "node26",
        minifyWhitespace: true,
        metafile: true,
        write: false,
        logLevel: "error",
    });
    return { code: outputFiles[0].text, files: Object.keys(metafile.inputs) };
};

const hashOf = (text) => createHash("sha256").update(text).digest("hex");
const textOf = (file) => (existsSync(file) ? readFileSync(file, "utf8") : "");
const keyOf = (sources) => hashOf(sources.map((file) => textOf(path.join(ROOT, file))).join("\0"));

/** The first line of the kept file is a comment with Quorum's own files in it, and their hash. */
async function keptOrNew(file) {
    const kept = textOf(file);
    const [key, ...known] = kept.slice("// ".length, kept.indexOf("\n")).split(" ");
    if (kept !== "" && key === keyOf(known)) return kept;
    const { code, files } = await exports.bundle();
    const own = files.filter((each) => !each.includes("node_modules/"));
    const sources = ["package-lock.json", "cli/bundle.cjs", ...own];
    const text = `// ${keyOf(sources)} ${sources.join(" ")}\n${code}`;
    try {
        mkdirSync(path.dirname(file), { recursive: true });
        // Other runs read it at any time.
        writeFileSync(`${file}.${process.pid}`, text);
        renameSync(`${file}.${process.pid}`, file);
    } catch {
        // A read-only checkout bundles in every run.
    }
    return text;
}

exports.runCheckout = async () => {
    const file = path.join(ROOT, "node_modules/.cache/quorum", `cli-${hashOf(ROOT)}.js`);
    new Module(file, module)._compile(await keptOrNew(file), file);
};
