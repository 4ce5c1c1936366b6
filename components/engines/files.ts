// The files that pods mount. Each set of files is an immutable ConfigMap with its hash in its name. So a pod keeps its files until it is
// replaced, and a change restarts only the pods that mount the changed set.

import { existsSync, readdirSync } from "fs";
import * as path from "path";
import type { JobFacts } from "../plan/facts";
import { PLAN_FILE } from "../pod/plans";
import { bundleOf, hashOf, readText } from "./bundle";
import type { Engine, ProgramName } from "./engine";
import { usersContainers } from "./users";

export interface FileSet {
    /** The name of the ConfigMap: `CLUSTER-KIND-HASH`. */
    readonly name: string;
    /** File name -> text. */
    readonly data: Readonly<Record<string, string>>;
}

/** `driver` is left out for an engine without one, `backup` where no pod backs up or restores, and `users` without users and databases. */
export type FileSets = Readonly<
    Record<"scripts" | "configuration" | Exclude<ProgramName, "backup">, FileSet> &
        Partial<Record<"driver" | "backup" | "users", FileSet>>
>;

const POD = path.resolve(__dirname, "../pod");
const HASH_LENGTH = 10;

/** The folder with a program's `main.ts`. */
export const sourceOf = (engine: Engine, program: ProgramName): string =>
    path.join(program === "certificates" ? POD : engine.folder, program);

export function fileSetsOf(engine: Engine, facts: JobFacts): FileSets {
    const { spec } = facts;
    const set = (kind: string, data: FileSet["data"], content: string): FileSet => ({
        name: `${spec.name}-${kind}-${hashOf(content).slice(0, HASH_LENGTH)}`,
        data,
    });
    const bundled = (kind: string, file: string, source: string) => {
        const { text, hash } = bundleOf(source);
        return set(kind, { [`${file}.js`]: text }, hash);
    };
    const program = (name: ProgramName) => bundled(name, name, sourceOf(engine, name));
    const [scripts, configuration] = [scriptsOf(engine), engine.configuration(facts)];
    const users = engine.choices.users && usersContainers(engine, facts, "users")[0];
    return {
        scripts: set("scripts", scripts, JSON.stringify(scripts)),
        configuration: set("configuration", configuration, JSON.stringify(configuration)),
        agent: program("agent"),
        jobs: program("jobs"),
        certificates: program("certificates"),
        ...(engine.driver && { driver: bundled("driver", engine.driver, engine.driver) }),
        ...((spec.backup ?? spec.origin) && { backup: program("backup") }),
        ...(users?.planIn && { users: set("users", { [PLAN_FILE]: users.plan! }, users.plan!) }),
    };
}

/** The shared scripts and the engine's own, by file name. They have no comments, so that a changed comment restarts no member. */
export function scriptsOf(engine: Engine): Record<string, string> {
    const files = [POD, engine.folder]
        .map((folder) => path.join(folder, "scripts"))
        .filter((folder) => existsSync(folder))
        .flatMap((folder) =>
            readdirSync(folder)
                .sort()
                .map((name) => path.join(folder, name)),
        );
    return Object.fromEntries(
        files.map((file) => [path.basename(file), readText(file).replace(/^ *#(?!!).*\n/gm, "")]),
    );
}
