// The add-on pooler (PgBouncer), where transactions wait instead of being lost while a server stops or leadership moves. Without the add-on
// its host name does not exist, and nothing is done.
//
// Whoever stops a server as planned pauses the pooler before. The member that leads afterwards resumes it, and also looks regularly for a
// pause that was forgotten. Every command has a time limit and no command fails, so no member waits for the pooler for ever.

import type { Pod } from "../../../pod/pod";
import { ADMIN, verifierOf } from "./accounts";
import { type Network, withSession } from "./network";
import { POOLER_PORTS } from "./plans";

/** The time for running transactions to end before a pause, in seconds. Longer ones are cut off, as they are without a pooler. */
const PAUSE_SECONDS = 5;

export type Traffic = keyof typeof POOLER_PORTS;

/** PgBouncer's list of users. It needs the application's password to log in at members. Of Quorum's password it gets only the verifier. */
export const poolerUsers = (pod: Pod): string =>
    `"${pod.cluster.database}" "${pod.password("app-password")}"\n` +
    `"${ADMIN}" "${verifierOf(pod.password("patroni-password"))}"\n`;

export class Pooler {
    public constructor(
        private readonly pod: Pod,
        private readonly network: Network,
    ) {}

    public async exists(): Promise<boolean> {
        return (await this.instances()).length > 0;
    }

    public async pause(...traffic: Traffic[]): Promise<void> {
        await this.tell(`PAUSE ${this.pod.cluster.database}`, traffic);
    }

    public async resume(...traffic: Traffic[]): Promise<void> {
        await this.tell(`RESUME ${this.pod.cluster.database}`, traffic);
    }

    /** Whether an instance says that it is paused. */
    public async isPaused(traffic: Traffic): Promise<boolean> {
        const rows = await this.tell<{ name: string; paused: number }>("SHOW DATABASES", [traffic]);
        return rows.some(({ name, paused }) => name === this.pod.cluster.database && paused === 1);
    }

    /** With the dot at the end of the name, the resolver tries no other name. */
    private instances(): Promise<string[]> {
        const service = this.pod.serviceHost(`${this.pod.cluster.name}-pooler-instances`);
        return this.network.addressesOf(`${service}.`).catch(() => []);
    }

    /** Sends a command to all instances at the same time. */
    private async tell<Row extends object>(command: string, traffic: readonly Traffic[]) {
        const ask = (host: string, port: number) => {
            const password = this.pod.password("patroni-password");
            const login = { host, port, database: "pgbouncer", user: ADMIN, password };
            return withSession(
                this.network,
                { to: "pooler", ...login, seconds: PAUSE_SECONDS },
                (session) => session.rows<Row>(command),
            ).catch(() => []);
        };
        const answers = (await this.instances()).flatMap((host) =>
            traffic.map((each) => ask(host, POOLER_PORTS[each])),
        );
        return (await Promise.all(answers)).flat();
    }
}
