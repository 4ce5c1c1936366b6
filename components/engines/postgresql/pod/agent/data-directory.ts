// The member's data directory, and PostgreSQL's programs that work on it. They run in the server's container.

import { closeSync, existsSync, fchmodSync, fstatSync, fsyncSync } from "node:fs";
import { readdirSync, renameSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import type { Pod } from "../../../../pod/pod";
import { CommandError } from "../../../../pod/runner";
import { openFolder, readTextIfAny } from "../../../../pod/shared-files";
import { programsOf } from "../plans";

/** Time limits, in seconds. */
const PROGRAM_SECONDS = 30;

const REMOVAL_SECONDS = 3600;

/** pg_basebackup writes this file last, so data without it is an incomplete copy. */
const CONTROL_FILE = "global/pg_control";
export interface Programs {
    readonly folder: string;
    /** As `postgres --version` prints it. */
    readonly version: string;
}

/** The image lacks the major version of the data. The message is a clause about the member. */
export class MissingPrograms extends Error {}

/** For `catch`: the failure of a program that has run. Every other error is no answer, and is thrown again. */
export function ifProgramFailed(error: unknown): CommandError {
    if (error instanceof CommandError) return error;
    throw error;
}

export class DataDirectory {
    private readonly found = new Map<string, Programs>();

    public constructor(
        private readonly pod: Pick<Pod, "tools">,
        public readonly path: string,
        /** The major version for an empty disk. */
        private readonly plannedMajor: () => string,
    ) {}

    public get isComplete(): boolean {
        return existsSync(`${this.path}/${CONTROL_FILE}`);
    }

    /** The major version of the data; empty without data. */
    public get major(): string {
        return this.read("PG_VERSION").trim();
    }

    /** The names in a folder; none if it is missing. */
    public list(folder = "."): string[] {
        const path = `${this.path}/${folder}`;
        return existsSync(path) ? readdirSync(path).sort() : [];
    }

    /** The text of a file; empty if it is missing. */
    public read(file: string): string {
        return readTextIfAny(`${this.path}/${file}`);
    }

    /** The control file goes first, so what an interrupted removal leaves does not count as data. */
    public async remove(): Promise<void> {
        await this.run(["rm", "-rf", `${this.path}/${CONTROL_FILE}`, this.path], REMOVAL_SECONDS);
    }

    /** Removes another folder of the disk. */
    public async removeFolder(folder: string): Promise<void> {
        await this.run(["rm", "-rf", folder], REMOVAL_SECONDS);
    }

    /** Undoes the only change by which pg_upgrade keeps a server from using the old data. */
    public restoreControlFile(): void {
        const file = `${this.path}/${CONTROL_FILE}`;
        if (existsSync(`${file}.old`) && !this.isComplete) renameSync(`${file}.old`, file);
    }

    /** Writes the directory's name to the disk. */
    public syncParent(): void {
        const folder = openFolder(dirname(this.path));
        fsyncSync(folder);
        closeSync(folder);
    }

    /** The programs of the data's major version, or of the planned one without data. */
    public async programs(): Promise<Programs> {
        const stored = this.major;
        // Such a member could win each election, and its server would never start.
        if (stored === "" && this.isComplete) {
            throw new Error(
                "its data is damaged: PG_VERSION is empty or missing. If another member leads, empty this one's data directory and delete its pod. Otherwise take a snapshot of its disk first",
            );
        }
        const major = stored || this.plannedMajor();
        const known = this.found.get(major);
        if (known) return known;
        const search = "PATH=$0:$PATH; command -v postgres && postgres --version || true";
        const answer = await this.run(["bash", "-c", search, programsOf(major)]);
        const [file = "", version = ""] = answer.split("\n");
        if (/ (\d+)/.exec(version)?.[1] !== major) {
            const has = version || "none";
            throw new MissingPrograms(`needs PostgreSQL ${major}, and the image has ${has}`);
        }
        return this.found.set(major, { folder: dirname(file), version }).get(major)!;
    }

    /** The command line of one of PostgreSQL's programs. Its output is in English, and its times are in UTC. */
    public async command(program: string, ...args: string[]): Promise<string[]> {
        return [
            "env",
            "LC_ALL=C",
            "TZ=UTC",
            `${(await this.programs()).folder}/${program}`,
            ...args,
        ];
    }

    public async run(
        command: readonly string[],
        seconds = PROGRAM_SECONDS,
        input = "",
    ): Promise<string> {
        return (await this.pod.tools()).run(command, { seconds, input });
    }

    /** The values of the control file, by the names that pg_controldata prints. */
    public async control(): Promise<(name: string) => string> {
        const lines = (await this.run(await this.command("pg_controldata", this.path))).split("\n");
        return (name) => {
            const line = lines.find((each) => each.startsWith(`${name}:`));
            if (line === undefined) throw new Error(`pg_controldata does not print "${name}"`);
            return line.slice(name.length + 1).trim();
        };
    }

    /** The identity of the cluster to which the data belongs. */
    public async clusterId(): Promise<string> {
        return (await this.control())("Database system identifier");
    }

    /** Removes what would keep the server from starting. No server may run. */
    public prepareStart(): void {
        if (!existsSync(this.path)) return;
        // PostgreSQL refuses a data directory that its group may write to, as the kubelet makes it for fsGroup.
        const folder = openFolder(this.path);
        if (fstatSync(folder).uid === process.getuid?.()) fchmodSync(folder, 0o700);
        closeSync(folder);
        // It also refuses a lock file without a process id, which a crash can leave.
        if (!/^\d/m.test(this.read("postmaster.pid"))) {
            rmSync(`${this.path}/postmaster.pid`, { force: true });
        }
    }
}
