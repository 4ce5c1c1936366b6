// The receiver: it follows the primary's log, and stores what has arrived every few seconds. It has no state of its own. The archive says
// where to continue, and the members keep their log until then. So its pod and its files may be lost at any time. Beside that
// it audits the archive, and its status has what the store has.

import type { Archive } from "./archive";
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
import { describeDamage, type LogIndex, type Survey } from "./survey";
import { MINUTE, SECOND, type Time } from "./time";
import { type Clock, waitFor } from "../wait";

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

interface Upload extends Head {
    readonly piece: Piece;
}

export class Receiver {
    private readonly clock: Clock;
    private readonly now: () => Time;
    private readonly log: Log;
    private readonly cluster: Cluster;
    private readonly archive: Archive;
    private auditor!: Auditor;
    private auditFailure: string | undefined;
    /** The last look at the store, and the pieces that were stored since it began. */
    private survey: Survey | undefined;
    private recent: Piece[] = [];
    private ends: LogIndex["ends"] = [];
    /** The last piece in the store's index, when that was read last. */
    private indexed: string | undefined;
    /** `undefined`: the next piece begins a chain. */
    private head: Head | undefined;
    /**
     * A piece with writes that the store may have, because its upload has failed. It is sent again before anything else. Another piece in
     * its place would hide these writes from the receiver, and after a failover that loses them no restore would get past both pieces.
     */
    private unconfirmed: Upload | undefined;
    private stream: LogStream | undefined;
    /** The primary's marks that the archive has not reached. */
    private marks: Mark[] = [];
    private movedAt: Time = 0;
    private isStoreAway = false;
    private failure: Trouble | undefined;
    private lastGap: Trouble | undefined;
    private began: Time;
    private hasExtraBase: boolean | undefined;

    public constructor(private readonly context: DatabaseContext) {
        ({ clock: this.clock, log: this.log } = context.pod);
        this.now = context.now;
        this.cluster = ownCluster(context);
        this.archive = ownArchive(context);
        this.began = this.now();
    }

    /** Runs until `isStopping`, and stores a last piece then. */
    public async run(isStopping: () => boolean): Promise<void> {
        const status = await currentStatus(this.context);
        const { receiver } = status;
        this.auditor = new Auditor(this.now, this.archive, status);
        this.lastGap = receiver?.lastGap;
        this.began = receiver?.began ?? this.began;
        for (let isLast = false; !isLast;) {
            isLast = isStopping();
            const start = this.now();
            await this.round()
                .catch((error: unknown) => this.confirmGap(error))
                .catch((error: unknown) => this.fail(error));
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
            await this.findEnd();
            void this.keepAuditing();
        }
        if (this.unconfirmed) await this.upload(this.unconfirmed);
        this.refuseOlderRelease();
        const mark = await database.mark(cluster, cluster.writeHost);
        if (!mark.isPrimary) throw new Error("the database has no primary");
        if (!this.head) {
            const chain = Math.max(mark.time, (this.ends.at(-1)?.chain ?? 0) + 1);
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
        if (position !== from) this.unconfirmed = { piece, position };
        await this.upload({ piece, position });
    }

    private async upload({ piece, position }: Upload): Promise<void> {
        const { chain, number, until, path } = piece;
        await this.yieldToOther();
        await this.archive.putPiece(piece);
        this.unconfirmed = undefined;
        this.head = { piece, position };
        this.recent.push(piece);
        const earlier = this.ends.filter((end) => end.chain < chain).slice(-CHAINS);
        this.ends = [...earlier, { chain, number, until, path }];
        await this.archive.putLogIndex({ ends: this.ends, position });
        this.isStoreAway = false;
    }

    /** Finds the end of the log. If the last piece is lost, the numbers continue after it, so that the hole stays visible. */
    private async findEnd(): Promise<void> {
        const survey = await this.archive.survey();
        const { end, evidence } = survey;
        const recorded = evidence.logIndex?.ends ?? [];
        const position = await this.archive.endOfLog(survey);
        this.head = end && position !== undefined ? { piece: end, position } : undefined;
        this.unconfirmed = undefined;
        this.indexed = recorded.at(-1)?.path;
        this.ends = end ? [...recorded.filter(({ chain }) => chain < end.chain), end] : [];
        this.survey = survey;
        // A base backup finds the end of the log in the index, so an empty piece renews that now.
        this.isStoreAway = true;
    }

    /**
     * Kubernetes starts a receiver while the previous one still stops, or runs on a node that is cut off. If each counted on by itself, a
     * piece would not continue the one before it. So a receiver that finds another's piece in the index continues after that.
     */
    private async yieldToOther(): Promise<void> {
        const last = (await this.archive.logIndex())?.ends.at(-1)?.path;
        if ([undefined, this.indexed, this.ends.at(-1)?.path].includes(last)) {
            this.indexed = last;
            return;
        }
        await this.findEnd();
        // Of two pieces with one number, a base backup relies on the one in the index. The other one may reach further.
        const { logIndex } = this.survey!.evidence;
        const [piece, end] = [logIndex?.ends.at(-1), this.head?.piece];
        if (piece && piece.chain === end?.chain && piece.number === end.number) {
            this.head = { piece, position: logIndex!.position };
            this.ends = logIndex!.ends;
        }
        throw new Error("another receiver also writes to the archive");
    }

    /** The members also drop log that another receiver has stored. That is no gap. */
    private async confirmGap(error: unknown): Promise<never> {
        if (error instanceof Gap) await this.yieldToOther();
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

    private refuseOlderRelease(): void {
        const { bases } = this.survey!;
        const base = bases.findLast(({ log }) => log && log.chain === this.head?.piece.chain);
        if (base && this.context.database.cannotOpen(base.version) !== undefined) {
            throw new Gap(
                `the database was upgraded, and a server of ${base.version} could not replay its new log`,
            );
        }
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
        const needsBase = this.head !== undefined && !(summary.isAnchored && isRepaired(summary));
        if (!isKnown || (!needsBase && this.hasExtraBase === false)) return;
        await wantExtraBase(context, needsBase);
        this.hasExtraBase = needsBase;
    }
}
