// A member in a major upgrade (../../upgrade/steps.ts). An attempt lives in the agent's memory. A member that has lost it ends the attempt,
// and its next start finishes or undoes the upgrade on the disk, as the record has decided.

import { existsSync, renameSync } from "node:fs";
import { podOf } from "../../../../../plan/names";
import { isConflict } from "../../../../../pod/kubernetes";
import { messageOf, Refused } from "../../../../../pod/log";
import { type ClusterRecord, type MajorUpgrade, union } from "../../../../../pod/record";
import { NO_LAST_LEADER } from "../../dcs";
import { finishUpgrade, MARK, WITHOUT_MARK } from "../../upgrade/afterwards";
import { failed, isUndecided } from "../../upgrade/steps";
import type { Context } from "../context";
import type { Term } from "../write-address";
import { Attempt, endContainer, folderOf, mayHaveLeftovers, newDataOf } from "./attempt";
import { leadUpgrade } from "./primary";
import { followUpgrade } from "./replica";

/** The time limit of each statement after the upgrade, in seconds. One of them builds an index. */
const REINDEX_SECONDS = 24 * 3600;

export class Upgrades {
    private running: { readonly attempt: Attempt; readonly end: Promise<boolean> } | undefined;
    private finishedIn: Term | undefined;

    public constructor(private readonly context: Context) {}

    /** The regular work while Patroni runs. `term` is set while this member leads. */
    public async round(term: Term | undefined): Promise<void> {
        await this.followRecord();
        // A term has its timeline when the promotion is complete.
        if (term?.timeline === undefined) return;
        const isAsked = this.context.member.record.upgrade?.step === "committed";
        if (term === this.finishedIn && !isAsked) return;
        await this.finish(isAsked);
        this.finishedIn = term;
    }

    private async followRecord(): Promise<void> {
        const { member, data } = this.context;
        const isQuiet = !isUndecided(member.record.upgrade);
        const hasFiles = existsSync(folderOf(this.context));
        if (this.running || (isQuiet && !hasFiles)) return;
        const { upgrade, members } = await member.readRecord();
        // Only a running Patroni shows that the last start has finished or undone the upgrade on the disk.
        if (!(await this.context.members.answers(member.name))) return;
        if (!isUndecided(upgrade)) {
            if (hasFiles) await data.removeFolder(folderOf(this.context));
        } else if (upgrade.step === "check" && !upgrade.ready.includes(member.name)) {
            const attempt = new Attempt(this.context, upgrade, members);
            const end = this.takePart(attempt).finally(() => (this.running = undefined));
            this.running = { attempt, end };
        } else {
            await this.fail(upgrade, `the agent of ${member.name} was restarted`);
        }
    }

    /** Runs first when the server's container starts. Resolves to whether all members start now, after a committed upgrade. */
    public async beforeStart(): Promise<boolean> {
        const { member } = this.context;
        const isCommitted = await this.awaitAttempt();
        if (mayHaveLeftovers(this.context)) {
            await endContainer(this.context);
            throw new Error("programs of an upgrade may still run, so its container is restarted");
        }
        if (!existsSync(folderOf(this.context))) return false;
        const { upgrade } = await member.readRecord();
        const record = upgrade
            ? await this.fail(upgrade, `${member.name} was restarted`)
            : member.record;
        if (record.upgrade && ["committed", "done"].includes(record.upgrade.step)) {
            this.switchData();
            await this.renewNotes(record, record.upgrade);
            return isCommitted;
        }
        this.context.data.restoreControlFile();
        return false;
    }

    private async awaitAttempt(): Promise<boolean> {
        const { member } = this.context;
        if (!this.running) return false;
        const { attempt, end } = this.running;
        if (attempt.restarted) attempt.restarted();
        else await this.fail(attempt.upgrade, `the server of ${member.name} was restarted`);
        const waiting = member.waitBecause(`is being upgraded to PostgreSQL ${attempt.next.major}`);
        return (await Promise.all([end, waiting]))[0];
    }

    /** Resolves to whether this member has seen the commit. */
    private async takePart(attempt: Attempt): Promise<boolean> {
        const { member } = this.context;
        try {
            await attempt.prepare();
            const part = attempt.upgrade.primary === member.name ? leadUpgrade : followUpgrade;
            await attempt.whileBeating(part(attempt));
            return true;
        } catch (error) {
            const reason = `${error instanceof Refused ? "" : `${member.name}: `}${messageOf(error)}`;
            member.log(`the upgrade does not go on: ${reason}`);
            // The next round, or the next start, tries this again.
            await this.fail(attempt.upgrade, reason).catch(() => undefined);
            await attempt.stopPrograms().catch(() => undefined);
            return false;
        }
    }

    private fail(upgrade: MajorUpgrade, reason: string): Promise<ClusterRecord> {
        return this.context.member.changeRecord(failed(upgrade, reason));
    }

    private switchData(): void {
        const { data } = this.context;
        const next = newDataOf(this.context);
        if (!existsSync(next)) return;
        if (existsSync(data.path)) renameSync(data.path, `${folderOf(this.context)}/old`);
        renameSync(next, data.path);
        data.syncParent();
    }

    /**
     * Patroni's notes are about the old data, and it would refuse the new one. The first member that comes here replaces them, the
     * identity last. The primary gets the lock, so the members need no election.
     */
    private async renewNotes({ clusterId }: ClusterRecord, upgrade: MajorUpgrade): Promise<void> {
        const { dcs } = this.context;
        const [leader, sync] = await Promise.all([dcs.read("leader"), dcs.read("sync")]);
        const config = await dcs.read("config");
        if (config.initialize !== upgrade.from) return;
        try {
            const positions = { optime: null, slots: null, retain_slots: null };
            await dcs.change("sync", NO_LAST_LEADER, sync.version);
            await dcs.change(
                "leader",
                { ...positions, leader: podOf(upgrade.primary) },
                leader.version,
            );
            await dcs.change("config", { initialize: clusterId, history: null }, config.version);
        } catch (error) {
            if (!isConflict(error)) throw error;
            await this.renewNotes(this.context.member.record, upgrade);
        }
    }

    /** Each leader looks once whether an upgrade has left work, and again when the job asks for another try. */
    private async finish(isAsked: boolean): Promise<void> {
        const { member, server, data, pooler } = this.context;
        const isMarked = (await server.rows(MARK.find)).length > 0;
        if (!isMarked && !isAsked) return;
        const { upgrade } = await member.readRecord();
        const report = (changes: Partial<MajorUpgrade>) =>
            member.changeRecord(({ upgrade: now }) =>
                now?.step === "committed" ? { upgrade: { ...now, ...changes } } : {},
            );
        const ask = (database: string, statement: string) =>
            server.names(database, statement, REINDEX_SECONDS);
        const onOpen = async () => {
            await report({ isClosed: false });
            if (upgrade?.isClosed) await pooler.resume("writes");
        };
        // The first try needs no mark: with `durability: async`, this member may lack that write.
        if (!isMarked && upgrade?.notes.length) {
            await report({ step: "done", notes: union(upgrade.notes, [WITHOUT_MARK]) });
            return;
        }
        if (!isMarked && upgrade?.step !== "committed") return;
        const on = { major: data.major, sockets: member.plan.own.sockets, onOpen };
        const owners = upgrade?.owners ?? [];
        const notes = await finishUpgrade(await member.pod.tools(), ask, { ...on, owners });
        for (const note of notes) member.log(`after the upgrade: ${note}`);
        await report({ step: "done", notes });
        if (notes.length === 0) await ask("postgres", MARK.drop);
    }
}
