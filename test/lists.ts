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
    /** Whether its tests wait for no real time, so that a busy machine cannot fail them. */
    readonly isPatient?: true;
}

const onPods = (name: string, ...more: string[]): List => ({
    name,
    folders: [`test/pods/${name}`, ...more],
    isOnPods: true,
});

/** The lists of `make test ARGS=all`, the lowest level first. CONTRIBUTING.md says what each one tests. */
export const LISTS: readonly List[] = [
    { name: "unit", folders: ["test/unit", "sandbox/test/unit"] },
    {
        name: "program",
        folders: ["test/program", "sandbox/test/{program,stand-ins}"],
        isPatient: true,
    },
    { name: "site", folders: ["test/site"] },
    { name: "simulation", folders: ["test/simulation"], isPatient: true },
    { name: "servers", folders: ["test/servers"] },
    { name: "library", folders: ["test/library"] },
    onPods("simulators"),
    onPods("mongodb"),
    onPods("mysql"),
    onPods("postgresql"),
    onPods("features"),
    onPods("upgrades"),
    onPods("platforms", "sandbox/test/cluster"),
    onPods("tutorials"),
];

/** Runs only in `make soak`. */
export const SOAK: List = {
    name: "soak",
    folders: ["test/soak"],
    isOnPods: true,
};

/** The lists of `make soak`. They have more cases there, and repeat their random ones (harness/depth.ts). */
export const SOAKED = [...LISTS, SOAK]
    .map(({ name }) => name)
    .filter((name) => !["unit", "site"].includes(name));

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
