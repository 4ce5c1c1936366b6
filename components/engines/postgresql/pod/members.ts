// Logins and questions to the members.

import type { Pod } from "../../../pod/pod";
import { type ClusterRecord, union } from "../../../pod/record";
import { ADMIN } from "./accounts";
import { leadershipOf } from "./leadership/record";
import { identityOf, type Network, withSession } from "./network";
import type { Login, Session } from "./session";
import { STATUS, type Status, View } from "./view";

/** The time limit of a member's status, in seconds. */
const STATUS_SECONDS = 5;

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
    public constructor(
        private readonly pod: Pod,
        private readonly network: Network,
    ) {}

    /** Resolves to `undefined` without an answer. */
    public async statusOf(member: string): Promise<Status | undefined> {
        const ask = (session: Session) => session.rows<Status>(STATUS);
        return (
            await this.withSession(member, ask, { seconds: STATUS_SECONDS }).catch(() => [])
        )[0];
    }

    public async answers(member: string): Promise<boolean> {
        return (await this.statusOf(member)) !== undefined;
    }

    /** Asks the planned members and those of the record, each about itself. */
    public async view(record: ClusterRecord, planned = record.planned): Promise<View> {
        const answers = await Promise.all(
            union(record.members, planned).map(async (member) => {
                const status = await this.statusOf(member);
                return status ? [[member, status] as const] : [];
            }),
        );
        return new View(new Map(answers.flat()), leadershipOf(record));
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
