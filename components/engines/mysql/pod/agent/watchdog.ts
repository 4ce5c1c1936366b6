// The watch over a server that hangs, in place of a liveness probe.

import { CHECK_SECONDS, hangs, longer, type Silence } from "./decide/health";
import type { OwnServer } from "./own-server";

/** Returns one check of the server. A server that refuses the login, or has too many connections, does not hang. */
export function watchdog(own: OwnServer): () => Promise<void> {
    const { member } = own;
    let silence: Silence | undefined;
    return async () => {
        // A server that shuts down does not answer either.
        if (member.isStopping || !own.hasProcess) {
            silence = undefined;
            return;
        }
        const began = member.pod.clock.now();
        await own
            .held()
            .then((sql) => sql("DO 0"))
            .catch((error: unknown) => {
                // The agent cannot read its password, or has no more file descriptors. That says nothing about the server.
                const { syscall, code } = error as NodeJS.ErrnoException;
                if (syscall === "open" || code === "EMFILE") throw error;
            });
        if (own.answeredAt >= began) {
            silence = undefined;
            own.noteStarted();
            return;
        }
        silence = longer(silence, own.progress);
        if (!hangs(silence)) return;
        const because = `it has not answered for more than ${silence.checks * CHECK_SECONDS} s`;
        silence = undefined;
        member.log(`the server of ${member.name} is restarted: ${because}`);
        own.restart(because);
    };
}
