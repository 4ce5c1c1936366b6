// The receiver: it follows the primary's log, and stores what has arrived every few seconds. It has no state of its own. The archive says
// where to continue, and the members keep their log until then. So its pod and its files may be lost at any time. Beside that
// it audits the archive, and its status has what the store has.

import type { Announcement, Archive } from "./archive";
import { Auditor, pauseAfter } from "./audit";
import {
    type Base,
    bytesOf,
    type Catalogue,
    inOrder,
    isAnchored,
    type Piece,
    type Place,
    rangesOf,
} from "./catalogue";
import { type Cut, Gap, type LogStream, type Mark, type Position } from "./database";
import { type Log, messageOf } from "../log";
import type { Cluster } from "./cluster";
import {
    currentStatus,
    type DatabaseContext,
    ownArchive,
    ownCluster,
    wantExtraBase,
    writeStatus,
} from "./context";
import { isRepaired, type Trouble } from "./status";
import { otherSettings } from "./stored-settings";
import { describeDamage, type LogIndex, type Survey } from "./survey";
import { MINUTE, SECOND, type Time } from "./time";
import { type Clock, waitFor } from "../wait";
import { Replaced, Writer } from "./writer";

/** The seconds between two pieces while the database is written to, and between two looks at the bases while one is missing. */
const ROUND_SECONDS = 10;
const HURRY_SECONDS = 3;
/** The seconds between two looks at the base backups otherwise. */
const LOOK_SECONDS = 30;
/** While nothing is written, empty pieces show that. They are rarer, because a store charges for each object. */
const QUIET = 45 * SECOND;
/** A stream that brings nothing for so long, although the primary is ahead, is replaced. */
const STALLED = MINUTE;

/** The number of chains whose ends the index keeps. */
const CHAINS = 100;

/** The end of the archive's log. */
interface Head {
    readonly piece: Place;
    readonly position: Position;
}

/** The last piece. Of several with its number, a base backup or the members may rely on the first of the `preferred` paths. */
function endOf({ end, pieces }: Survey, preferred: readonly (string | undefined)[]): Survey["end"] {
    const twins = pieces.filter(
        ({ chain, number }) => chain === end?.chain && number === end.number,
    );
    return preferred.flatMap((path) => twins.filter((twin) => twin.path === path))[0] ?? end;
}

export class Receiver {
    private readonly clock: Clock;
    private readonly now: () => Time;
    private readonly log: Log;
    private readonly cluster: Cluster;
    private readonly archive: Archive;
    private readonly writer: Writer;
    private auditor!: Auditor;
    private auditFailure: string | undefined;
    /** The last look at the store, and the pieces that were stored since it began. */
    private survey: Survey | undefined;
    private recent: Piece[] = [];
    private ends: LogIndex["ends"] = [];
    /** `undefined`: the next piece begins a chain. */
    private head: Head | undefined;
    /** The last upload that any receiver has begun. */
    private announced: Announcement | undefined;
    private stream: LogStream | undefined;
    /** The primary's marks that the archive has not reached. */
    private marks: Mark[] = [];
    private movedAt: Time = 0;
    private isStoreAway = false;
    private failure: Trouble | undefined;
    private lastGap: Trouble | undefined;
    /** The last gap after which the pod for an extra base backup was ended. */
    private handledGap: Trouble | undefined;
    private began: Time;
    private hasExtraBase: boolean | undefined;

    public constructor(private readonly context: DatabaseContext) {
        ({ clock: this.clock, log: this.log } = context.pod);
        this.now = context.now;
        this.cluster = ownCluster(context);
        this.archive = ownArchive(context);
        this.writer = new Writer(this.archive);
        this.began = this.now();
    }

    /** Runs until `isStopping`, and stores a last piece then. It also ends when another receiver has taken over. */
    public async run(isStopping: () => boolean): Promise<void> {
        const status = await currentStatus(this.context);
        const { receiver } = status;
        this.auditor = new Auditor(this.now, this.archive, status);
        this.lastGap = this.handledGap = receiver?.lastGap;
        this.began = receiver?.began ?? this.began;
        for (let isLast = false; !isLast;) {
            isLast = isStopping();
            const start = this.now();
            try {
                await this.round().catch((error: unknown) => this.confirmGap(error));
            } catch (error) {
                if (error instanceof Replaced) {
                    this.log(`${error.message}: this one ends`);
                    return;
                }
                await this.fail(error);
            }
            await this.report().catch((error: unknown) =>
                this.log(`no status: ${messageOf(error)}`),
            );
            const period = this.stream && !this.hasExtraBase ? ROUND_SECONDS : HURRY_SECONDS;
            await waitFor(
                { seconds: period - (this.now() - start) / SECOND, every: 0.5, clock: this.clock },
                isStopping,
            );
        }
    }

    private async round(): Promise<void> {
        const [{ cluster }, { database, files, folder }] = [this, this.context];
        if (!this.survey) {
            await this.takeOver();
            void this.keepAuditing();
        }
        this.refuseOtherServer();
        const listed = this.survey!.pieces.at(-1)?.chain ?? 0;
        // Receivers of earlier releases do not check who the writer is. Their chain would hide this one.
        if (this.head && listed > this.head.piece.chain)
            throw new Gap("a receiver of an earlier release has begun the log again");
        const mark = await database.mark(cluster, cluster.writeHost);
        if (!mark.isPrimary) throw new Error("the database has no primary");
        if (!this.head) {
            const previous = Math.max(this.ends.at(-1)?.chain ?? 0, this.announced?.chain ?? 0);
            const chain = Math.max(mark.time, previous + 1, listed + 1);
            await this.store({ chain, number: 0, until: mark.time }, mark.position);
            this.log(`the log in ${this.archive.store.url} begins here`);
        } else if (this.isStoreAway) {
            // The primary sends nothing until the store takes an empty piece.
            await this.append(this.head.piece.until);
        }
        if (!this.stream) {
            const from = this.head!.position;
            this.stream = await database.receive(cluster, from, files.emptied(`${folder}/log`));
            this.marks = [];
            this.movedAt = this.now();
        }
        await this.storeCut(await this.stream.cut(mark), mark);
        if (this.failure) this.log("the log is archived again");
        this.failure = undefined;
    }

    private async storeCut(cut: Cut, mark: Mark): Promise<void> {
        this.refuseLostWrites(mark, cut);
        const { until } = this.head!.piece;
        this.marks.push(mark);
        const reached = this.marks.findLastIndex(({ position }) =>
            this.context.database.includes(cut.to, position),
        );
        const time = Math.max(until, this.marks[reached]?.time ?? 0);
        this.marks = this.marks.slice(reached + 1);
        const hasNews = cut.to !== this.head!.position;
        if (hasNews || this.marks.length === 0) this.movedAt = this.now();
        if (this.now() - this.movedAt > STALLED)
            throw new Error("the primary's log does not arrive");
        // Until the log has passed a new base, the status would show a gap before that base.
        const isBehindBase = until < (this.survey!.bases.at(-1)?.time ?? 0);
        if (hasNews || isBehindBase || time - until >= QUIET) await this.append(time, cut);
        await cut.release();
    }

    private append(until: Time, cut?: Cut): Promise<void> {
        const { piece, position } = this.head!;
        return this.store({ chain: piece.chain, number: piece.number + 1, until }, position, cut);
    }

    private async store(place: Place, from: Position, cut?: Cut): Promise<void> {
        const position = cut?.to ?? from;
        this.isStoreAway = true;
        const piece = await this.archive.preparePiece(place, from, cut);
        const { chain, number, until, path } = piece;
        const earlierReach = this.announced?.chain === chain ? this.announced.reach : position;
        const reach = this.context.database.includes(position, earlierReach)
            ? position
            : earlierReach;
        this.announced = { chain, path, reach, lastGap: this.lastGap };
        await this.writer.put(piece, this.announced);
        this.head = { piece, position };
        this.recent.push(piece);
        const earlier = this.ends.filter((end) => end.chain < chain).slice(-CHAINS);
        this.ends = [...earlier, { chain, number, until, path }];
        await this.archive.putLogIndex({ ends: this.ends, position });
        this.isStoreAway = false;
    }

    /** Becomes the writer, and finds the end of the log. If the last piece is lost, the numbers continue after it, so that the hole stays visible. */
    private async takeOver(): Promise<void> {
        const announced = (this.announced = await this.writer.takeOver());
        if ((announced?.lastGap?.since ?? 0) > (this.lastGap?.since ?? 0))
            this.lastGap = announced!.lastGap;
        const survey = await this.archive.survey();
        const recorded = survey.evidence.logIndex?.ends ?? [];
        const end = endOf(survey, [recorded.at(-1)?.path, announced?.path]);
        const position = await this.archive.endOfLog({ ...survey, end });
        // The first piece of a later chain may still arrive, and would hide this one.
        const goesOn = end && position !== undefined && end.chain >= (announced?.chain ?? 0);
        this.head = goesOn ? { piece: end, position } : undefined;
        this.ends = end ? [...recorded.filter(({ chain }) => chain < end.chain), end] : [];
        // An archive of format 1 has no index. Beside a piece of a later format, that would be damage.
        if (goesOn && !survey.evidence.logIndex) {
            const { chain, number, until, path } = end;
            await this.archive.putLogIndex({ ends: [{ chain, number, until, path }], position });
        }
        this.survey = survey;
        // A base backup finds the end of the log in the index, so an empty piece renews that now.
        this.isStoreAway = true;
    }

    /**
     * A piece whose upload got no answer may be in the store, and so may the last piece of the previous receiver. If a failover has lost
     * their writes, no restore would get past both that piece and the one in its place.
     */
    private refuseLostWrites(mark: Mark, cut: Cut): void {
        const { includes } = this.context.database;
        const { piece, position } = this.head!;
        const reach = this.announced?.chain === piece.chain ? this.announced.reach : position;
        if (includes(position, reach)) return;
        const isOneHistory = includes(cut.to, reach) || includes(reach, cut.to);
        if (isOneHistory && includes(mark.position, reach)) return;
        throw new Gap("a failover has lost writes that the archive may have");
    }

    /** The members also drop log that another receiver has stored. That is no gap. */
    private async confirmGap(error: unknown): Promise<never> {
        if (error instanceof Gap) await this.writer.check();
        throw error;
    }

    /** Runs beside the rounds, because a long listing must not delay the log. A new base backup is looked at without delay. */
    private async keepAuditing(): Promise<never> {
        const ids = (bases: readonly Base[]) => bases.map(({ id }) => id).join();
        for (let due = 0; ;) {
            try {
                const seen = ids(this.survey!.evidence.manifests);
                if (this.now() >= due || ids(await this.archive.manifests()) !== seen) {
                    await this.audit();
                    due = this.now() + pauseAfter(this.survey!);
                }
            } catch (error) {
                this.auditFailure = messageOf(error);
            }
            await this.clock.sleep(HURRY_SECONDS);
            await waitFor(
                { seconds: LOOK_SECONDS - HURRY_SECONDS, clock: this.clock },
                () => this.hasExtraBase,
            );
        }
    }

    private async audit(): Promise<void> {
        const [stored, before] = [this.recent.length, this.auditor.summary.damage?.since];
        const status = await currentStatus(this.context).catch(() => ({}));
        this.survey = await this.auditor.audit(status);
        this.recent = this.recent.slice(stored);
        this.auditFailure = undefined;
        // The previous receiver may have asked for a base backup before it ended. So the next report withdraws that again.
        this.hasExtraBase ||= undefined;
        if ((this.auditor.summary.damage?.since ?? before) !== before) {
            this.log(`DAMAGE in the archive: ${describeDamage(this.survey.damage)}`);
        }
    }

    private get catalogue(): Catalogue {
        const { bases = [], pieces = [] } = this.survey ?? {};
        const last = pieces.at(-1);
        const later = this.recent.filter((piece) => !last || inOrder(piece, last) > 0);
        return { bases, pieces: [...pieces, ...later] };
    }

    /** A restore replays the log on a server that is like the one of its base backup. */
    private refuseOtherServer(): void {
        const [{ bases }, { database, task }] = [this.survey!, this.context];
        const base = bases.findLast(({ log }) => log && log.chain === this.head?.piece.chain);
        if (base && database.cannotOpen(base.version) !== undefined) {
            throw new Gap(
                `the database was upgraded, and a server of ${base.version} could not replay its new log`,
            );
        }
        const [changed] = base ? otherSettings(database.storedSettings, base, task.cluster) : [];
        if (changed) throw new Gap(`quorum:settings.${changed[0]} has changed what is stored`);
    }

    private async fail(error: unknown): Promise<void> {
        if (this.context.runner.isLost) throw error;
        const reason = messageOf(error);
        if (error instanceof Gap) {
            this.log(
                `GAP in the log: ${reason}. The log begins again, and a new base backup is taken`,
            );
            this.lastGap = { since: this.now(), reason };
            this.head = undefined;
        } else {
            if (reason !== this.failure?.reason) this.log(`the log is not archived: ${reason}`);
            this.failure = { since: this.failure?.since ?? this.now(), reason };
        }
        await this.stream?.close();
        this.stream = undefined;
    }

    /** Writes the status, and has a base backup taken while the log has none, and after damage. */
    private async report(): Promise<void> {
        const { context } = this;
        const { failure, lastGap, began, auditFailure } = this;
        const { bases, pieces } = this.catalogue;
        const isKnown = this.survey !== undefined;
        const last = bases.at(-1);
        const summary = {
            ranges: rangesOf({ bases, pieces }),
            isAnchored: this.head !== undefined && isAnchored({ bases, pieces }),
            bases: bases.length,
            lastBase: last && { time: last.time, bytes: last.bytes },
            bytes: bytesOf(bases) + bytesOf(pieces),
            ...this.auditor.summary,
        };
        // While the store cannot be listed, the previous receiver's summary is the best there is.
        const previous = isKnown ? undefined : (await currentStatus(context)).receiver;
        const status = {
            ...summary,
            ...previous,
            at: this.now(),
            began,
            failure,
            lastGap,
            auditFailure,
        };
        await writeStatus(context, "receiver", status);
        if (!isKnown) return;
        // The pod that was started before a gap may have taken its base backup already, and takes no other. So each gap ends that pod first.
        const isNewGap = lastGap !== this.handledGap;
        const isSafe = summary.isAnchored && isRepaired(summary);
        const needsBase = this.head !== undefined && !isNewGap && !isSafe;
        if (needsBase || this.hasExtraBase !== false) await wantExtraBase(context, needsBase);
        this.handledGap = lastGap;
        this.hasExtraBase = needsBase;
    }
}
