// What keeps clients from a server that answers its agent: a lock, a setting, a limit. Only the report learns of it. The search has a loop
// of its own, so it changes and delays no probe and no decision.

import { quorumCommand, shellWord } from "../../plan/commands";
import { podOf } from "../../plan/names";
import type { Observation, Problem } from "../report";
import type { Member } from "./member";
import type { Observer } from "./observer";

export interface Obstacle extends Problem {
    /** It stays the same for as long as the obstacle lasts. Two short locks have different keys, so their times do not add up. */
    readonly key: string;
    /** What the report must deny. Left out if only some clients fail. */
    readonly denies?: "acceptsWrites" | "counts";
    /** How many members must count because of it, if these are more than usual. */
    readonly quorum?: number;
    /** How long it must last before it is reported. Default: {@link LASTING_SECONDS}. */
    readonly seconds?: number;
}

/** The seconds between two searches. Each may cost the server a connection. */
export const SEARCH_SECONDS = 10;
/** The same after a finding, so that its end shows soon. */
const FOLLOW_SECONDS = 3;
/** An obstacle is reported when every search has found it for so many seconds. Quorum's own locks and handovers give up after 10 s. */
export const LASTING_SECONDS = 15;

export class Obstacles {
    private found: readonly (Obstacle & { readonly since: number })[] = [];
    private role: Observation["role"];
    private searchedAt = -Infinity;

    public constructor(
        private readonly member: Member,
        private readonly observer: Observer,
        private readonly search?: (seen: Observation) => Promise<readonly Obstacle[]>,
    ) {}

    /** Runs one search. Resolves to the seconds until the next one. */
    public async next(): Promise<number> {
        const { server } = await this.observer.view(SEARCH_SECONDS);
        const isServing = server?.role !== undefined && !this.member.isStopping;
        const found = await Promise.resolve(isServing ? this.search?.(server) : undefined).catch(
            (error: unknown) => {
                // Nothing else would end an earlier finding.
                this.found = [];
                throw error;
            },
        );
        const now = this.member.pod.clock.now();
        const earlier = server?.role === this.role ? this.found : [];
        this.found = (found ?? []).map((obstacle) => ({
            ...obstacle,
            since: earlier.find(({ key }) => key === obstacle.key)?.since ?? now,
        }));
        [this.role, this.searchedAt] = [server?.role, now];
        return this.found.length > 0 ? FOLLOW_SECONDS : SEARCH_SECONDS;
    }

    /** The observation as the report has it. A remedy for a primary may harm a replica, so findings end with the role. */
    public addTo(server: Observation): Observation {
        const lasting = this.found.filter(
            ({ since, seconds = LASTING_SECONDS }) => this.searchedAt - since >= seconds,
        );
        if (lasting.length === 0 || server.role !== this.role) return server;
        const allows = (answer: Obstacle["denies"]) =>
            !lasting.some(({ denies }) => denies === answer);
        return {
            ...server,
            acceptsWrites: server.acceptsWrites && allows("acceptsWrites"),
            counts: server.counts && allows("counts"),
            quorum: Math.max(server.quorum, ...lasting.map(({ quorum = 0 }) => quorum)),
            problems: [
                ...lasting.map(({ what, remedy, forbidsRestart }) => ({
                    what,
                    remedy,
                    forbidsRestart,
                })),
                ...(server.problems ?? []),
            ],
        };
    }
}

/** The command line that runs a program in the database's container of this member. */
export const commandIn = ({ pod, name }: Member, container: string, ...words: string[]): string =>
    `kubectl --namespace ${pod.cluster.namespace} exec ${podOf(name)} --container ${container} -- ${words.map(shellWord).join(" ")}`;

/** The command line that runs the administrator's client on this member. `quorum sql --admin` cannot be sent to a replica. */
export const adminCommand = (member: Member, container: string, ...args: string[]): string =>
    commandIn(
        member,
        container,
        "bash",
        `${member.pod.paths.scripts}/client.sh`,
        "--admin",
        ...args,
    );

/** The command line of `quorum logs` or `quorum restart` for this member. */
export const memberCommand = ({ pod, name }: Member, command: "logs" | "restart"): string =>
    quorumCommand(command, { namespace: pod.cluster.namespace, name });

/** The accounts with which members reach one another, and the keys of their passwords. */
export const LOGINS = { quorum: "admin-password", replication: "replication-password" };

/** An account of Quorum, such as one of {@link LOGINS}, has another password than the Secret. Open connections go on working, so nothing else shows it. */
export const changedPassword = ({ pod }: Member, account: string, key: string): Obstacle => ({
    key,
    what: `the password of ${account} was changed in the database, so a member that restarts cannot join`,
    remedy: `Set it back on the primary with ALTER USER. This prints it: kubectl --namespace ${pod.cluster.namespace} get secret ${pod.names.credentials} --output 'go-template={{or (index .data "servers.${key}") (index .data "${key}") | base64decode}}'`,
    forbidsRestart: true,
});

interface Crowding {
    /** The user with the most connections. */
    readonly holder?: string | null;
    /** The command that ends that user's idle sessions. */
    readonly ending?: string | undefined;
    readonly hasPooler?: true;
}

/** A server has no free connection. A restart is no remedy: the clients connect again. */
export function noConnections(
    member: Member,
    { holder, ending, hasPooler }: Crowding = {},
): Obstacle {
    const most = holder ? `. User ${holder} has the most` : "";
    const atOnce = ending ? `. This ends idle sessions: ${ending}` : "";
    return {
        key: "connections",
        what: `${member.name} refuses new clients, because all of max_connections are in use`,
        remedy: `Make the clients' pools smaller, ${hasPooler ? "connect through the add-on pooler, " : ""}or raise quorum:settings.max_connections${most}${atOnce}`,
    };
}
