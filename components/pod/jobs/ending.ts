// Ends a user's work on a server. A server only marks a session to end, and a rollback or a blocked call can keep it for long.

import { waitFor } from "../wait";

const END_SECONDS = 5;

/**
 * Ends the sessions that `list` has now, and resolves when it has none of them any more. Later ones are left alone, because they begin
 * with the user's present rights.
 */
export async function endAll<Id extends number | string>(
    list: () => Promise<readonly Id[]>,
    end: (id: Id) => Promise<unknown>,
): Promise<void> {
    let left = await list();
    for (const id of left) await end(id);
    await waitFor({ seconds: END_SECONDS, every: 0.1 }, async () => {
        const listed = left.length > 0 ? await list() : [];
        left = left.filter((id) => listed.includes(id));
        return left.length === 0;
    });
    if (left.length > 0) throw new Error(`these sessions have not ended yet: ${left.join(", ")}`);
}
