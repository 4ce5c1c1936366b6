// Runs the rounds in which the agent decides about its server (server/rounds.ts), unless something else has the say.

import { reportFound } from "../../../../pod/agent/admission";
import { isConflict } from "../../../../pod/kubernetes";
import { type Log, messageOf } from "../../../../pod/log";
import { type ClusterRecord, exclusion, hasValues, isFormed } from "../../../../pod/record";
import { leadershipOf, stateOf, withLeadership } from "../leadership/record";
import { keepPasswords } from "./configuration";
import type { Context } from "./context";
import type { Handover } from "./handover";
import { StartFailed, stop } from "./server/postmaster";
import { readRole } from "./server/role";
import type { Version } from "./server/rounds";
import type { Upgrades } from "./upgrade";

/** Pauses, in seconds. After a failure the pause is a tenth of the time for which rounds have failed, within these limits. */
const PAUSE = { resting: 0.1, least: 0.02, most: 10 };

export class Supervisor {
    /** Set while this member takes writes. Each start of the server and each promotion gives another object. */
    public leading: object | undefined;
    /** Whether the last start of the server has failed. */
    public hasFailedToStart = false;
    private failingSince: number | undefined;
    private hasReadStamp = false;

    public constructor(
        private readonly context: Context,
        private readonly upgrades: Upgrades,
        private readonly handover: Handover,
    ) {}

    /** Resolves to the seconds until the next round. */
    public async next(say: Log): Promise<number> {
        const { clock, rounds, exclusively } = this.context;
        const began = clock.now();
        try {
            const pause = await exclusively(() => this.round());
            [this.failingSince, this.hasFailedToStart] = [undefined, false];
            return pause;
        } catch (error) {
            if (isConflict(error)) return PAUSE.least;
            say(messageOf(error));
            this.hasFailedToStart = error instanceof StartFailed;
            this.failingSince ??= began;
            return Math.min(PAUSE.most, PAUSE.least + (clock.now() - this.failingSince) / 10);
        } finally {
            const { server, state, self } = rounds.seen ?? {};
            const isServing = state?.leadership.isServing && state.leadership.primary === self;
            const leads = isServing && server?.is === "primary" && server.followers;
            this.leading = leads ? (this.leading ?? {}) : undefined;
        }
    }

    private async round(): Promise<number> {
        const { member, local, rounds } = this.context;
        if (!member.isStarted) return this.rest();
        const record = await member.readRecord().catch(() => undefined);
        // An agent that has never read the record does not know the server's settings.
        if (member.record.version === "" || (await this.upgrades.holdsServer(record)))
            return this.rest();
        if (member.record.closing !== "") {
            // It ends when each replica that streams has its last WAL. So all disks of a removed database have the same data.
            if (readRole(local)?.is === "primary") await stop(local);
            return this.rest();
        }
        if (record && !(await this.diskCounts(record))) {
            await member.endContainer();
            return this.rest();
        }
        if (record && !isFormed(record)) {
            await this.reportData(record);
            return this.rest();
        }
        keepPasswords(member);
        return rounds.next(record && this.versionOf(await this.announce(record)));
    }

    private rest(): number {
        const { member, rounds } = this.context;
        rounds.forget();
        return member.isStarted ? 5 * PAUSE.resting : PAUSE.resting;
    }

    /** A disk that was given up while its server ran must not vote or lead. */
    private async diskCounts(record: ClusterRecord): Promise<boolean> {
        const { stamp, name } = this.context.member;
        if (!this.hasReadStamp) await stamp.update(record);
        this.hasReadStamp = true;
        return stamp.flawIn(record) === undefined || exclusion(record, name) !== undefined;
    }

    /** The record was lost. The membership job fills the new one from what the disks have. */
    private async reportData(record: ClusterRecord): Promise<void> {
        const { member, data } = this.context;
        if (member.name in record.found) return;
        await reportFound(member, record, data.isComplete ? await data.clusterId() : "");
    }

    /** Keeps this pod's address in the record, and behind the write Service while it leads. Resolves to the record after that. */
    private announce(record: ClusterRecord): Promise<ClusterRecord> {
        const { member, data } = this.context;
        const [leadership, addresses] = [
            leadershipOf(record),
            { ...record.addresses, [member.name]: member.ip },
        ];
        const leads = leadership.primary === member.name && leadership.isServing && data.isComplete;
        const changes = {
            addresses,
            // The start gives the turn back, unless the API server does not answer then.
            ...(record.turn === member.name && !member.isStopping && { turn: "" }),
            ...(leads && {
                ...withLeadership({ ...record, addresses }, leadership),
                major: data.major,
            }),
        };
        return hasValues(record, changes)
            ? Promise.resolve(record)
            : member.writeRecord(record, changes);
    }

    private versionOf(record: ClusterRecord): Version | undefined {
        const { member } = this.context;
        const state = stateOf(record);
        if (!state) return undefined;
        const isHeld =
            state.leadership.primary === member.name && !this.handover.isPrepared(record);
        return {
            state: isHeld ? { ...state, successor: undefined } : state,
            write: (leadership) => member.writeRecord(record, withLeadership(record, leadership)),
        };
    }
}
