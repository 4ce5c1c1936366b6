// The cache of the nodes' container stores.
import { existsSync, mkdirSync, mkdtempSync, rmSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { dropOldStores, linkStore } from "../../cluster/containerd.js";

/** The name of the store without images. */
const EMPTY = "e3b0c44298fc1c14";

test("the oldest store stays until its last node is gone", () => {
    const cache = mkdtempSync(join(tmpdir(), "quorum-stores-"));
    onTestFinished(() => rmSync(cache, { recursive: true }));
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("QUORUM_CACHE", cache);
    const [oldest, node] = [join(cache, "stores", EMPTY), join(cache, "node")];
    for (const name of [EMPTY, "a", "b", "c", "d"])
        mkdirSync(join(cache, "stores", name), { recursive: true });
    utimesSync(oldest, 0, 0);
    mkdirSync(node);
    linkStore([], node);
    dropOldStores();
    expect(existsSync(oldest)).toBe(true);
    rmSync(node, { recursive: true });
    dropOldStores();
    expect(existsSync(oldest)).toBe(false);
});
