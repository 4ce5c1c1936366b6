// The root file systems of the sandbox's images as folders, for tests that run their programs without Kubernetes.

import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { run } from "./command.js";
import { archiveOf, ensureImages } from "./images.js";
import { hashOf, type ImageRecipe } from "./images/recipe.js";
import { withLock } from "./lock.js";
import { cacheDirectory } from "./places.js";

/** Unpacks an image of one layer into a folder. */
export async function unpackImage(recipe: ImageRecipe, root: string): Promise<void> {
    await ensureImages([recipe], (line) => console.log(line));
    const archive = archiveOf(recipe);
    const blob = (digest: string) => `./blobs/${digest.replace(":", "/")}`;
    const read = async (file: string): Promise<unknown> =>
        JSON.parse(await run("tar", ["-xOf", archive, file]));
    const { manifests } = (await read("./index.json")) as { manifests: { digest: string }[] };
    const { layers } = (await read(blob(manifests[0]!.digest))) as { layers: { digest: string }[] };
    const layer = blob(layers[0]!.digest);
    await run("sh", ["-c", 'tar -xOf "$1" "$2" | tar -xC "$3"', "sh", archive, layer, root]);
}

/** The unpacked image in the cache. All tests share it, so none may write to it. */
export function ensureRoot(recipe: ImageRecipe): Promise<string> {
    const root = cacheDirectory("roots", `${recipe.name}-${hashOf(recipe)}`);
    return withLock(`${root}.lock`, async () => {
        if (existsSync(root)) return root;
        const unfinished = `${root}.part`;
        rmSync(unfinished, { recursive: true, force: true });
        mkdirSync(`${unfinished}/quorum`, { recursive: true });
        await unpackImage(recipe, unfinished);
        await run("touch", [`${unfinished}/etc/hosts`]);
        renameSync(unfinished, root);
        return root;
    });
}
