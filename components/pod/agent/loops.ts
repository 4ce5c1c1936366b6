// Work that an agent repeats for as long as it runs.

import { type Log, messageOf, RoundLog } from "../log";
import type { Pod } from "../pod";

/**
 * Starts a loop with a pause after each round. A round may resolve to another pause, in seconds. An error ends only its round. `say` and
 * errors are logged unless the previous round had the same line.
 */
export function every(
    { clock, log }: Pick<Pod, "clock" | "log">,
    seconds: number,
    round: (say: Log) => Promise<unknown>,
): void {
    const rounds = new RoundLog(log);
    void (async () => {
        for (;;) {
            const pause = await round(rounds.say).catch((error: unknown) =>
                rounds.say(messageOf(error)),
            );
            rounds.endRound();
            await clock.sleep(typeof pause === "number" ? pause : seconds);
        }
    })();
}
