// All that PostgreSQL's programs send over the network, except to Kubernetes: SQL and DNS lookups.

import { lookup } from "node:dns/promises";
import type { Pod } from "../../../pod/pod";
import { serially, within } from "../../../pod/wait";
import { type Login, openSession, type Session } from "./session";
import { whileCrowded } from "./sql";

/** The time limit of a lookup, in seconds. */
const LOOKUP_SECONDS = 3;

export interface Network {
    readonly open: (login: Login) => Promise<Session>;
    readonly addressesOf: (host: string) => Promise<string[]>;
}

export const NETWORK: Network = {
    open: (login) => whileCrowded(() => openSession(login), login.seconds || Infinity),
    addressesOf: async (host) =>
        (await within(LOOKUP_SECONDS, lookup(host, { all: true }))).map(({ address }) => address),
};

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

/** Runs short queries one after another in one session, because each new one costs the server a process. A failure ends the session. */
export class SharedSession {
    private session: Session | undefined;
    private readonly inTurn = serially();

    public constructor(private readonly open: () => Promise<Session>) {}

    public rows<Row extends object>(text: string, ...values: unknown[]): Promise<Row[]> {
        return this.inTurn(async () => {
            try {
                this.session ??= await this.open();
                return await this.session.rows<Row>(text, ...values);
            } catch (error) {
                this.end();
                throw error;
            }
        });
    }

    public end(): void {
        this.session?.end();
        this.session = undefined;
    }
}
