// Durations in messages.

/** For example `40 s` or `3 min`. */
export const durationOf = (seconds: number): string =>
    seconds < 120 ? `${Math.round(seconds)} s` : `${Math.round(seconds / 60)} min`;
