// The lists of tests, and the part of them that `make test` runs. vitest.config.mts and run.ts both follow this file.
import { readdirSync } from "node:fs";
import path from "node:path";

export const ROOT = path.resolve(import.meta.dirname, "..");

export interface List {
    readonly name: string;
    /** Every test file below these folders belongs to the list. */
    readonly folders: readonly string[];
    /** Whether its files use the sandbox or real servers. They run one at a time then. */
    readonly isSerial?: true;
    /** Time limit of a test. */
    readonly minutes: number;
}

/** The quick ones first. CONTRIBUTING.md says what each one tests. */
export const LISTS: readonly List[] = [
    { name: "unit", folders: ["test/unit", "sandbox/test/unit"], minutes: 2 },
    {
        name: "program",
        folders: ["test/program", "sandbox/test/program", "sandbox/test/stand-ins"],
        minutes: 15,
    },
    { name: "site", folders: ["test/site"], minutes: 15 },
    { name: "library", folders: ["test/library"], minutes: 30 },
    { name: "engines", folders: ["test/engines"], isSerial: true, minutes: 15 },
    { name: "backup", folders: ["test/backup", "test/migration"], isSerial: true, minutes: 30 },
    { name: "faults", folders: ["test/faults"], isSerial: true, minutes: 30 },
    {
        name: "platforms",
        folders: ["test/platforms", "sandbox/test/cluster"],
        isSerial: true,
        minutes: 120,
    },
    { name: "tutorials", folders: ["test/tutorials"], isSerial: true, minutes: 60 },
];

/** The sections of `make bench`. A run of all lists ends with them. */
export const BENCHMARKS = [
    "preview",
    "forming",
    "rest",
    "gaps",
    "earlier",
    "busy",
    "backup",
    "migration",
    "monitoring",
    "upgrade",
    "kine",
];

/** What a whole list sets: every engine and every case. It repeats no case; CONTRIBUTING.md says how to get more rounds. */
export const LONG: Readonly<Record<string, string>> = {
    QUORUM_LONG: "1",
    QUORUM_KEYS: "all",
    QUORUM_CHANGES: "400",
    QUORUM_SHAPES: "all",
    QUORUM_ROTATED: "new-group,new-async,new-pgsql",
    QUORUM_BACKED_UP: "postgresql,mysql-group,mysql-async,mongodb",
    QUORUM_ADOPTED: "postgresql,mysql-group,mysql-async,mongodb",
    // In every second round a member is missing.
    QUORUM_ADOPTIONS: "2",
    QUORUM_LOST_STATES: "1",
    QUORUM_POWER_CUTS: "1",
    QUORUM_FAULT_ROUNDS: "1",
    QUORUM_HABIT_MINUTES: "0",
};

export const filesOf = ({ folders }: List): string[] =>
    folders.flatMap((folder) =>
        readdirSync(path.join(ROOT, folder), { recursive: true, encoding: "utf8" })
            .filter((file) => file.endsWith(".test.ts"))
            .map((file) => `${folder}/${file}`)
            .sort(),
    );

const whole = (name: string) => filesOf(LISTS.find((list) => list.name === name)!);
const some = (folder: string, names: string) =>
    names.split(" ").map((name) => `test/${folder}/${name}.test.ts`);

/** The files of `make test`, by its steps. Together they must end within 35 minutes on two cores. */
export const SHORT = {
    /** Also `npm test`, so they need only the npm packages. */
    unit: whole("unit"),
    /**
     * Two at a time, so none may cut a zone's power or need another form of the sandbox. They share one step, because the last engine would
     * otherwise run alone and mostly wait.
     */
    others: [
        ...some("engines", "mysql-group postgresql mongodb mysql-sessions"),
        ...some("program", "static-checks manifests refusals admission-policy names package"),
        ...some("library", "entries"),
        ...some("backup", "archive"),
    ],
} as const;
