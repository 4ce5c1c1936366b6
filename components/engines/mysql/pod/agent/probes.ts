// The kubelet's probes, and the watch over a server that hangs. The kubelet does not probe the server's life: it would have to ask the
// agent, and would kill a healthy server whenever the agent is away.

import { once } from "node:events";
import { createServer } from "node:http";
import type { HeldConnection } from "./connection";
import { CHECK_SECONDS, hangs, longer, type Silence, unreadiness } from "./decide/health";
import type { ClusterRecord } from "./decide/record";
import { markStarted, progressOf, restartServer, spaceOf } from "./files";
import { log, messageOf } from "./log";
import { now, type Pod } from "./pod";
import { serverOf } from "./queries";

/**
 * Answers `/ready` for the member, and `/alive` for the agent itself. The kubelet shows no text of an answer, so the log has it. Rejects if
 * the port is in use.
 */
export async function answerProbes(
    pod: Pod,
    held: HeldConnection,
    record: () => ClusterRecord | undefined,
): Promise<void> {
    let said: string | undefined;
    const ready = async (): Promise<string> => {
        const [own, space] = [await serverOf(await held.open(), pod), await spaceOf(pod)];
        return unreadiness({ ...pod, record: record(), own, space }) ?? "";
    };
    const server = createServer((request, response) => {
        if (request.url !== "/ready") {
            response.writeHead(request.url === "/alive" ? 200 : 404).end();
            return;
        }
        void ready()
            .catch((error: unknown) => `its server does not answer: ${messageOf(error)}`)
            .then((why) => {
                if (why !== said) log(`${pod.member} is ${why ? `not ready: ${why}` : "ready"}`);
                said = why;
                response.writeHead(why ? 503 : 200).end(why);
            });
    }).listen(pod.probePort, "0.0.0.0");
    await once(server, "listening");
}

/** Returns one check of the server. A server that refuses the login, or has too many connections, does not hang. */
export function watchdog(pod: Pod, held: HeldConnection): () => Promise<void> {
    let silence: Silence | undefined;
    return async () => {
        const began = now();
        await held
            .open()
            .then((sql) => sql("DO 0"))
            .catch((error: unknown) => {
                // The agent cannot read its password, or has no more file descriptors. That says nothing about the server.
                const { syscall, code } = error as NodeJS.ErrnoException;
                if (syscall === "open" || code === "EMFILE") throw error;
            });
        if (held.answeredAt >= began) {
            silence = undefined;
            markStarted(pod);
            return;
        }
        silence = longer(silence, progressOf(pod));
        if (!hangs(silence)) return;
        const because = `it has not answered for more than ${silence.checks * CHECK_SECONDS} s`;
        silence = undefined;
        log(`the server of ${pod.member} is restarted: ${because}`);
        restartServer(pod, because);
    };
}
