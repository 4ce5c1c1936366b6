// How tservers leave (YugabyteDB's documentation, "Change cluster config"). The job puts them on the blacklist, and the masters move their
// tablets to the others. A tserver is shut down only when the masters report 100 % and it holds no tablet. When the masters count it as
// dead, they are told to forget it, and it comes off the blacklist. Before that they would move tablets back to it.

import type { MembershipJob } from "../../../../pod/jobs/verbs";
import { memberAt } from "../../../../pod/pod";
import { without } from "../../../../pod/record";
import type { Listed, Universe } from "../universe";

export const SILENT = "the masters do not answer";

/**
 * How long the masters may refuse to forget a dead tserver, in seconds: from 2026.2 on, two minutes from its last heartbeat
 * (xcluster_guarded_lease_duration_ms). It must still be on the blacklist. Otherwise it stays listed as dead for ever, also in alarms.
 */
const FORGET_SECONDS = 120;

export class Blacklist {
    private reported = "";

    public constructor(
        private readonly job: MembershipJob,
        private readonly universe: Universe,
    ) {}

    /** The members of this cluster on the blacklist. */
    public async members(): Promise<string[]> {
        const { blacklist } = await this.job.retry(SILENT, () => this.universe.configuration());
        return blacklist
            .filter((host) => host === this.job.pod.hostOf(memberAt(host)))
            .map(memberAt);
    }

    /** Takes planned members off the blacklist when they run. The masters may count a member as alive that was just shut down. */
    public async releasePlanned(): Promise<void> {
        const planned = (await this.members()).filter((it) => this.job.plan.members.includes(it));
        for (const member of await this.universe.running(planned)) await this.release(member);
    }

    /**
     * A member that was shut down usually has no data any more, but it may have started just while it was taken out of the plan. So it
     * counts as out, and its disk is emptied, only when the masters report that nothing is missing without it.
     */
    public async isStillNeeded(member: string): Promise<boolean> {
        if (await this.universe.runs(member)) return true;
        await this.change("ADD", member);
        return !(await this.isMoved()) || !(await this.universe.isReplicated());
    }

    public async moveAway(members: readonly string[]): Promise<void> {
        const { job, universe } = this;
        for (const member of members) {
            await this.change("ADD", member);
            const count = await this.alive(member)
                .then((listed) => listed && universe.tabletsOn(listed))
                .catch(() => undefined);
            job.log(
                `${member} is on the blacklist: ${count ?? "an unknown number of"} tablets are to move`,
            );
        }
        await job.await(`the data of ${members.join(" ")} has not moved away`, () =>
            this.isMoved(),
        );
        // After a change of their leader, the masters may report 100 % before any tablet has moved.
        for (const member of members) {
            await job.await(`${member} still holds tablets`, () => this.holdsNothing(member));
        }
        await job.await("some tablets lack a copy", () => universe.isReplicated());
        job.log("no tablet lacks a copy: verified");
    }

    public async forgetRetired(): Promise<void> {
        const { job, universe } = this;
        for (const member of without(await this.members(), ...job.plan.members)) {
            const isDead = async () => !(await this.alive(member));
            await job.await(`${member} is not counted as dead yet`, isDead);
            const forget = async () => {
                await job.lookAtRecord();
                const listed = await universe.find(member);
                if (listed) await universe.admin(["remove_tablet_server", listed.uuid]);
                return true;
            };
            const what = `the masters do not forget ${member}`;
            const isForgotten = await job.waitUpTo(FORGET_SECONDS, what, forget);
            if (!isForgotten) job.log(`${member} stays listed as dead`);
            await this.release(member);
        }
    }

    /** `undefined` for a tserver that is dead, or neither listed nor running. A new leader may not list a running tserver yet. */
    private async alive(member: string): Promise<Listed | undefined> {
        const listed = await this.universe.find(member);
        if (!listed && (await this.universe.runs(member))) {
            throw new Error(`${member} runs, and the masters do not list it`);
        }
        return listed?.isAlive ? listed : undefined;
    }

    private async holdsNothing(member: string): Promise<boolean> {
        const listed = await this.alive(member);
        if (!listed) return true;
        if ((await this.universe.tabletsOn(listed)) > 0) return false;
        this.job.log(`${member} holds no tablet: verified`);
        return true;
    }

    private async isMoved(): Promise<boolean> {
        const answer = (await this.universe.admin(["get_load_move_completion"])).trim();
        if (answer !== this.reported) {
            this.job.log(`moving: ${answer}`);
            this.job.movesOn();
        }
        this.reported = answer;
        return answer.startsWith("Percent complete = 100 ");
    }

    private async release(member: string): Promise<void> {
        await this.change("REMOVE", member);
        this.job.log(`${member} is off the blacklist`);
    }

    /** The result is the same when a change is made twice. */
    private async change(verb: "ADD" | "REMOVE", member: string): Promise<void> {
        await this.job.change("yb-admin change_blacklist is not answered", () =>
            this.universe.admin(["change_blacklist", verb, this.universe.addressOf(member)]),
        );
    }
}
