// A member in a major upgrade (../../upgrade/steps.ts). An attempt lives in the agent's memory. A member that has lost it ends the attempt,
// and then finishes or undoes the upgrade on the disk, as the record has decided.

import { existsSync, renameSync } from "node:fs";
import { messageOf, Refused } from "../../../../../pod/log";
import { type ClusterRecord, type MajorUpgrade, union } from "../../../../../pod/record";
import { finishUpgrade, MARK, WITHOUT_MARK } from "../../upgrade/afterwards";
import { failed, isUndecided, stopsWrites } from "../../upgrade/steps";
import type { Context } from "../context";
import { store } from "../server/marker";
import { Attempt, folderOf, mayHaveLeftovers, newDataOf } from "./attempt";
import { leadUpgrade } from "./primary";
import { followUpgrade } from "./replica";

/** The time limit of each statement after the upgrade, in seconds. One of them builds an index. */
const REINDEX_SECONDS = 24 * 3600;

export class Upgrades {
    private running: { readonly attempt: Attempt; readonly end: Promise<void> } | undefined;
    /** Whether the data directory is the one that the last attempt has decided on. */
    private isSettled = false;
    private finishedIn: object | undefined;

    public constructor(private readonly context: Context) {}

    /** The regular work. `leading` is set while this member takes writes, and differs between two such times. */
    public async round(leading: object | undefined): Promise<void> {
        await this.followRecord();
        if (!leading) return;
        const isAsked = this.context.member.record.upgrade?.step === "committed";
        if (leading === this.finishedIn && !isAsked) return;
        await this.finish(isAsked);
        this.finishedIn = leading;
    }

    /** Whether no round may start or stop the server now. `record` is `undefined` if the API server does not answer. */
    public async holdsServer(record: ClusterRecord | undefined): Promise<boolean> {
        if (this.running?.attempt.hasStopped) return true;
        if (!this.running && this.isUnsettled) {
            if (record) await this.settle("the agent of");
            return true;
        }
        return stopsWrites(record ?? this.context.member.record);
    }

    /** Runs first when the server's container starts. */
    public async beforeStart(): Promise<void> {
        const { member } = this.context;
        if (this.running) {
            const { attempt, end } = this.running;
            await this.fail(attempt.upgrade, `the server of ${member.name} was restarted`);
            await end;
        }
        if (this.isUnsettled) await this.settle("the pod of");
    }

    private get isUnsettled(): boolean {
        return !this.isSettled && existsSync(folderOf(this.context));
    }

    private async followRecord(): Promise<void> {
        const { member, data, server } = this.context;
        const isQuiet = !isUndecided(member.record.upgrade);
        const hasFiles = existsSync(folderOf(this.context));
        if (this.running || this.isUnsettled || !member.isStarted || (isQuiet && !hasFiles)) return;
        const { upgrade, members } = await member.readRecord();
        if (!isUndecided(upgrade)) {
            if (hasFiles && (await server.answers()))
                await data.removeFolder(folderOf(this.context));
        } else if (upgrade.step === "check" && !upgrade.ready.includes(member.name)) {
            const attempt = new Attempt(this.context, upgrade, members);
            const end = this.takePart(attempt).finally(() => (this.running = undefined));
            [this.running, this.isSettled] = [{ attempt, end }, false];
        } else {
            await this.fail(upgrade, `the agent of ${member.name} was restarted`);
        }
    }

    /** Ends an attempt that is undecided, and gives the member the data directory that the record has decided on. */
    private async settle(restarted: "the agent of" | "the pod of"): Promise<void> {
        const { member, data } = this.context;
        const { upgrade: before } = await member.readRecord();
        const upgrade =
            before &&
            (await this.fail(before, `${restarted} ${member.name} was restarted`)).upgrade;
        if (mayHaveLeftovers(this.context)) {
            await member.endContainer();
            throw new Error("programs of an upgrade may still run, so its container is restarted");
        }
        if (upgrade && ["committed", "done"].includes(upgrade.step)) this.switchData(upgrade);
        else data.restoreControlFile();
        this.isSettled = true;
    }

    private async takePart(attempt: Attempt): Promise<void> {
        const { member } = this.context;
        try {
            await attempt.prepare();
            const part = attempt.upgrade.primary === member.name ? leadUpgrade : followUpgrade;
            await attempt.whileBeating(part(attempt));
        } catch (error) {
            const reason = `${error instanceof Refused ? "" : `${member.name}: `}${messageOf(error)}`;
            member.log(`the upgrade does not go on: ${reason}`);
            // The next round, or the next start, tries this again.
            await this.fail(attempt.upgrade, reason).catch(() => undefined);
            await attempt.stopPrograms().catch(() => undefined);
        }
    }

    private fail(upgrade: MajorUpgrade, reason: string): Promise<ClusterRecord> {
        return this.context.member.changeRecord(failed(upgrade, reason));
    }

    private switchData({ term, primary }: MajorUpgrade): void {
        const { data, local, member } = this.context;
        const next = newDataOf(this.context);
        if (!existsSync(next)) return;
        if (existsSync(data.path)) renameSync(data.path, `${folderOf(this.context)}/old`);
        store(local, {
            marker: { history: [{ number: term!, start: 0 }], isPrimary: primary === member.name },
        });
        renameSync(next, data.path);
        data.syncParent();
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
