// After a restart by an update, a member is ready only when all ranges have their replicas again. Pulumi stops the next member when this
// one is ready, and a range that lacks a replica would then lose its majority.
//
// There is no delay after a power loss or a crash, when clients may have no other member. Nor is there one while disks are taken over, when
// the other members may not have started yet.

import { type Markers, markersIn } from "../../../../pod/agent/markers";
import type { Member } from "../../../../pod/agent/member";
import { type ClusterRecord, union } from "../../../../pod/record";
import type { AgentSettings } from "../plans";
import { areReplicated, COUNT_SECONDS, type Get } from "./http";

/** On the disk: when the record was created, and the pods that the newest update wanted, as of this member's last start. */
const LAST_START = "quorum-start";
/** In the pod's memory, from a restart by an update until the ranges have their replicas. So it outlasts a restart of the agent. */
const CATCHING_UP = "catching-up";
/** The time for copying the replicas of a dead node. If ranges lack replicas for longer, the update goes on. */
const COPY_SECONDS = 300;

export class CatchingUp {
    private readonly shared: Markers;
    /** When the server has started, or else this agent. */
    private since: number;

    public constructor(
        private readonly member: Member<AgentSettings>,
        private readonly get: Get,
    ) {
        this.shared = markersIn(member.pod.paths.run);
        this.since = member.pod.clock.now();
    }

    public noteStart({ made, pods }: ClusterRecord): void {
        const { disk, pod } = this.member;
        const [last, now] = [disk.read(LAST_START), `${made} ${pods}`];
        this.since = pod.clock.now();
        if (last.startsWith(`${made} `) && last !== now) this.shared.write(CATCHING_UP, "");
        try {
            disk.write(LAST_START, now);
        } catch {
            // A member must also start when its disk is full.
        }
    }

    /** One success is enough: later losses are no reason to turn clients away. */
    public async isOver(): Promise<boolean> {
        if (!this.shared.has(CATCHING_UP)) return true;
        const age = this.member.pod.clock.now() - this.since;
        const isLate = age >= this.member.plan.own.deadSeconds + COPY_SECONDS;
        const isOver = isLate || (age >= COUNT_SECONDS && (await this.areAllReplicated()));
        if (isOver) this.shared.remove(CATCHING_UP);
        return isOver;
    }

    private async areAllReplicated(): Promise<boolean> {
        const { member } = this;
        const { members } = await member.readRecord().catch(() => member.record);
        const hosts = union(members, [member.name]).map((each) => member.pod.hostOf(each));
        return areReplicated(this.get, hosts);
    }
}
