// The random order of the soak's steps.
import * as fc from "fast-check";
import { SEED } from "../harness/depth.js";

/** Has every item once in each round. The same seed gives the same order. */
export async function shuffled<T>(items: readonly T[], rounds = 1): Promise<T[]> {
    const round = fc.shuffledSubarray([...items], { minLength: items.length });
    return (await fc.sample(round, { seed: SEED, numRuns: rounds })).flat();
}
