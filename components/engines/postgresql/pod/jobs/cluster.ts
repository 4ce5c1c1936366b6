// The database cluster as the membership job sees it.

import { isMajority } from "../../../../pod/jobs/job";
import type { MembershipJob } from "../../../../pod/jobs/verbs";
import { Dcs } from "../dcs";
import { Members } from "../members";
import type { Network } from "../network";
import type { MembershipPart } from "../plans";
import { Pooler } from "../pooler";
import type { View } from "../view";

/** The time for an election by Patroni, in seconds: its lock lasts 20 s, and a member that comes back replays its log first. */
export const ELECTION_SECONDS = 30;

export const NO_LEADER = "the cluster has no leader";

export class Cluster {
    public readonly members: Members;
    public readonly dcs: Dcs;
    public readonly pooler: Pooler;

    public constructor(
        public readonly job: MembershipJob<MembershipPart>,
        public readonly network: Network,
    ) {
        this.members = new Members(job.pod, network);
        this.dcs = new Dcs(job.pod);
        this.pooler = new Pooler(job.pod, network);
    }

    public view(): Promise<View> {
        return this.members.view(this.job.record, this.job.plan.members);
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

    /** Whether these are more than half of the members that stay. */
    public areMajority(some: readonly string[]): boolean {
        const { members } = this.job.plan;
        return isMajority(members.filter((member) => some.includes(member)).length, members.length);
    }

    public async isMajorityUpToDate(): Promise<boolean> {
        return this.areMajority((await this.view()).upToDate);
    }
}
