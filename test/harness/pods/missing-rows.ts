// The comparison of a member's rows with the acknowledged writes, for a member that may still be catching up.
import { eventually } from "./kubernetes.js";
import type { Difference } from "./workload.js";

/**
 * Compares until no write is missing, or the time is up. Resolves to the last difference.
 *
 * @throws Error if the member never answered: then nothing is known about its rows.
 */
export async function missingRows(
    member: string,
    seconds: number,
    compare: () => Promise<Difference>,
): Promise<Difference> {
    let found: Difference | undefined;
    await eventually(`${member} to have every acknowledged write`, seconds, async () => {
        found = await compare();
        return found.lost.length === 0;
    }).catch((error: unknown) => {
        if (!found) throw error;
    });
    return found!;
}
