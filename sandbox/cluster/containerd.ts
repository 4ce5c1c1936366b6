// The nodes' container stores. Importing images into every node would take most of the start. So the cache keeps one store for each set of
// images, and nodes share its layers.

import { createHash, randomUUID } from "node:crypto";
import {
    copyFileSync,
    existsSync,
    globSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    realpathSync,
    renameSync,
    rmSync,
    statSync,
    symlinkSync,
    utimesSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "../command.js";
import { archiveOf } from "../images.js";
import { PAUSE_IMAGE } from "../images/base.js";
import type { ImageRecipe } from "../images/recipe.js";
import { withLock } from "../lock.js";
import { cacheDirectory } from "../places.js";

/** The number of stores in the cache. Older ones stay while a node uses them. A store that was deleted is built again when needed. */
const STORES_KEPT = 4;

/** Drivers for file systems that no node uses; each costs time at every start. */
const UNUSED_PLUGINS = ["aufs", "btrfs", "devmapper", "native", "zfs"].map(
    (name) => `io.containerd.snapshotter.v1.${name}`,
);

/** The folders of a containerd. */
interface ContainerdPlace {
    readonly root: string;
    readonly state: string;
    /** The file with {@link baseRuntimeSpec}. Left out where no container runs. */
    readonly runtimeSpec?: string;
}

/** containerd's configuration, in the version that releases 1.6 to 2 understand. */
export function containerdConfiguration(place: ContainerdPlace): string {
    const text = (value: string) => JSON.stringify(value);
    return `version = 2
root = ${text(place.root)}
state = ${text(place.state)}
# A namespace with limited rights refuses to raise it.
oom_score = 0
disabled_plugins = ${JSON.stringify([...UNUSED_PLUGINS, "io.containerd.internal.v1.tracing"])}

[grpc]
  address = ${text(join(place.state, "containerd.sock"))}

[plugins."io.containerd.internal.v1.opt"]
  path = ${text(join(place.root, "opt"))}

[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = ${text(PAUSE_IMAGE)}
  restrict_oom_score_adj = true
  disable_apparmor = true
  disable_tcp_service = true
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "overlayfs"
    default_runtime_name = "runc"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      base_runtime_spec = ${text(place.runtimeSpec ?? "")}
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        SystemdCgroup = false
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "/run/quorum/node/conf/cni"
`;
}

/**
 * containerd's defaults for containers, with the limit of open files that they get from containerd 2: systemd's 1024, which a process can
 * raise to 524288 (https://github.com/containerd/containerd/pull/8924).
 */
export async function baseRuntimeSpec(): Promise<string> {
    const spec = JSON.parse(await run("ctr", ["oci", "spec"])) as { process: object };
    const hard = Math.min(524_288, Number(await run("sh", ["-c", "ulimit -Hn"])));
    const rlimits = [{ type: "RLIMIT_NOFILE", soft: 1024, hard }];
    return JSON.stringify({ ...spec, process: { ...spec.process, rlimits } });
}

function keyOf(recipes: readonly ImageRecipe[]): string {
    const names = recipes.map((recipe) => basename(archiveOf(recipe))).sort();
    return createHash("sha256").update(names.join("\n")).digest("hex").slice(0, 16);
}

function storeOf(recipes: readonly ImageRecipe[]): string {
    return cacheDirectory("stores", keyOf(recipes));
}

async function makeStore(recipes: readonly ImageRecipe[]): Promise<void> {
    const store = storeOf(recipes);
    const work = `${store}.work`;
    rmSync(work, { recursive: true, force: true });
    mkdirSync(work, { recursive: true });
    // A socket's path must be short.
    const state = mkdtempSync(join(tmpdir(), "quorum-store-"));
    try {
        const config = join(state, "config.toml");
        writeFileSync(config, containerdConfiguration({ root: work, state }));
        const here = dirname(fileURLToPath(import.meta.url));
        // In separate namespaces, so that none of its processes and mounts can remain.
        await run("unshare", [
            ...["--mount", "--pid", "--net", "--fork", "--kill-child", "--mount-proc"],
            join(here, "fill-store.sh"),
            config,
            join(state, "containerd.sock"),
            ...recipes.map(archiveOf),
        ]);
    } finally {
        rmSync(state, { recursive: true, force: true });
    }
    renameSync(work, store);
}

/** Has a link to each node's link to its store. A node's link goes with the node. */
const usersFolder = (): string => cacheDirectory("store-users");

export function dropOldStores(): void {
    const used = new Set<string>();
    for (const link of globSync("*", { cwd: usersFolder() }).map((name) =>
        join(usersFolder(), name),
    )) {
        if (existsSync(link)) used.add(basename(realpathSync(link)));
        else rmSync(link, { force: true });
    }
    const folder = cacheDirectory("stores");
    const byAge = readdirSync(folder)
        .map((name) => join(folder, name))
        .sort((left, right) => statSync(right).mtimeMs - statSync(left).mtimeMs);
    for (const old of byAge.slice(STORES_KEPT))
        if (!used.has(basename(old))) rmSync(old, { recursive: true, force: true });
}

/** Builds the store of a set of images, unless it is in the cache. */
export async function ensureStore(recipes: readonly ImageRecipe[]): Promise<void> {
    await withLock(cacheDirectory("stores.lock"), async () => {
        const store = storeOf(recipes);
        if (!existsSync(store)) await makeStore(recipes);
        const now = new Date();
        utimesSync(store, now, now);
        dropOldStores();
    });
}

/** Where node.sh mounts the store. The cache itself may be below /var, which a node hides. */
const STORE_IN_NODE = "/run/quorum/store";

/**
 * Gives a node the store. Layers and blobs never change, so the node has links to them: a copy of their files takes a minute for six
 * nodes. The store's databases do change, so they are copied.
 */
export function linkStore(recipes: readonly ImageRecipe[], nodeDirectory: string): void {
    const store = storeOf(recipes);
    symlinkSync(store, join(nodeDirectory, "store"));
    mkdirSync(usersFolder(), { recursive: true });
    symlinkSync(join(nodeDirectory, "store"), join(usersFolder(), randomUUID()));
    const target = join(nodeDirectory, "var/lib/containerd");
    const link = (folder: string): void => {
        mkdirSync(join(target, folder), { recursive: true });
        for (const entry of readdirSync(join(store, folder), { withFileTypes: true })) {
            const path = join(folder, entry.name);
            if (entry.name.endsWith(".db")) copyFileSync(join(store, path), join(target, path));
            else if (entry.isDirectory() && basename(folder) !== "snapshots") link(path);
            else symlinkSync(join(STORE_IN_NODE, path), join(target, path));
        }
    };
    link("");
}
