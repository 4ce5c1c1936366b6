// How large a specification may be. Each limit protects something that has a fixed size, so that no update fails halfway.

import { partsOf, storedText } from "./input";
import type { Problem } from "./problems";

export const LIMITS = {
    /** Entries of a list or a map, such as `users`. */
    entries: 5000,
    /** MySQL has about 650 settings, and Quorum owns many of them. */
    settings: 500,
    /**
     * KiB of one key, except for `users` and `databases`. An object's annotations may have 256 KiB together, and a pod's have
     * `pod.annotations` and a plan with the settings, which PostgreSQL's has twice.
     */
    keyKib: 64,
    /** KiB of the ConfigMap that stores the specification, as it was given and with its defaults. Kubernetes allows 1024. */
    storedKib: 1000,
} as const;

const kibOf = (text = ""): number => Math.ceil(Buffer.byteLength(text) / 1024);

/** The problems of plain data that is too large. Nothing else is checked then, so the refusal comes at once. */
export function sizeProblems(input: unknown): Problem[] {
    const problems = partsOf(input).flatMap(({ keys, value }) => {
        const path = keys.join(".");
        const most = path === "settings" ? LIMITS.settings : LIMITS.entries;
        const { length } = typeof value === "object" ? Object.keys(value ?? {}) : [];
        const isBounded = keys.length === 1 && !["users", "databases"].includes(path);
        const kib = isBounded ? kibOf(JSON.stringify(value)) : 0;
        const reason =
            length > most
                ? `has ${length} entries, and may have ${most}: remove some`
                : `has ${kib} KiB, and may have ${LIMITS.keyKib}: shorten it`;
        return length > most || kib > LIMITS.keyKib ? [{ path, value, reason }] : [];
    });
    return problems.length > 0 ? problems : storedProblems(input, input);
}

/** Refuses a specification that could not be stored (`writeReached`). `complete` is the one with the defaults. */
export function storedProblems(input: unknown, complete: unknown): Problem[] {
    const reason = `would take more than ${LIMITS.storedKib} KiB in its ConfigMap: move some of quorum:users and quorum:databases to a second cluster`;
    return kibOf([input, complete].map(storedText).join("")) > LIMITS.storedKib
        ? [{ path: "", value: input, reason }]
        : [];
}
