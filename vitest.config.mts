import { defineConfig } from "vitest/config";
import { filesOf, LISTS } from "./test/lists.js";

/** One project for each list. */
export default defineConfig({
    test: {
        // Files share the sandbox. test/run.ts knows which of them may run side by side.
        maxWorkers: 1,
        projects: LISTS.map((list) => ({
            test: {
                name: list.name,
                include: filesOf(list),
                testTimeout: list.minutes * 60_000,
                hookTimeout: 900_000,
                globalSetup: list.name === "library" ? "test/library/setup.ts" : [],
                setupFiles: list.isSerial || list.name === "library" ? "test/after-failure.ts" : [],
                // Without this, Debian's bash takes an outermost shell whose input is a socket for one that rshd started, and reads bashrc.
                env: { SHLVL: "1" },
            },
        })),
    },
});
