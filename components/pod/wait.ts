// Bounded waits.

import { setTimeout } from "node:timers/promises";

export const sleep = (seconds: number): Promise<void> => setTimeout(seconds * 1000);

/** Repeats `look` until it finds something; resolves to `undefined` when the time is up. An error of `look` ends the wait. */
export async function waitFor<T>(
    { seconds, every = 1 }: { readonly seconds: number; readonly every?: number },
    look: () => Promise<T | undefined | false> | T | undefined | false,
): Promise<T | undefined> {
    const end = performance.now() + seconds * 1000;
    for (;;) {
        const found = await look();
        if (found !== undefined && found !== false) return found;
        if (performance.now() >= end) return undefined;
        await sleep(every);
    }
}
