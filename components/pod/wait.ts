// Time, and bounded waits.

import { setTimeout } from "node:timers/promises";

export const sleep: Clock["sleep"] = (seconds, options) =>
    setTimeout(seconds * 1000, undefined, options);

export interface Clock {
    /** The time in seconds since any moment. It is never set back. */
    readonly now: () => number;
    /** The machine's time in milliseconds since 1970, for times that are stored or shown. It may be wrong, and may be set back. */
    readonly date: () => number;
    /** With `ref: false` the wait does not keep the process alive. */
    readonly sleep: (seconds: number, options?: { readonly ref: boolean }) => Promise<void>;
}

export const SYSTEM_CLOCK: Clock = {
    now: () => performance.now() / 1000,
    date: () => Date.now(),
    sleep,
};

/** The pause between two looks of a wait that has lasted so many seconds. A short wait is not prolonged much, and a long one costs little. */
export const pauseAfter = (seconds: number): number => (seconds < 15 ? 0.25 : 1);

interface Patience {
    readonly seconds: number;
    /** The pause between two looks, in seconds. Default: 1. */
    readonly every?: number;
    readonly clock?: Clock;
}

/** Repeats `look` until it finds something; resolves to `undefined` when the time is up. An error of `look` ends the wait. */
export async function waitFor<T>(
    { seconds, every = 1, clock = SYSTEM_CLOCK }: Patience,
    look: () => Promise<T | undefined | false> | T | undefined | false,
): Promise<T | undefined> {
    const end = clock.now() + seconds;
    for (;;) {
        const found = await look();
        if (found !== undefined && found !== false) return found;
        if (clock.now() >= end) return undefined;
        await clock.sleep(every);
    }
}

export class TimeLimitError extends Error {}

/** Rejects with a {@link TimeLimitError} if `work` takes longer. The work itself goes on. */
export function within<T>(seconds: number, work: Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
        const late = () => reject(new TimeLimitError(`no answer within ${seconds} s`));
        const timer = globalThis.setTimeout(late, seconds * 1000);
        void work.then(resolve, reject).finally(() => clearTimeout(timer));
    });
}

/** Returns a function that runs each piece of work when the previous one has ended. */
export function serially(): <T>(work: () => Promise<T>) => Promise<T> {
    let last: Promise<unknown> = Promise.resolve();
    return (work) => (last = last.then(work, work));
}
