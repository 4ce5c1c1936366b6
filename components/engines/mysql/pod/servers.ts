// The members' servers, as agents and jobs reach them over the network.

import type { Pod } from "../../../pod/pod";
import type { Changes } from "../../../pod/record";
import { ASKING_SESSION, isCrowded, type Login, type Network, SESSION, using } from "./connection";
import { errorNumber, runAll, type Sql } from "./sql";
import { RESERVED_PORT, SQL_PORT } from "./plans";
import { serverOf } from "./queries";
import type { Server } from "./state";

/** In place of a member: the server behind the Service for writes. */
export const WRITE_SERVICE = Symbol("the Service for writes");
type Target = string | typeof WRITE_SERVICE;

type Work<T> = (sql: Sql) => Promise<T>;

/** The time limit of a login and of a statement, in seconds. All statements that touch the binary log wait while the disk is full. */
export const STATEMENT_SECONDS = 15;

const ACCESS_DENIED = 1045;
/** The reserved port refuses other accounts with this error, after it has accepted their password. */
const LACKS_PRIVILEGE = 1227;

/** Whether a server runs, and has refused the password. */
export const isDenied = (error: unknown): boolean => errorNumber(error) === ACCESS_DENIED;

/** Every method rejects if the server does not answer, unless it says otherwise. */
export class Servers {
    /** Without `login`, sessions are those of Quorum's administrator, with the mounted password. */
    public constructor(
        private readonly pod: Pod,
        private readonly network: Network,
        private readonly login?: Login,
    ) {}

    public as(login: Login): Servers {
        return new Servers(this.pod, this.network, login);
    }

    /** Runs queries. */
    public ask<T>(target: Target, work: Work<T>, seconds = STATEMENT_SECONDS): Promise<T> {
        return using(this.open(target, ASKING_SESSION, seconds), seconds, work);
    }

    /** Runs statements that change something. */
    public change<T>(target: Target, work: Work<T>, seconds = STATEMENT_SECONDS): Promise<T> {
        return using(this.open(target, SESSION, STATEMENT_SECONDS), seconds, work);
    }

    public run(target: Target, ...statements: readonly string[]): Promise<void> {
        return this.change(target, (sql) => runAll(sql, statements));
    }

    public stateOf(target: Target): Promise<Server> {
        return this.ask(target, serverOf);
    }

    /** Asks members at once. Each of them is in one of the two results, in the given order. */
    public async askAll<T>(members: readonly string[], work: Work<T>, seconds?: number) {
        const results = await Promise.allSettled(
            members.map((name) => this.ask(name, work, seconds)),
        );
        const [answers, errors] = [new Map<string, T>(), new Map<string, unknown>()];
        for (const [at, result] of results.entries()) {
            if (result.status === "fulfilled") answers.set(members[at]!, result.value);
            else errors.set(members[at]!, result.reason);
        }
        return { answers, errors };
    }

    /** The states of those members that answer. */
    public async statesOf(members: readonly string[]): Promise<Map<string, Server>> {
        return (await this.askAll(members, serverOf)).answers;
    }

    /** Resolves to false only if the server has refused the password. */
    public acceptsLogin(target: Target): Promise<boolean> {
        return this.ask(target, () => Promise.resolve(true)).catch((error: unknown) => {
            if (isDenied(error)) return false;
            if (isCrowded(error) && errorNumber((error as Error).cause ?? {}) === LACKS_PRIVILEGE)
                return true;
            throw error;
        });
    }

    /** Whether a login succeeds now. A member that is not reachable may still run, and have data. */
    public isReachable(member: string): Promise<boolean> {
        return this.acceptsLogin(member).catch(() => false);
    }

    /** The IP address of a member: that of its pod, or in layout cluster-per-zone that of its load balancer. */
    public addressOf(member: string): Promise<string> {
        return this.network.addressOf(this.pod.hostOf(member));
    }

    /** The changes of the record for a new primary. If its address is unknown now, its agent writes the address later. */
    public async ledBy(primary: string): Promise<Changes> {
        const address = await this.addressOf(primary).catch(() => undefined);
        return { primary, ...(address !== undefined && { address }) };
    }

    /** Takes the reserved port of a server that has no free connection. The Service for writes does not lead there. */
    private async open(target: Target, first: string, seconds: number) {
        const { pod } = this;
        const authority = pod.certificate("ca.crt");
        const login = this.login ?? { user: "quorum", password: pod.password("admin-password") };
        const at = (host: string, port: number) =>
            this.network.open({ host, port, authority }, login, first, seconds);
        const reserved = async () => {
            const member = target === WRITE_SERVICE ? (await pod.records.read()).primary : target;
            return at(pod.hostOf(member), RESERVED_PORT);
        };
        const host = target === WRITE_SERVICE ? pod.serviceHost() : pod.hostOf(target);
        return at(host, SQL_PORT).catch(async (error: unknown) => {
            if (!isCrowded(error)) throw error;
            return reserved().catch((cause: unknown) => {
                throw isDenied(cause) ? cause : Object.assign(error as Error, { cause });
            });
        });
    }
}
