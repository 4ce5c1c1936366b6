// A pod of a MySQL cluster for tests: the real verbs of agents and jobs, with imitated servers.
import { expect, onTestFinished } from "vitest";
import { OwnServer } from "../../../../components/engines/mysql/pod/agent/own-server.js";
import { membershipVerbs } from "../../../../components/engines/mysql/pod/jobs/membership.js";
import type {
    MysqlAgentPlan,
    MysqlJobPlan,
    Settings,
} from "../../../../components/engines/mysql/pod/plans.js";
import { Servers } from "../../../../components/engines/mysql/pod/servers.js";
import { MARK } from "../../../../components/engines/mysql/pod/transactions.js";
import { runMembership } from "../../../../components/pod/jobs/procedure.js";
import type { MembershipPlan, Update } from "../../../../components/pod/plans.js";
import type { Surroundings } from "../../../../components/pod/pod.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C, type Ending, membershipPlan, Scene } from "../../pod/scene.js";
import { ID } from "./given.js";
import { type ImitatedServer, ServersImitation, STARTED } from "./servers-imitation.js";

export type Kind = "group" | "async";
export const KINDS = ["group", "async"] as const;

export const FORMED = { clusterId: ID, primary: A, members: [A, B, C] };
export const CLOSED = `${ID}:1-9,\n${MARK}:6-7`;
export const ACCOUNTS = ["root", "admin", "replication", "clone", "app"];

const AUTHORITY = "the CA of the members";

/** Its servers run as the record says. Without a primary in the record, they have just started with the cluster's data. */
export class MysqlScene extends Scene {
    public readonly imitation = new ServersImitation(A);
    public readonly servers = new Servers(this.pod, this.imitation);
    public settings: Settings = { values: {}, optionFile: "my-1.cnf" };

    public constructor(
        private readonly kind: Kind,
        record: RecordValues = FORMED,
        surroundings: Partial<Surroundings> = {},
    ) {
        super(record, surroundings);
        this.mount("certificates", { "ca.crt": AUTHORITY });
        this.mount(
            "credentials",
            Object.fromEntries(ACCOUNTS.map((each) => [`${each}-password`, `password-of-${each}`])),
        );
        this.setAll();
        if (record.primary) this.letLead(record.primary);
        // No test may send a password to a server that was not verified, or use a session that quorum:settings can change.
        onTestFinished(() => {
            for (const { to, first } of this.imitation.logins) {
                if ("host" in to) expect(to.authority).toBe(AUTHORITY);
                expect(first).toMatch(
                    /^SET time_zone='SYSTEM', sql_mode='TRADITIONAL', lc_messages='en_US', autocommit=ON, /,
                );
            }
        });
    }

    public get own(): MysqlJobPlan {
        return { isGroup: this.kind === "group", settings: this.settings };
    }

    public setAll(...changes: Partial<ImitatedServer>[]): this {
        for (const member of [A, B, C]) this.imitation.set(member, ...changes);
        return this;
    }

    /** Lets all three servers replicate, with this primary. */
    public letLead(primary: string): this {
        const isGroup = this.kind === "group";
        this.setAll(STARTED, isGroup ? { state: "ONLINE" } : { source: primary });
        this.imitation.set(primary, { isPrimary: isGroup, isReadOnly: false, source: undefined });
        return this;
    }

    /** Runs the membership job. */
    public update(
        plan: Partial<MembershipPlan<MysqlJobPlan>> = {},
        update?: Update,
    ): Promise<Ending> {
        const job = this.job(membershipPlan(this.own, { timeout: 100, ...plan }), update);
        return this.ending(runMembership(job, membershipVerbs({ job, servers: this.servers })));
    }

    /** The server beside the agent of the first member. */
    public ownServer(): OwnServer {
        const plan: MysqlAgentPlan = { ...this.own, serverId: 1, run: this.folder("mysqld") };
        return new OwnServer(this.member(A, plan), this.imitation);
    }

    public get deleted(): string[] {
        return this.api.requests.flatMap((request) => /^DELETE (.*)/.exec(request)?.[1] ?? []);
    }
}
