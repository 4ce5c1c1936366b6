// The kubelet's probes. `/ready` is about the member, and `/alive` about the agent itself. No probe of the server's life asks the agent: the
// kubelet would kill a healthy server whenever the agent is away. The same port serves `/metrics`.

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { answerScrapes, type Sample } from "../metrics";
import type { Member } from "./member";
import type { Observer } from "./observer";

/** The age up to which a view answers a probe, in seconds. So requests from outside cannot keep the server busy. */
const FRESH_SECONDS = 0.5;

/** For so long after its start, a silent server is no fault, in seconds. */
const STARTING_SECONDS = 30;

/** Rejects if the port is in use. The kubelet shows no text of an answer, so the log has it. */
export async function answerProbes(
    member: Member,
    observer: Observer,
    port: number,
    metrics: () => Promise<readonly Sample[]>,
): Promise<Server> {
    let said: string | undefined;
    const whyUnready = async (): Promise<string> => {
        const { server, silence } = await observer.view(FRESH_SECONDS);
        const isStarting =
            !member.isStarted || member.pod.clock.now() < member.startedAt + STARTING_SECONDS;
        const whySilent = isStarting
            ? "its server has not opened yet"
            : `its server does not answer: ${silence}`;
        const why = server ? (server.unready ?? "") : whySilent;
        // A number of seconds or bytes that changes is no news.
        const news = why.replaceAll(/\d+/g, "");
        if (news !== said) member.log(`${member.name} is ${why ? `not ready: ${why}` : "ready"}`);
        said = news;
        return why;
    };
    const answerScrape = answerScrapes(member.pod, metrics);
    const server = createServer(({ url }, response) => {
        if (url === "/metrics") void answerScrape(response);
        else if (url !== "/ready") response.writeHead(url === "/alive" ? 200 : 404).end();
        else void whyUnready().then((why) => response.writeHead(why ? 503 : 200).end());
    }).listen(port);
    await once(server, "listening");
    return server;
}
