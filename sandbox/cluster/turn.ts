// The lock on the sandboxes: only one command at a time changes them.

import { removeFolderOf, withLock } from "../lock.js";

/** Network namespaces and control groups belong to the machine, so runs with different caches or states need the same lock. */
const LOCK = "/run/quorum-sandbox/lock";

/** Called with the current step. */
export type Step = (what: string) => void;

/** Runs `work` while no other command changes any sandbox. */
export async function underLock<T>(
    work: () => Promise<T>,
    step: Step = () => undefined,
): Promise<T> {
    return withLock(LOCK, work, (pid) =>
        step(`wait for another command on the sandbox (pid ${pid})`),
    );
}

/** Removes what the lock leaves on the machine. */
export const removeLockFolder = (): void => removeFolderOf(LOCK);
