// The add-on pooler (PgBouncer), where transactions wait instead of being lost while a server stops or leadership moves. Without the add-on
// its host name does not exist, and nothing is done.
//
// Whoever stops a server as planned pauses the pooler before. The member that leads afterwards resumes it, and also looks regularly for a
// pause that was forgotten. Every command has a time limit and no command fails, so no member waits for the pooler for ever.

import { addOnCertificates, addOnServices } from "../../../plan/names";
import type { Pod } from "../../../pod/pod";
import { within } from "../../../pod/wait";
import { ADMIN } from "./accounts";
import { type Network, withSession } from "./network";
import { POOLER_PORTS } from "./plans";
import type { Login } from "./session";

/** The time for running transactions to end before a pause, in seconds. Longer ones are cut off, as they are without a pooler. */
const PAUSE_SECONDS = 5;

/** How long a pause waits for the API server, in seconds, if the pooler's CA is known from an earlier answer. */
const AUTHORITY_SECONDS = 0.5;

export type Traffic = keyof typeof POOLER_PORTS;

/** PgBouncer's own database, for its commands. */
const CONSOLE = "pgbouncer";

/** An account, and the port at which it logs in. */
type Account = Pick<Extract<Login, { to: "pooler" }>, "user" | "password" | "database" | "port">;

export class Pooler {
    private authority: string | undefined;

    public constructor(
        private readonly pod: Pod,
        private readonly network: Network,
    ) {}

    public async exists(): Promise<boolean> {
        return (await this.instances()).length > 0;
    }

    public pause(...traffic: Traffic[]): Promise<void> {
        return this.tell("PAUSE", traffic);
    }

    public resume(...traffic: Traffic[]): Promise<void> {
        return this.tell("RESUME", traffic);
    }

    /** Whether an instance says that one of its databases is paused. */
    public async isPaused(traffic: Traffic): Promise<boolean> {
        const answers = await this.atEach([traffic], (ask) => databasesAt(ask));
        return answers.flat().some(({ paused }) => paused === 1);
    }

    /** Logs in at one of the pooler's Services, or at the address of an instance. PgBouncer turns to a server only for a statement. */
    public async logIn(host: string, account: Account): Promise<void> {
        const login = await this.loginAt(host, account);
        await withSession(this.network, login, (session) => session.rows("SELECT 1"));
    }

    /** The addresses of the instances. With the dot at the end of the name, the resolver tries no other name. */
    public instances(): Promise<string[]> {
        const service = this.pod.serviceHost(addOnServices(this.pod.cluster).pooler.instances);
        return this.network.addressesOf(`${service}.`).catch(() => []);
    }

    /** Sends a command for all databases at the same time, because a pause waits for the transactions of its database. */
    private async tell(command: string, traffic: readonly Traffic[]): Promise<void> {
        await this.atEach(traffic, async (ask) =>
            Promise.all((await databasesAt(ask)).map(({ name }) => ask(`${command} ${name}`))),
        );
    }

    /** Does something with all instances at the same time. */
    private async atEach<T>(traffic: readonly Traffic[], work: (ask: Ask) => Promise<T>) {
        const askAt =
            (host: string, port: number): Ask =>
            <Row extends object>(command: string) => {
                const password = this.pod.password("patroni-password");
                return this.loginAt(host, { port, database: CONSOLE, user: ADMIN, password })
                    .then((login) =>
                        withSession(this.network, login, (session) => session.rows<Row>(command)),
                    )
                    .catch(() => []);
            };
        const answers = (await this.instances()).flatMap((host) =>
            traffic.map((each) => work(askAt(host, POOLER_PORTS[each]))),
        );
        return Promise.all(answers);
    }

    /** A login that verifies the pooler. Its CA is not mounted, because the add-on restarts no member. */
    private async loginAt(host: string, account: Account): Promise<Login> {
        const { pod, authority: known } = this;
        const name = addOnCertificates(pod.cluster, "pooler");
        const reading = pod.home
            .get("configmaps", name)
            .then(({ data }) => (this.authority = data?.["ca.crt"]));
        const authority = await (known
            ? within(AUTHORITY_SECONDS, reading).catch(() => known)
            : reading);
        if (!authority) throw new Error(`ConfigMap ${name} has no ca.crt to verify the pooler`);
        const certifiedAs = pod.serviceHost(addOnServices(pod.cluster).pooler.writes);
        return { to: "pooler", host, ...account, authority, certifiedAs, seconds: PAUSE_SECONDS };
    }
}

/** Sends a command to one process of PgBouncer. It resolves to no rows if the command fails. */
type Ask = <Row extends object>(command: string) => Promise<Row[]>;

const databasesAt = async (ask: Ask) =>
    (await ask<{ name: string; paused: number }>("SHOW DATABASES")).filter(
        ({ name }) => name !== CONSOLE,
    );
