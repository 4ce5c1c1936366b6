import { readFileSync } from "node:fs";
import path from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { filesOf, type List, LISTS, ROOT, SOAK } from "./test/lists.js";

const MINUTE = 60_000;

/** Each test limits its own waits. These limits only end one that hangs. */
const MINUTES: Readonly<Record<string, number>> = { unit: 2, soak: 24 * 60 };

/** The files of these lists share their process, because loading the product and Pulumi's SDK takes longer than most files' tests. */
const SHARING = ["unit", "program"];

/** A file that replaces a module, Pulumi's runtime or the environment for good needs a process of its own. */
const needsIsolation = (file: string) =>
    /\b(vi\.mock|setMocks|registerHere)\(|process\.env\[.*\] = /.test(
        readFileSync(path.join(ROOT, file), "utf8"),
    );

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

/** One project for each list, and a second one for the files that cannot share their process. */
function projectsOf(list: List) {
    const options = optionsOf(list);
    if (!SHARING.includes(list.name)) return [{ test: options }];
    const isolated = options.include.filter(needsIsolation);
    const setupFiles = ["test/harness/after-file.ts"];
    return [
        { test: { ...options, exclude: isolated, isolate: false, setupFiles } },
        { test: { ...options, name: `${list.name}, isolated`, include: isolated } },
    ];
}

/** Files on pods start first, because they take longest. They run by their paths: those of one folder need the same form of the sandbox. */
class InOrder extends BaseSequencer {
    public override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
        const isOnPods = ({ moduleId }: TestSpecification) => moduleId.includes("/test/pods/");
        const onPods = files.filter(isOnPods).sort((a, b) => a.moduleId.localeCompare(b.moduleId));
        return [...onPods, ...(await super.sort(files.filter((file) => !isOnPods(file))))];
    }
}

export default defineConfig({
    test: {
        // Files share the sandbox. test/run.ts knows which of them may run side by side.
        maxWorkers: 1,
        sequence: { sequencer: InOrder },
        projects: [...LISTS, SOAK].flatMap(projectsOf),
    },
});
