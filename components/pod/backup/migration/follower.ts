// The follower: while a cluster replicates from its origin, it keeps that running, compares both sides from time to time, and attempts a
// cutover when `pulumi up` asks for one.

import { messageOf } from "../../log";
import type { Pod } from "../../pod";
import { type DatabaseContext, ownCluster } from "../context";
import { formatDuration, MINUTE, SECOND, type Time } from "../time";
import { waitFor } from "../../wait";
import { compare } from "./comparison";
import { cutOver, type Stage } from "./cutover";
import { asObstacles, differencesIn, formatDifferences } from "./differences";
import { ProgressWriter } from "./journal";
import type { Link } from "./link";
import { sourceOf } from "./login";
import { about, type Source } from "./source";

/** The seconds between two looks at the replication, and between two writes of the status. */
const ROUND_SECONDS = 5;
const STATUS_SECONDS = 1;
/** A comparison reads all data of the old server. So comparisons take at most this share of the time, and are at least so far apart. */
const COMPARING = { share: 0.02, apart: 10 * MINUTE };
/** How long the replication may fail before a cutover is refused because of it. After a failover it needs some rounds. */
const FAILING = 15 * SECOND;
/** The time that a previous follower gets to end a cutover that it has decided. */
const FINISHING = 20 * SECOND;

/** Ends a regular comparison, because a cutover makes its own. */
class Superseded extends Error {}

export async function follow(context: DatabaseContext): Promise<never> {
    const { pod } = context;
    const writer = await ProgressWriter.takeOver(pod);
    void keepWriting(pod, writer);
    const follower = new Follower(context, writer);
    for (;;) {
        await follower.round();
        const asked = writer.waiting;
        await waitFor(
            { seconds: ROUND_SECONDS, every: 0.1, clock: pod.clock },
            () => writer.waiting !== asked,
        );
    }
}

async function keepWriting({ clock, log }: Pod, writer: ProgressWriter): Promise<never> {
    for (;;) {
        await writer.save().catch((error: unknown) => log(`no status: ${messageOf(error)}`));
        await clock.sleep(STATUS_SECONDS);
    }
}

class Follower {
    private readonly pod: Pod;
    private followedAt: Time = 0;

    public constructor(
        private readonly context: DatabaseContext,
        private readonly writer: ProgressWriter,
    ) {
        this.pod = context.pod;
    }

    /** Each round has a new link, so it uses the Secret's newest login and the newest primary. */
    public async round(): Promise<void> {
        const { writer } = this;
        if (writer.progress.done?.isWithdrawn) return;
        try {
            await this.withLink((link, source) => this.advance(link, source));
            // A refused cutover must not keep the old database closed until the next round.
            if (writer.progress.stage) await this.withLink((link) => this.recover(link));
            writer.note({ failure: undefined });
        } catch (error) {
            if (this.context.runner.isLost) throw error;
            const { failure, done } = writer.progress;
            const reason = messageOf(error);
            if (reason !== failure?.reason)
                this.pod.log(`${done ? "no cleanup" : "not followed"}: ${reason}`);
            writer.note({ failure: { since: failure?.since ?? this.context.now(), reason } });
        }
        writer.note({ comparing: undefined });
    }

    private async withLink(work: (link: Link, source: Source) => Promise<void>): Promise<void> {
        const { context } = this;
        const { database } = context;
        const source = await sourceOf(context);
        this.writer.note({ reopening: database.migration!.reopening(source) });
        const link = database.migration!.link(source, ownCluster(context));
        await work(link, source).finally(link.end);
    }

    private async advance(link: Link, source: Source): Promise<void> {
        const { writer } = this;
        if (writer.progress.stage) return;
        if (!writer.progress.done && !(await link.isFollowing())) {
            this.pod.log(`the cluster does not follow ${source.host}`);
            await writer.save({
                done: { at: this.context.now(), isResumed: true, isWithdrawn: false },
            });
        }
        if (writer.progress.done) return this.withdraw(link);
        await this.keepFollowing(link).catch((error: unknown) => this.explain(link, error));
        const request = writer.waiting;
        if (request !== undefined) await this.attempt(link, request);
        else if (this.isComparisonDue) await this.compare(link);
    }

    private async keepFollowing(link: Link): Promise<void> {
        this.writer.note({ lag: await link.follow(), isFollowed: true, failure: undefined });
        this.followedAt = this.context.now();
    }

    /** A replication often stops because a definition has changed on one side. */
    private async explain(link: Link, error: unknown): Promise<never> {
        const differences = [
            ...(await link.describe().then(differencesIn, () => [])),
            ...(await link.obstacles().then(asObstacles, () => [])),
        ];
        const cause = differences.length > 0 ? `. Also: ${formatDifferences(differences)}` : "";
        const reason = `${messageOf(error)}${cause}`;
        const { waiting, progress } = this.writer;
        const isLasting =
            this.context.now() - (progress.failure?.since ?? this.context.now()) > FAILING;
        if (waiting !== undefined && isLasting)
            this.writer.note({ refusal: { request: waiting, reason } });
        throw new Error(reason);
    }

    private get isComparisonDue(): boolean {
        const { at = 0, seconds = 0, differences } = this.writer.progress.compared ?? {};
        const least = differences === undefined ? COMPARING.apart : MINUTE;
        return this.context.now() - at > Math.max(least, (seconds * SECOND) / COMPARING.share);
    }

    private async compare(link: Link): Promise<void> {
        const onTable = async (table: string, share: number) => {
            if (this.writer.waiting !== undefined) throw new Superseded();
            this.writer.note({ comparing: { table, share } });
            if (this.context.now() - this.followedAt > ROUND_SECONDS * SECOND)
                await this.keepFollowing(link);
        };
        const { clock, log } = this.pod;
        try {
            const { began, ended, readings, differences, notes } = await compare(link, {
                clock,
                log,
                onTable,
            });
            const all = [...asObstacles(await link.obstacles()), ...differences];
            const settled = readings.filter(({ isSettled }) => isSettled);
            const others = readings.filter(({ isSettled }) => !isSettled).map(({ name }) => name);
            log(
                `compared ${settled.length} tables in ${formatDuration(ended - began)}: ${all.length} differences`,
            );
            const compared = {
                at: began,
                seconds: (ended - began) / SECOND,
                tables: settled.length,
                rows: settled.reduce((sum, { rows }) => sum + rows, 0),
                differences: all.length > 0 ? formatDifferences(all) : undefined,
                unsettled: about(others, (names) => names),
                notes,
            };
            this.writer.note({ compared });
        } catch (error) {
            if (!(error instanceof Superseded)) throw error;
            await this.attempt(link, this.writer.waiting!);
        }
    }

    private async attempt(link: Link, request: string): Promise<void> {
        const { writer } = this;
        const stayWanted = () => {
            if (writer.waiting !== request)
                throw new Error("the update that asked for it has ended");
        };
        const onTable = (table: string, share: number) => {
            stayWanted();
            writer.note({ comparing: { table, share } });
            return Promise.resolve();
        };
        const enter = async (stage: Stage) => {
            await writer.save({ stage });
            if (stage.name === "closing") stayWanted();
        };
        const { clock, log } = this.pod;
        try {
            const downtime = this.context.task.origin?.downtime;
            const proof = await cutOver(link, { clock, log, onTable, enter }, downtime);
            writer.note({
                stage: undefined,
                done: { at: this.context.now(), proof, isResumed: false, isWithdrawn: false },
            });
        } catch (error) {
            log(`no cutover: ${messageOf(error)}`);
            // The status must not go on saying that both sides are equal.
            writer.note({ refusal: { request, reason: messageOf(error) }, compared: undefined });
            return;
        }
        log("the cutover is done");
        await writer.save();
        await this.withdraw(link);
    }

    /** Takes back a cutover that was refused or interrupted. One that has ended the replication is completed. */
    private async recover(link: Link): Promise<void> {
        const { writer } = this;
        const stage = writer.progress.stage!;
        if (stage.name === "finishing") {
            await this.pod.clock.sleep(
                Math.max(0, stage.at + FINISHING - this.context.now()) / SECOND,
            );
            if (!(await link.isFollowing())) {
                await link.finish();
                const done = {
                    at: this.context.now(),
                    proof: stage.proof,
                    isResumed: true,
                    isWithdrawn: false,
                };
                return writer.save({ stage: undefined, done });
            }
        }
        await link.reopen();
        await writer.save({ stage: undefined });
    }

    private async withdraw(link: Link): Promise<void> {
        await link.withdraw();
        await this.writer.save({ done: { ...this.writer.progress.done!, isWithdrawn: true } });
    }
}
