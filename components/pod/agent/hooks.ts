// Questions of the database's container to the agent (scripts/ask.sh). They are files in a folder that only the pod's containers see, so
// they need no port and outlast a restart of the agent. The other container is not trusted (shared-files.ts).
//
// The question is the file `NAME.asked`, with an id and arguments. The answer goes into the pipe `NAME.ID`: `yes` or `no`, and until then an
// empty line every two seconds. So the script notices an agent that has died or hangs, and the database goes on without it.

import { existsSync, watch } from "node:fs";
import { messageOf } from "../log";
import type { Pod } from "../pod";
import { readTextIfAny, writeToPipe } from "../shared-files";

const HEARTBEAT_SECONDS = 2;

export type Hook = (args: readonly string[]) => Promise<boolean>;

/**
 * Answers questions from now on, and returns a function that ends this. Questions with one name are answered one after another, each by a
 * call that began after it was asked.
 */
export function answerHooks(pod: Pod, hooks: Readonly<Record<string, Hook>>): () => void {
    const lookers = new Map(
        Object.entries(hooks).map(([name, hook]) => [`${name}.asked`, lookerFor(pod, name, hook)]),
    );
    const watcher = watch(pod.paths.run, (_, file) => void lookers.get(file ?? "")?.());
    // This also finds questions from before the agent's start.
    const lookAtAll = () => lookers.forEach((look) => void look());
    const timer = setInterval(lookAtAll, HEARTBEAT_SECONDS * 1000);
    lookAtAll();
    return () => {
        watcher.close();
        clearInterval(timer);
    };
}

function lookerFor({ paths, log }: Pod, name: string, hook: Hook): () => Promise<void> {
    let answered: string | undefined;
    let isBusy = false;
    const tell = (id: string, line: string) => {
        try {
            writeToPipe(`${paths.run}/${name}.${id}`, `${line}\n`);
        } catch {
            // The script has ended.
        }
    };
    const look = async (): Promise<void> => {
        const [id, ...args] = questionIn(`${paths.run}/${name}.asked`);
        if (id === undefined || id === answered) return;
        tell(id, "");
        if (isBusy) return;
        isBusy = true;
        const isYes = await hook(args).catch((error: unknown) => {
            log(`the hook ${name} has failed: ${messageOf(error)}`);
            return false;
        });
        tell(id, isYes ? "yes" : "no");
        [answered, isBusy] = [id, false];
        return look();
    };
    return look;
}

/** The id and the arguments; nothing if the file is missing or not a question. */
function questionIn(file: string): string[] {
    if (!existsSync(file)) return [];
    try {
        const words = readTextIfAny(file).split("\0").slice(0, -1);
        return /^\d+$/.test(words[0] ?? "") ? words : [];
    } catch {
        return [];
    }
}
