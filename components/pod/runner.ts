// Runs commands in the pod's other container, which has the database's programs (scripts/runner.sh). Requests and results are files in a folder
// that both containers mount. The other container is not trusted (shared-files.ts).

import { randomBytes } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { readText, readTextIfAny, writeShared, writeToPipe } from "./shared-files";
import { waitFor } from "./wait";

/** The file that the other container writes when it starts. Each start gives it another content. */
export const STARTED = "started";

/** The seconds beyond a command's time limit after which the other container counts as stopped. */
const LATE_SECONDS = 10;

/** The number of lines at the end of a failed command's errors that are reported. */
const LAST_LINES = 4;

/** A command has ended with another status than 0. The message has its last words. */
export class CommandError extends Error {
    public constructor(
        message: string,
        public readonly status: number,
        public readonly output: string,
        public readonly errors: string,
    ) {
        super(message);
    }
}

/** A command that was started. */
export interface Process {
    readonly hasEnded: () => boolean;
    /** What it has written to its standard error so far. */
    readonly errors: () => string;
    /** An error with the command's last words. */
    readonly failure: () => Error;
    /** Sends a signal, and waits for the end. */
    readonly stop: (signal: "TERM" | "INT" | "KILL") => Promise<void>;
}

export interface RunOptions {
    readonly input?: string;
    /** The time limit. Default: none. */
    readonly seconds?: number;
}

export class Runner {
    private constructor(
        private readonly folder: string,
        private readonly started: string,
    ) {}

    /** Waits for the other container. */
    public static async open(folder: string): Promise<Runner> {
        const file = `${folder}/${STARTED}`;
        if (!(await waitFor({ seconds: 120, every: 0.1 }, () => existsSync(file)))) {
            throw new Error("the container with the database's programs does not start");
        }
        return new Runner(folder, readText(file));
    }

    /** Kills the commands of this container's previous run. The signal spares only its sender and the container's first process. */
    public async endAll(): Promise<void> {
        const done = `${this.folder}/ended`;
        rmSync(done, { force: true });
        this.request(["bash", "-c", "kill -KILL -1; : >ended"]);
        await waitFor({ seconds: 30, every: 0.05 }, () => existsSync(done));
    }

    /** Whether the other container has restarted. This runner is of no use then. */
    public get isLost(): boolean {
        return readTextIfAny(`${this.folder}/${STARTED}`) !== this.started;
    }

    /** The path of a file in the folder that both containers have in memory. */
    public pathOf(name: string): string {
        return `${this.folder}/${name}`;
    }

    /** Writes a file that only the pod's user may read, and returns its path. It stays in memory. */
    public file(name: string, content: string): string {
        const path = this.pathOf(name);
        // A command that has just started may be reading the file, and would find it empty.
        if (content === "" || readTextIfAny(path) !== content) writeShared(path, content);
        return path;
    }

    /** Runs a command to its end, and resolves to its output. Rejects with a {@link CommandError} if it fails. */
    public async run(command: readonly string[], { input, seconds }: RunOptions = {}) {
        const limit = seconds === undefined ? [] : ["timeout", "--signal=KILL", `${seconds}`];
        const { read, end, failure, forget } = this.request([...limit, ...command], input);
        try {
            const status = await end((seconds ?? Infinity) + LATE_SECONDS);
            if (status === 0) return read("out");
            throw status === undefined || (status === 137 && seconds !== undefined)
                ? new Error(`${command[0]!} has no answer after ${seconds!} s`)
                : failure(command[0]!);
        } finally {
            forget();
        }
    }

    /** Starts a command that runs until it is stopped. */
    public start(command: readonly string[]): Process {
        const { read, hasEnded, end, failure, forget } = this.request(command);
        let isStopped = false;
        return {
            hasEnded: () => isStopped || hasEnded(),
            errors: () => read("err"),
            failure: () => failure(command[0]!),
            stop: async (signal) => {
                if (isStopped) return;
                await waitFor({ seconds: 30, every: 0.05 }, () => hasEnded() || read("pid") !== "");
                if (!hasEnded()) {
                    const pid = read("pid").trim();
                    if (!/^[1-9]\d*$/.test(pid)) throw new Error(`${command[0]!} has no valid pid`);
                    await this.run(["bash", "-c", `kill -s ${signal} ${pid} || true`]);
                }
                await end();
                isStopped = true;
                forget();
            },
        };
    }

    private request(command: readonly string[], input = "") {
        const id = randomBytes(6).toString("hex");
        const path = (kind: string) => `${this.folder}/${id}.${kind}`;
        const read = (kind: string) => readTextIfAny(path(kind));
        const hasEnded = () => {
            if (this.isLost) throw new Error(`${command[0]!} ended with its container`);
            return existsSync(path("exit"));
        };
        this.file(`${id}.command`, command.map((word) => `${word}\0`).join(""));
        this.file(`${id}.in`, input);
        writeToPipe(`${this.folder}/requests`, `${id}\n`);
        return {
            read,
            hasEnded,
            // Writes wait for some short commands.
            end: async (seconds = Infinity) =>
                ((await waitFor({ seconds: 0.5, every: 0.005 }, hasEnded)) ??
                    (await waitFor({ seconds, every: 0.05 }, hasEnded))) &&
                Number(read("exit")),
            failure: (name: string) => {
                const said = read("err").trim() || read("out").trim();
                const lines = said.split("\n");
                // PostgreSQL's programs print the statement after the error, and it may be long.
                // Its server reports the end of its processes after the cause.
                const error = lines.findLastIndex((line) =>
                    /^pg_\w+: error: |^\S+ \S+ \w+ \[\d+\] (FATAL|PANIC): /.test(line),
                );
                const words = lines
                    .slice(error === -1 ? -LAST_LINES : error)
                    .slice(0, LAST_LINES)
                    .join(" ");
                const status = Number(read("exit"));
                const message = words || `${name} ended with status ${status}`;
                return new CommandError(message, status, read("out"), read("err"));
            },
            forget: () => {
                for (const kind of ["command", "in", "out", "err", "pid", "exit"]) {
                    rmSync(path(kind), { force: true });
                }
            },
        };
    }
}
