// Restarts a process whose disk accepts no writes, as the liveness probe of YugabyteDB's chart does. The container's own liveness probe
// asks only the console, which answers without the disk.

import type { Member } from "../../../../pod/agent/member";
import { messageOf } from "../../../../pod/log";
import type { Universe } from "../universe";

/** The pause between two checks, and the time limit of one, in seconds. */
export const CHECK_SECONDS = 10;
/** The number of failed checks in a row after which the process is restarted. */
const MOST_FAILURES = 3;

/** Returns one check of the disk. */
export function watchdog(member: Member, universe: Universe): () => Promise<void> {
    const { name, plan, pod } = member;
    // The database's container writes, so a disk that hangs does not stop the agent. Overwriting a block needs no room on a full disk.
    const write = ["dd", "if=/dev/zero", `of=${plan.disk}/disk.check`, "bs=4096", "count=1"];
    const run = async (...command: string[]) =>
        (await pod.tools()).run(command, { seconds: CHECK_SECONDS });
    const runs = () => universe.releaseOf(name, "127.0.0.1").then(Boolean, () => false);
    let failures = 0;
    return async () => {
        const isWatched = !member.isStopping && (await runs());
        const fault = isWatched
            ? await run(...write, "conv=notrunc,fsync").then(() => undefined, messageOf)
            : undefined;
        // The first write needs room, and a restart makes none.
        failures = fault === undefined || fault.includes("No space left") ? 0 : failures + 1;
        if (fault === undefined || failures < MOST_FAILURES) return;
        failures = 0;
        member.log(`the server of ${name} is restarted: its disk accepts no writes (${fault})`);
        // The server, or tini before it, is the first process of its container.
        await run("bash", "-c", "kill -TERM 1");
    };
}
