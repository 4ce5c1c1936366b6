// Waits for servers on this machine. They answer within milliseconds, so the pauses are shorter than those of the tests on pods.
import { setTimeout } from "node:timers/promises";
import { expect } from "vitest";
import { waitFor } from "../../../components/pod/wait.js";

const SECONDS = 120;
const PAUSE_SECONDS = 0.1;

export type Soon<T> = ReturnType<typeof expect.poll<T>>;

/** As `expect`, but `look` is repeated until the assertion holds. It works only inside a test. */
export const soon = <T>(look: () => T): Soon<T> =>
    expect.poll(look, { timeout: SECONDS * 1000, interval: PAUSE_SECONDS * 1000 });

/** Repeats `look` until it resolves to a true value, also after an error. `log` explains a failure. */
export async function until(
    what: string,
    look: () => unknown,
    log = () => "",
    seconds = SECONDS,
): Promise<void> {
    let cause: unknown;
    const holds = async () => {
        try {
            return Boolean(await look());
        } catch (error) {
            cause = error;
            return false;
        }
    };
    if (await waitFor({ seconds, every: PAUSE_SECONDS }, holds)) return;
    throw new Error(`waited ${seconds} s for ${what}\n${log()}`, { cause });
}

/** A time between the previous write and the next one. */
export async function instant(): Promise<string> {
    await setTimeout(10);
    const time = new Date().toISOString();
    await setTimeout(10);
    return time;
}
