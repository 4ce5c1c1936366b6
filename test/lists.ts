// The lists of tests, and the part of them that `make test` runs. vitest.config.mts and run.ts both follow this file.
import { globSync } from "node:fs";
import path from "node:path";

export const ROOT = path.resolve(import.meta.dirname, "..");

export interface List {
    readonly name: string;
    /** Every test file below these folders belongs to the list. */
    readonly folders: readonly string[];
    /** Whether its files use the sandbox. They run one at a time then. */
    readonly isOnPods?: true;
    /** Two lanes run side by side. The sandbox of the second is the twin, which reaches no package registry. */
    readonly lane: 1 | 2;
}

const onPods = (lane: List["lane"], name: string, ...more: string[]): List => ({
    name,
    folders: [`test/pods/${name}`, ...more],
    isOnPods: true,
    lane,
});

/** The lists of `make test ARGS=all`, the lowest level first. CONTRIBUTING.md says what each one tests. */
export const LISTS: readonly List[] = [
    { name: "unit", folders: ["test/unit", "sandbox/test/unit"], lane: 2 },
    { name: "program", folders: ["test/program", "sandbox/test/{program,stand-ins}"], lane: 2 },
    { name: "site", folders: ["test/site"], lane: 2 },
    { name: "simulation", folders: ["test/simulation"], lane: 2 },
    { name: "servers", folders: ["test/servers"], lane: 2 },
    { name: "library", folders: ["test/library"], lane: 2 },
    onPods(1, "postgresql"),
    onPods(2, "mysql"),
    onPods(2, "mongodb"),
    onPods(2, "simulators"),
    onPods(1, "releases"),
    onPods(1, "platforms", "sandbox/test/cluster"),
    onPods(1, "tutorials"),
];

/** Runs only in `make soak`. */
export const SOAK: List = { name: "soak", folders: ["test/soak"], isOnPods: true, lane: 1 };

/** The lists of `make soak`. Those that have matrices or random cases run more of them there (harness/depth.ts). */
export const SOAKED = ["program", "simulation", "servers", SOAK.name];

export const filesOf = ({ folders }: List): string[] =>
    globSync(
        folders.map((folder) => `${folder}/**/*.test.ts`),
        { cwd: ROOT },
    ).sort();

const whole = (name: string) => filesOf(LISTS.find((list) => list.name === name)!);
const some = (folder: string, names: string) =>
    names.split(" ").map((name) => `test/${folder}/${name}.test.ts`);

/** The files of `make test`, by its steps. They run without their long cases. */
export const SHORT = {
    /** Also `npm test`, so they need only the npm packages. */
    unit: whole("unit"),
    /** Two at a time, so none may cut a zone's power or need another form of the sandbox. */
    others: [
        ...some("pods", "mysql/group postgresql/journey mongodb/journey"),
        ...whole("simulation"),
        ...some("program", "static-checks manifests refusals admission-policy names package"),
        ...some("library", "entries"),
        ...some("servers", "backup/archive mysql/sessions"),
    ],
} as const;
