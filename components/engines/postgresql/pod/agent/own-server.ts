// The server in this pod, as its superuser. The login is by the socket and needs no password: the kernel tells the server the user id of
// the agent, which is the server's own in every container of the pod (pg_hba, `peer`).

import { type Network, runEach, SharedSession, withSession } from "../network";
import { type Login, namesOf, type Session } from "../session";
import { DEFAULT_ACCESS_OPTIONS, SUPERUSER_OPTIONS } from "../session-options";

const QUERY_SECONDS = 5;
const CATALOGUE_SECONDS = 120;

export class OwnServer {
    private readonly shared = new SharedSession(() => this.network.open(this.login(QUERY_SECONDS)));

    public constructor(
        private readonly network: Network,
        private readonly sockets: string,
    ) {}

    /** Runs a short query. */
    public rows<Row extends object>(text: string, ...values: unknown[]): Promise<Row[]> {
        return this.shared.rows(text, ...values);
    }

    public async row<Row extends object>(text: string): Promise<Row> {
        return (await this.rows<Row>(text))[0]!;
    }

    public async isInRecovery(): Promise<boolean> {
        return (await this.row<{ recovers: boolean }>("SELECT pg_is_in_recovery() AS recovers"))
            .recovers;
    }

    public answers(): Promise<boolean> {
        return this.isInRecovery().then(
            () => true,
            () => false,
        );
    }

    /** Runs statements in a session of their own, each with a time limit. */
    public run(seconds: number, statements: readonly string[]): Promise<void> {
        return withSession(this.network, this.login(seconds), (own) => runEach(own, statements));
    }

    /** Resolves to the column `name` of a statement in any database. */
    public names(
        database: string,
        statement: string,
        seconds = CATALOGUE_SECONDS,
    ): Promise<string[]> {
        return this.inDatabase(database, (own) => namesOf(own, statement), seconds);
    }

    /** Opens a session in any database, for one piece of work. */
    public inDatabase<T>(
        database: string,
        work: (session: Session) => Promise<T>,
        seconds = CATALOGUE_SECONDS,
    ): Promise<T> {
        const login = { ...this.login(seconds), database, options: SUPERUSER_OPTIONS };
        return withSession(this.network, login, work);
    }

    /** Runs a query in a new session. Only that one shows that the server has told all of its processes about a reload. */
    public async freshRow<Row extends object>(text: string): Promise<Row> {
        const ask = (session: Session) => session.rows<Row>(text);
        return (await withSession(this.network, this.login(QUERY_SECONDS), ask))[0]!;
    }

    /** Opens a session that is read-only if the server's default says so. */
    public openWithDefaultAccess(): Promise<Session> {
        return this.network.open({ ...this.login(QUERY_SECONDS), options: DEFAULT_ACCESS_OPTIONS });
    }

    private login(seconds: number): Login & { readonly to: "socket" } {
        return {
            to: "socket",
            host: this.sockets,
            database: "postgres",
            user: "postgres",
            seconds,
        };
    }
}
