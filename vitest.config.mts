import { defineConfig } from "vitest/config";
import { filesOf, LISTS, SOAK } from "./test/lists.js";

const MINUTE = 60_000;

/** Each test limits its own waits. These limits only end one that hangs. */
const MINUTES: Readonly<Record<string, number>> = { unit: 2, soak: 24 * 60 };

/** One project for each list. */
export default defineConfig({
    test: {
        // Files share the sandbox. test/run.ts knows which of them may run side by side.
        maxWorkers: 1,
        projects: [...LISTS, SOAK].map((list) => ({
            test: {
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
            },
        })),
    },
});
