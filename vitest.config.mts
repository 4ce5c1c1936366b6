import { readFileSync } from "node:fs";
import path from "node:path";
import { defineConfig } from "vitest/config";
import { filesOf, type List, LISTS, ROOT, SOAK } from "./test/lists.js";

const MINUTE = 60_000;

/** Each test limits its own waits. These limits only end one that hangs. */
const MINUTES: Readonly<Record<string, number>> = { unit: 2, soak: 24 * 60 };

/** A file that replaces a module or Pulumi's runtime cannot undo that, so it needs a process of its own. */
const needsIsolation = (file: string) =>
    /\bvi\.(mock|doMock)\(|\bsetMocks\(/.test(readFileSync(path.join(ROOT, file), "utf8"));

const optionsOf = (list: List) => ({
    name: list.name,
    include: filesOf(list),
    testTimeout: (MINUTES[list.name] ?? 30) * MINUTE,
    hookTimeout: 15 * MINUTE,
    globalSetup: list.name === "library" ? "test/library/setup.ts" : [],
    setupFiles: [
        ...(list.isOnPods || ["servers", "library"].includes(list.name)
            ? ["test/harness/after-failure.ts"]
            : []),
        ...(list.isOnPods ? ["test/harness/pods/logs-of-failure.ts"] : []),
    ],
    // Without this, Debian's bash takes an outermost shell whose input is a socket for one that rshd started, and reads bashrc.
    env: { SHLVL: "1" },
});

/** One project for each list. Unit tests share their process, because loading the product for each file takes longer than the tests. */
function projectsOf(list: List) {
    const options = optionsOf(list);
    if (list.name !== "unit") return [{ test: options }];
    const isolated = options.include.filter(needsIsolation);
    const setupFiles = ["test/unit/after-file.ts"];
    return [
        { test: { ...options, exclude: isolated, isolate: false, setupFiles } },
        { test: { ...options, name: "unit, isolated", include: isolated } },
    ];
}

export default defineConfig({
    test: {
        // Files share the sandbox. test/run.ts knows which of them may run side by side.
        maxWorkers: 1,
        projects: [...LISTS, SOAK].flatMap(projectsOf),
    },
});
