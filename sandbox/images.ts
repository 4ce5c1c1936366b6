// Builds the sandbox's container images, without a registry or a daemon. Each recipe gives one OCI archive, which the cache keeps by the
// recipe's hash.

import { build as bundle } from "esbuild";
import { execa } from "execa";
import { createHash } from "node:crypto";
import {
    chmodSync,
    copyFileSync,
    createReadStream,
    existsSync,
    linkSync,
    mkdirSync,
    readdirSync,
    renameSync,
    rmSync,
    statSync,
    symlinkSync,
    writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { run } from "./command.js";
import { hasMicromamba } from "./conda.js";
import { durationOf } from "./duration.js";
import { SandboxError } from "./failure.js";
import type { DebianRoot, FilesRoot, ImageRecipe, ProgramRoot } from "./images/recipe.js";
import { hashOf, hashOfData } from "./images/recipe.js";
import { withLock } from "./lock.js";
import { cacheDirectory } from "./places.js";
import type { Report } from "./tools.js";

/** A fixed time, so that the same content always has the same digest. */
const CREATED = "2026-01-01T00:00:00Z";

/** Folders that dpkg does not unpack. Documentation is a third of a small root file system. */
const LEFT_OUT = ["man", "doc", "info", "locale", "lintian", "bug"].map(
    (name) => `path-exclude=/usr/share/${name}/*`,
);

/** Path of a recipe's archive, whether it is built or not. */
export function archiveOf(recipe: ImageRecipe): string {
    return cacheDirectory("images", `${recipe.name}-${hashOf(recipe)}.tar`);
}

async function makeDebianRoot(root: DebianRoot, layer: string): Promise<void> {
    const hook = (lines: readonly string[]) => `set -eu; ${lines.join("; ")}`;
    await run("mmdebstrap", [
        "--mode=root",
        "--variant=essential",
        "--format=tar",
        '--aptopt=Acquire::Check-Valid-Until "false"',
        '--aptopt=APT::Install-Recommends "false"',
        ...LEFT_OUT.map((option) => `--dpkgopt=${option}`),
        `--include=${root.packages.join(",")}`,
        ...root.before.map((line) => `--essential-hook=${line}`),
        // The hook uses braces, and mmdebstrap runs hooks with sh.
        `--customize-hook=bash -c '${hook(root.after).replaceAll("'", "'\\''")}' hook "$1"`,
        root.suite,
        layer,
    ]);
}

/** Path in the image -> path on this machine, for a program and the libraries that its loader names. */
async function withLibraries(program: string): Promise<Record<string, string>> {
    const found = await run("sh", ["-c", 'command -v "$1"', "sh", program]);
    // ldd fails for a statically linked program, which needs no libraries.
    const loaded = await execa("ldd", [found], { reject: false });
    const libraries = loaded.exitCode === 0 ? (loaded.stdout.match(/\/\S+/g) ?? []) : [];
    const files = libraries.map((library) => [library, library] as const);
    return { ...Object.fromEntries(files), [`/bin/${program}`]: found };
}

async function makeFilesRoot(root: FilesRoot, layer: string): Promise<void> {
    const folder = `${layer}.root`;
    const programs = await Promise.all(root.programs.map(withLibraries));
    const files = Object.fromEntries([root.files, ...programs].flatMap(Object.entries<string>));
    for (const name of root.folders) mkdirSync(join(folder, name), { recursive: true });
    for (const [name, source] of Object.entries(files)) {
        mkdirSync(dirname(join(folder, name)), { recursive: true });
        copyFileSync(source, join(folder, name));
        chmodSync(join(folder, name), 0o755);
    }
    for (const [name, target] of Object.entries(root.links)) {
        mkdirSync(dirname(join(folder, name)), { recursive: true });
        symlinkSync(target, join(folder, name));
    }
    for (const name of ["/tmp", "/run", "/var"]) {
        if (root.folders.includes(name)) chmodSync(join(folder, name), 0o1777);
    }
    await packLayer(folder, layer);
}

async function makeProgramLayer(root: ProgramRoot, layer: string): Promise<void> {
    const folder = `${layer}.root`;
    const place = (name: string): string => {
        mkdirSync(dirname(join(folder, name)), { recursive: true });
        return join(folder, name);
    };
    for (const [name, source] of Object.entries(root.files)) {
        copyFileSync(source, place(name));
        chmodSync(join(folder, name), 0o755);
    }
    for (const [name, text] of Object.entries(root.scripts)) {
        writeFileSync(place(name), text, { mode: 0o755 });
    }
    await bundle({
        entryPoints: [root.entry],
        outfile: place(root.bundle),
        bundle: true,
        platform: "node",
        format: "esm",
        target: "node26",
        // CommonJS libraries load Node.js' own modules by `require`.
        banner: {
            js: 'import { createRequire as requireOf } from "node:module"; const require = requireOf(import.meta.url);',
        },
        logLevel: "error",
    });
    await packLayer(folder, layer);
}

/** Path of the layer of a root that several images share. The layer is built once. */
async function sharedLayer(root: DebianRoot): Promise<string> {
    const layer = cacheDirectory("layers", `${hashOfData(root)}.tar`);
    if (!existsSync(layer)) {
        mkdirSync(dirname(layer), { recursive: true });
        await makeDebianRoot(root, `${layer}.work`);
        renameSync(`${layer}.work`, layer);
    }
    return layer;
}

/** Packs a folder as a layer, and deletes the folder. The same content always gives the same layer. */
async function packLayer(folder: string, layer: string): Promise<void> {
    await run("tar", [
        "--create",
        `--file=${layer}`,
        `--directory=${folder}`,
        "--sort=name",
        `--mtime=${CREATED}`,
        "--owner=0",
        "--group=0",
        "--numeric-owner",
        ".",
    ]);
    rmSync(folder, { recursive: true });
}

async function digestOf(file: string): Promise<string> {
    const hash = createHash("sha256");
    for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
    return hash.digest("hex");
}

/** Reference to a blob in an OCI layout. */
interface Descriptor {
    readonly mediaType: string;
    readonly digest: string;
    readonly size: number;
}

function writeBlob(blobs: string, mediaType: string, value: unknown): Descriptor {
    const text = JSON.stringify(value);
    const digest = createHash("sha256").update(text).digest("hex");
    writeFileSync(join(blobs, digest), text);
    return { mediaType, digest: `sha256:${digest}`, size: Buffer.byteLength(text) };
}

/** Adds a layer as a blob. The file is linked and not moved, because another image may share it. */
async function addLayer(blobs: string, layer: string): Promise<Descriptor> {
    const digest = await digestOf(layer);
    linkSync(layer, join(blobs, digest));
    return {
        mediaType: "application/vnd.oci.image.layer.v1.tar",
        digest: `sha256:${digest}`,
        size: statSync(layer).size,
    };
}

/** Writes an OCI image layout: the layers, lowest first, and a configuration and a manifest for each tag. */
async function writeLayout(
    recipe: ImageRecipe,
    files: readonly string[],
    folder: string,
): Promise<void> {
    const blobs = join(folder, "blobs", "sha256");
    mkdirSync(blobs, { recursive: true });
    const layers: Descriptor[] = [];
    for (const file of files) layers.push(await addLayer(blobs, file));
    const manifests = recipe.tags.map(({ reference, config }) => {
        const configuration = writeBlob(blobs, "application/vnd.oci.image.config.v1+json", {
            created: CREATED,
            architecture: process.arch === "arm64" ? "arm64" : "amd64",
            os: "linux",
            config,
            // Layers are not compressed, so a layer's digest is also its diff ID, and no node has to decompress it.
            rootfs: { type: "layers", diff_ids: layers.map(({ digest }) => digest) },
            history: layers.map(() => ({ created: CREATED, created_by: "Quorum sandbox" })),
        });
        const manifest = writeBlob(blobs, "application/vnd.oci.image.manifest.v1+json", {
            schemaVersion: 2,
            mediaType: "application/vnd.oci.image.manifest.v1+json",
            config: configuration,
            layers,
        });
        return { ...manifest, annotations: { "io.containerd.image.name": reference } };
    });
    writeFileSync(join(folder, "oci-layout"), '{"imageLayoutVersion":"1.0.0"}');
    writeFileSync(join(folder, "index.json"), JSON.stringify({ schemaVersion: 2, manifests }));
}

async function buildImage(recipe: ImageRecipe): Promise<void> {
    if (recipe.needsMicromamba && !hasMicromamba()) {
        throw new SandboxError(
            `The image ${recipe.name} comes from conda-forge. Install micromamba (https://mamba.readthedocs.io), and run this again.`,
        );
    }
    const archive = archiveOf(recipe);
    const work = `${archive}.work`;
    rmSync(work, { recursive: true, force: true });
    mkdirSync(work, { recursive: true });
    const layer = join(work, "layer.tar");
    const layout = join(work, "layout");
    const layers = [layer];
    if (recipe.root.kind === "debian") {
        await makeDebianRoot(recipe.root, layer);
    } else if (recipe.root.kind === "files") {
        await makeFilesRoot(recipe.root, layer);
    } else {
        layers.unshift(await sharedLayer(recipe.root.base));
        await makeProgramLayer(recipe.root, layer);
    }
    await writeLayout(recipe, layers, layout);
    const finished = join(work, "image.tar");
    await run("tar", ["--create", `--file=${finished}`, `--directory=${layout}`, "."]);
    renameSync(finished, archive);
    rmSync(work, { recursive: true, force: true });
    dropOlder(recipe);
}

/** Deletes the archives of earlier versions of a recipe. */
function dropOlder(recipe: ImageRecipe): void {
    const folder = dirname(archiveOf(recipe));
    for (const name of readdirSync(folder)) {
        const isOfRecipe = /^(.*)-[0-9a-f]{16}\.tar$/.exec(name)?.[1] === recipe.name;
        if (isOfRecipe && name !== basename(archiveOf(recipe))) rmSync(join(folder, name));
    }
}

/** True if a recipe's image is built. */
export function isMade(recipe: ImageRecipe): boolean {
    return existsSync(archiveOf(recipe));
}

/** Builds the missing archives. An archive appears in the cache only when it is complete. */
export async function ensureImages(recipes: readonly ImageRecipe[], report: Report): Promise<void> {
    if (recipes.every((recipe) => existsSync(archiveOf(recipe)))) return;
    await withLock(
        cacheDirectory("images.lock"),
        async () => {
            for (const recipe of recipes) {
                if (existsSync(archiveOf(recipe))) continue;
                report(
                    `build image ${recipe.tags[0]!.reference} (usually ${durationOf(recipe.usually)})`,
                );
                await buildImage(recipe);
            }
        },
        (pid) => report(`wait for another build of images (pid ${pid})`),
    );
}
