// Questions of the database's container to the agent (scripts/ask.sh). They are files in a folder that only the pod's containers see, so
// they need no port and outlast a restart of the agent. The other container is not trusted (shared-files.ts).
//
// A question is the file `ID.asked`, with a name and arguments. The answer goes into the pipe `ID.answer`: `yes` or `no`, and until then an
// empty line every two seconds. So the script notices an agent that has died or hangs, and the database goes on without it.

import { type FSWatcher, readdirSync, rmSync, watch } from "node:fs";
import { messageOf } from "../log";
import type { Pod } from "../pod";
import { readText, writeToReader } from "../shared-files";

const HEARTBEAT_SECONDS = 2;

export type Hook = (args: readonly string[]) => Promise<boolean>;

/**
 * Answers questions from now on, and returns a function that ends this. Questions with one name are answered one after another, each by a
 * call that began after it was asked. A question whose script has ended before that is dropped.
 */
export function answerHooks(pod: Pod, hooks: Readonly<Record<string, Hook>>): () => void {
    const questions = new Questions(pod, new Map(Object.entries(hooks)));
    // The timer also finds questions, only later.
    const timer = setInterval(() => questions.look(), HEARTBEAT_SECONDS * 1000);
    let watcher: FSWatcher | undefined;
    try {
        watcher = watch(pod.paths.run, (_, file) => file?.endsWith(".asked") && questions.look());
    } catch (error) {
        // Other pods of the node may have used up fs.inotify.max_user_instances.
        pod.log(`hooks are answered up to ${HEARTBEAT_SECONDS} s late: ${messageOf(error)}`);
    }
    questions.look();
    return () => {
        watcher?.close();
        clearInterval(timer);
    };
}

class Questions {
    /** The ids of the questions that wait for an answer. */
    private readonly open = new Set<string>();
    /** Name -> the answer to its newest question. */
    private readonly queues = new Map<string, Promise<void>>();

    public constructor(
        private readonly pod: Pod,
        private readonly hooks: ReadonlyMap<string, Hook>,
    ) {}

    /** Gives each script a sign of life, and takes new questions. */
    public look(): void {
        for (const file of readdirSync(this.pod.paths.run)) {
            const id = /^(\d+)\.asked$/.exec(file)?.[1];
            if (id !== undefined) this.unlessEnded(id, () => this.take(id));
        }
    }

    private take(id: string): void {
        if (this.open.has(id)) return;
        const [name = "", ...args] = readText(this.fileOf(id, "asked")).split("\0").slice(0, -1);
        const answer = async () => {
            if (this.unlessEnded(id)) {
                const word = (await this.call(name, args)) ? "yes" : "no";
                this.unlessEnded(id, () => {
                    writeToReader(this.fileOf(id, "answer"), `${word}\n`);
                    rmSync(this.fileOf(id, "asked"), { force: true });
                });
            }
            this.open.delete(id);
        };
        this.open.add(id);
        this.queues.set(name, (this.queues.get(name) ?? Promise.resolve()).then(answer));
    }

    private async call(name: string, args: readonly string[]): Promise<boolean> {
        try {
            const hook = this.hooks.get(name);
            if (!hook) throw new Error("this agent has no such hook");
            return await hook(args);
        } catch (error) {
            this.pod.log(`the hook ${name} has failed: ${messageOf(error)}`);
            return false;
        }
    }

    /** Sends a sign of life, and then does the work. If the script was killed, it removes the script's files instead, and returns false. */
    private unlessEnded(id: string, work?: () => void): boolean {
        try {
            if (writeToReader(this.fileOf(id, "answer"), "\n")) {
                work?.();
                return true;
            }
            for (const kind of ["asked", "answer"] as const) {
                rmSync(this.fileOf(id, kind), { force: true });
            }
        } catch {
            // The script has just ended, or these files are not its own.
        }
        return false;
    }

    private fileOf(id: string, kind: "asked" | "answer"): string {
        return `${this.pod.paths.run}/${id}.${kind}`;
    }
}
