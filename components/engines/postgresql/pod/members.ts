// Questions and orders to the members, by Patroni's REST API and by SQL.

import { podOf } from "../../../plan/names";
import { messageOf } from "../../../pod/log";
import type { Pod } from "../../../pod/pod";
import { type ClusterRecord, union, without } from "../../../pod/record";
import { ADMIN } from "./accounts";
import { identityOf, type Network, type RestRequest, withSession } from "./network";
import type { Login, Session } from "./session";
import { type Status, View } from "./view";

const REST_SECONDS = 5;
const SWITCHOVER_SECONDS = 60;
/** The time limit of a statement, in seconds. A commit may have to wait until a replica has started. */
const STATEMENT_SECONDS = 120;

type MemberLogin = Extract<Login, { to: "member" }>;

/** A login by which the client verifies the server. */
export const verifiedLogin = (
    pod: Pod,
    login: { host: string; database: string; user: string; password: string },
): MemberLogin => ({
    to: "member",
    authority: pod.certificate("ca.crt"),
    seconds: STATEMENT_SECONDS,
    ...login,
});

export const adminLogin = (pod: Pod, host: string, database = "postgres"): MemberLogin =>
    verifiedLogin(pod, { host, database, user: ADMIN, password: pod.password("admin-password") });

/** The superuser also needs the members' certificate. */
export const superuserLogin = (pod: Pod, host: string, database = "postgres") => ({
    ...verifiedLogin(pod, {
        host,
        database,
        user: "postgres",
        password: pod.password("superuser-password"),
    }),
    identity: identityOf(pod),
});

export class Members {
    /** @param self the member of this pod, which is asked without DNS. */
    public constructor(
        private readonly pod: Pod,
        private readonly network: Network,
        private readonly self?: string,
    ) {}

    /** Whether the member's Patroni answers. */
    public answers(member: string): Promise<boolean> {
        return this.send(member, { method: "GET", path: "/liveness" }).then(
            () => true,
            () => false,
        );
    }

    /** Resolves to `undefined` without an answer. */
    public async statusOf(member: string): Promise<Status | undefined> {
        try {
            const answer = await this.send(member, { method: "GET", path: "/patroni" });
            const status = JSON.parse(answer) as Partial<Status>;
            return status.patroni?.name === podOf(member) ? (status as Status) : undefined;
        } catch {
            return undefined;
        }
    }

    /**
     * Asks the planned members and those of the record, each about itself.
     *
     * GET /cluster on one member would return all of this, but must not be used: it makes that member's Patroni read the lock again. If
     * this happens after Patroni decided to take the lock and before it writes, the write replaces a lock that another member has just
     * taken (dcs/kubernetes.py, attempt_to_acquire_leader). [Seen with Patroni 4.1.5: two members were promoted, to one timeline.]
     */
    public async view(record: ClusterRecord, planned = record.planned): Promise<View> {
        const { members, leaving, preferred } = record;
        // A member that leaves may be lost. It is asked first, so that the wait for it does not count as the lag of others.
        const unplanned = without(union(members, leaving), ...planned);
        // The preferred member is asked last. The leader keeps writing, so a member that is asked before the leader always seems to lag.
        const rounds = [
            without(unplanned, preferred),
            without(planned, preferred),
            union(unplanned, planned).filter((member) => member === preferred),
        ];
        const statuses: (Status | undefined)[] = [];
        for (const round of rounds) {
            statuses.push(...(await Promise.all(round.map((member) => this.statusOf(member)))));
        }
        return new View(statuses.filter((status) => status !== undefined));
    }

    /**
     * Moves leadership, and logs Patroni's answer. Without `to` the preferred member becomes the leader, and no write succeeds for 0.6 s.
     * With `to`, writes stop for longer: the other members pause for 2 s (patroni/ha.py, process_unhealthy_cluster), and with quorum commit
     * the new leader acknowledges nothing until they follow it. For a few seconds after a member has joined, it is not part of the quorum,
     * and Patroni refuses it. Callers ask again then.
     */
    public async switchOver(from: string, to?: string): Promise<void> {
        const body = { leader: podOf(from), ...(to !== undefined && { candidate: podOf(to) }) };
        const request = { path: "/switchover", body, seconds: SWITCHOVER_SECONDS };
        const answer = await this.send(from, { method: "POST", ...request }).catch(messageOf);
        this.pod.log(`Patroni: ${answer}`);
    }

    public send(
        member: string,
        request: Omit<RestRequest, "host" | "seconds"> & { readonly seconds?: number },
    ): Promise<string> {
        const host = member === this.self ? "127.0.0.1" : this.pod.hostOf(member);
        return this.network.rest({ host, seconds: REST_SECONDS, ...request });
    }

    /** Opens a session of Quorum's account on a member. */
    public async withSession<T>(
        member: string,
        work: (session: Session) => Promise<T>,
        { database = "postgres", seconds = STATEMENT_SECONDS } = {},
    ): Promise<T> {
        const login = adminLogin(this.pod, this.pod.hostOf(member), database);
        return withSession(this.network, { ...login, seconds }, work);
    }

    public rows<Row extends object>(member: string, text: string, ...values: unknown[]) {
        return this.withSession(member, (session) => session.rows<Row>(text, ...values));
    }
}
