// The election of a leader after all members were down. If Patroni's notes are lost or older than the data, Patroni would let the member
// lead that starts first. So each member writes into the cluster record how far its data goes, before it starts Patroni. When enough have
// done that, the member with the newest data (../newest.ts) starts alone, and the others follow it.

import { podOf } from "../../../../plan/names";
import { isConflict } from "../../../../pod/kubernetes";
import { messageOf } from "../../../../pod/log";
import { type ClusterRecord, without } from "../../../../pod/record";
import {
    electedOf,
    electionNote,
    failsafeWith,
    needsReplica,
    NO_LAST_LEADER,
    passesFailsafe,
    settingsOf,
} from "../dcs";
import { canPatroniDecide, electedBy } from "../newest";
import type { Context } from "./context";

/** How long a majority waits for further members after the last answer, in seconds. Members that are starting answer within seconds. */
const PATIENCE_SECONDS = 15;
/** The elected member leads within seconds, or replays its log first. If it does neither for so many seconds, the others elect again. */
const ELECTED_SECONDS = 60;

/** Resolves when this member's Patroni may start, to lead or to follow. */
export async function awaitElection(context: Context): Promise<void> {
    const election = new Election(context, await context.history.newestTimeline());
    for (;;) {
        try {
            if (await election.mayStart()) return;
        } catch (error) {
            if (isConflict(error)) continue;
            await context.member.waitBecause(`cannot learn who leads: ${messageOf(error)}`);
        }
    }
}

class Election {
    private position: string | undefined;
    /** The last renewal of another member's lock, as the previous round has seen it. */
    private renewal: string | undefined;
    /** The positions in the record, and since when they are the same. */
    private answers = { text: "", since: 0 };
    private electedSince: number | undefined;
    private isElectedByAll = false;

    public constructor(
        private readonly context: Context,
        private readonly timeline: string,
    ) {}

    /** One round. It resolves to false after a wait, or after a write that the next round builds on. */
    public async mayStart(): Promise<boolean> {
        const { member } = this.context;
        const record = await member.readRecord();
        // This also holds if the container has restarted since the election.
        if (record.elected === member.name) return this.forgetLastLeader();
        if (!record.elected && (await this.mayJoin(record))) return true;
        if (await this.anotherRenewsLock()) return true;
        if (record.elected) return this.awaitElected(record);
        return (await this.hasAnswered(record)) && this.decide(record);
    }

    private async hasAnswered(record: ClusterRecord): Promise<boolean> {
        const { member, history } = this.context;
        if (this.position === undefined) {
            this.position = await history.position();
            const [timeline, , last] = this.position.split(".");
            const number = parseInt(timeline!, 16);
            member.log(`no member leads. ${member.name} has timeline ${number}, up to ${last!}`);
        }
        if (record.positions[member.name] === this.position) return true;
        const positions = { ...record.positions, [member.name]: this.position };
        await member.writeRecord(record, { positions });
        return false;
    }

    private async decide(record: ClusterRecord): Promise<boolean> {
        const { member, dcs, clock } = this.context;
        const text = JSON.stringify(record.positions);
        if (text !== this.answers.text) this.answers = { text, since: clock.now() };
        const hasWaited = clock.now() >= this.answers.since + PATIENCE_SECONDS;
        const missing = record.members.filter((each) => !record.positions[each]);
        const chosen = electedBy(record, await dcs.read("sync"));
        if (chosen === member.name && (missing.length === 0 || hasWaited)) {
            this.isElectedByAll = missing.length === 0;
            // The election is a single write: if two members try it, the API server refuses the second one.
            await member.writeRecord(record, { elected: member.name, positions: {} });
            member.log(`${member.name} has the newest data of those that have answered: it leads`);
        } else if (chosen !== undefined) {
            await member.waitBecause(
                `waits for the end of the election: so far ${chosen} has the newest data`,
            );
        } else if (hasWaited && (await this.patroniDecides())) {
            // For example, one of two members is away. Patroni lets the other lead only if it has everything that the last leader had.
            member.log("too few members have answered: Patroni decides by its own notes");
            return true;
        } else {
            await member.waitBecause(
                `waits until enough of ${record.members.join(",")} have said which data they have`,
                hasWaited ? `Bring back ${missing.join(" or ")}, with the disk` : undefined,
            );
        }
        return false;
    }

    private async awaitElected(record: ClusterRecord): Promise<false> {
        const { member, members, clock } = this.context;
        const state = (await members.statusOf(record.elected))?.state ?? "silent";
        this.electedSince = state === "starting" ? undefined : (this.electedSince ?? clock.now());
        if (clock.now() >= (this.electedSince ?? Infinity) + ELECTED_SECONDS) {
            this.electedSince = undefined;
            await member.writeRecord(record, { elected: "" });
            member.log(
                `${record.elected} was elected and does not lead (${state}): the others elect again`,
            );
        }
        await member.waitBecause(`waits until ${record.elected} leads, which has the newest data`);
        return false;
    }

    /**
     * Whether not all members were down, and notes keep a member with older data from leading. A member that runs takes part in no
     * election. So if the elected member is lost, the others join that member, and the vote decides (votes.ts).
     */
    private async mayJoin(record: ClusterRecord): Promise<boolean> {
        const { member, dcs } = this.context;
        const elected = electedOf(await dcs.read("sync"));
        if (!(await this.oneRunsOf(without(record.members, member.name, elected)))) return false;
        return elected !== "" || this.patroniDecides();
    }

    /** Whether Patroni runs on one of these members. All are asked at the same time, and the first answer counts. */
    private oneRunsOf(others: readonly string[]): Promise<boolean> {
        const { members } = this.context;
        const answers = others.map(async (other) => {
            if (!(await members.answers(other))) throw new Error(`${other} does not answer`);
            return true;
        });
        return Promise.any(answers).catch(() => false);
    }

    /** Whether another member holds Patroni's lock, and has renewed it since the previous round. An old lock does not count. */
    private async anotherRenewsLock(): Promise<boolean> {
        const before = this.renewal;
        this.renewal = undefined;
        const { leader, renewTime = "" } = await this.context.dcs.read("leader");
        if (!leader || leader === podOf(this.context.member.name)) return false;
        this.renewal = renewTime;
        return before !== undefined && renewTime !== before;
    }

    private async patroniDecides(): Promise<boolean> {
        const { dcs } = this.context;
        const notes = [dcs.read("config"), dcs.read("leader"), dcs.read("sync")] as const;
        const [config, leader, sync] = await Promise.all(notes);
        return canPatroniDecide({ config, leader, sync }, this.timeline);
    }

    /**
     * Removes Patroni's notes from before all members stopped. With them, Patroni would wait for members that now wait for this one, or for
     * WAL that is lost with them. The lock is removed only when every member has answered: a missing member may hold it. It expires after
     * 20 s.
     *
     * Patroni promotes this member only if it is in the failsafe list. It is added, unless a missing leader can acknowledge writes alone.
     *
     * Patroni may already run on a member with older data, which has not answered. With quorum commit the new note makes that member ask
     * for votes (votes.ts). Without quorum commit only the failsafe list may keep it out, so the list is not removed.
     */
    private async forgetLastLeader(): Promise<true> {
        const { dcs, member } = this.context;
        await dcs.resume();
        const [config, lock] = await Promise.all([dcs.read("config"), dcs.read("leader")]);
        const isAdded = needsReplica(config) && !passesFailsafe(lock, member.name);
        await dcs.change("leader", {
            optime: null,
            ...(isAdded && { failsafe: failsafeWith(lock, member.name) }),
            ...(this.isElectedByAll && { leader: null }),
        });
        const isQuorum = settingsOf(config).synchronous_mode === "quorum";
        await dcs.change("sync", isQuorum ? electionNote(member.name) : NO_LAST_LEADER);
        return true;
    }
}
