// The only source of chance in a simulation.

/** Random choices, which are the same for the same seed (mulberry32). */
export class Random {
    public constructor(private state: number) {}

    /** A number from 0 to below 1. */
    public next(): number {
        const state = (this.state = (this.state + 0x6d2b79f5) | 0);
        let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
        mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
        return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
    }

    /** True in this share of the calls. */
    public chance(share: number): boolean {
        return this.next() < share;
    }

    /** A whole number. Both limits are possible. */
    public between(least: number, most: number): number {
        return least + Math.floor(this.next() * (most - least + 1));
    }

    public oneOf<T>(all: readonly T[]): T | undefined {
        return all[this.between(0, all.length - 1)];
    }
}

/** The seed of the next history. It is not `seed + 1`, or the runs with SEED=1 and SEED=2 would have almost the same histories. */
export const seedAfter = (seed: number): number => (Math.imul(seed, 1664525) + 1013904223) >>> 0;
