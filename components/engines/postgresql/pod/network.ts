// All that PostgreSQL's programs send over the network, except to Kubernetes: SQL, requests to Patroni, and DNS lookups.

import { lookup } from "node:dns/promises";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import type { Pod } from "../../../pod/pod";
import { within } from "../../../pod/wait";
import { ADMIN } from "./accounts";
import { REST_PORT } from "./plans";
import { type Login, openSession, type Session } from "./session";
import { whileCrowded } from "./sql";

/** The time limit of opening a connection to Patroni, and of a lookup, in seconds. */
const CONNECT_SECONDS = 3;

export interface RestRequest {
    readonly method: "GET" | "POST" | "PATCH";
    readonly host: string;
    readonly path: string;
    readonly body?: object;
    readonly seconds: number;
}

export interface Network {
    /** Resolves to Patroni's answer. Rejects without an answer, and if its status is no success. */
    readonly rest: (request: RestRequest) => Promise<string>;
    readonly open: (login: Login) => Promise<Session>;
    readonly addressesOf: (host: string) => Promise<string[]>;
}

export const networkOf = (pod: Pod): Network => ({
    rest: (sent) => askPatroni(pod, sent),
    open: (login) => whileCrowded(() => openSession(login), login.seconds),
    addressesOf: async (host) =>
        (await within(CONNECT_SECONDS, lookup(host, { all: true }))).map(({ address }) => address),
});

/** Opens a session for one piece of work. */
export async function withSession<T>(
    { open }: Network,
    login: Login,
    work: (session: Session) => Promise<T>,
): Promise<T> {
    const session = await open(login);
    return work(session).finally(() => session.end());
}

/** Runs statements one by one. Sent together, they would be one transaction, and a syntax error would come before every SET. */
export async function runEach(session: Session, statements: readonly string[]): Promise<void> {
    for (const statement of statements) await session.rows(statement);
}

/** The members' certificate and its key. */
export const identityOf = (pod: Pod) => ({
    cert: pod.certificate("node.crt"),
    key: pod.certificate("node.key"),
});

/** Every request verifies the server, so only a member gets the password. Patroni requires that and a certificate for every change. */
async function askPatroni(pod: Pod, { method, host, path, body, seconds }: RestRequest) {
    const sent = request({
        ...{ method, host, port: REST_PORT, path, agent: false },
        ca: pod.certificate("ca.crt"),
        ...(method !== "GET" && {
            ...identityOf(pod),
            auth: `${ADMIN}:${pod.password("patroni-password")}`,
            headers: { "content-type": "application/json" },
        }),
    });
    const giveUp = () => sent.destroy(new Error(`Patroni at ${host} does not answer`));
    const timers = [
        setTimeout(giveUp, seconds * 1000),
        setTimeout(() => sent.socket?.connecting && giveUp(), CONNECT_SECONDS * 1000),
    ];
    try {
        const response = await new Promise<IncomingMessage>((resolve, reject) => {
            sent.on("response", resolve).on("error", reject).end(JSON.stringify(body));
        });
        const answer = await text(response);
        if (response.statusCode! < 300) return answer;
        throw new Error(`HTTP ${response.statusCode!} from Patroni at ${host}: ${answer}`);
    } finally {
        timers.forEach(clearTimeout);
    }
}
