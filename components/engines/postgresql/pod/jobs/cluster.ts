// The database cluster as the membership job sees it.

import type { MembershipJob } from "../../../../pod/jobs/verbs";

import { Members } from "../members";
import type { Network } from "../network";
import type { MembershipPart } from "../plans";
import { Pooler } from "../pooler";
import type { View } from "../view";

export const NO_LEADER = "the cluster has no leader";

export class Cluster {
    public readonly members: Members;

    public readonly pooler: Pooler;

    public constructor(
        public readonly job: MembershipJob<MembershipPart>,
        public readonly network: Network,
    ) {
        this.members = new Members(job.pod, network);
        this.pooler = new Pooler(job.pod, network);
    }

    public async view(): Promise<View> {
        return this.members.view(await this.job.lookAtRecord(), this.job.plan.members);
    }

    /** `undefined` if no member says that it leads. */
    public async leader(): Promise<string | undefined> {
        return (await this.view()).leader;
    }

    public awaitLeader(): Promise<string> {
        return this.job.await(NO_LEADER, () => this.leader());
    }

    /** Whether the member leads, or streams from the leader. */
    public async takesPart(member: string): Promise<boolean> {
        return (await this.view()).takingPart.includes(member);
    }

    public async awaitStreaming(members: readonly string[]): Promise<void> {
        for (const member of members) {
            await this.job.await(`${member} does not stream from the primary`, () =>
                this.takesPart(member),
            );
        }
    }
}
