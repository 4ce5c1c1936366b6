// The receiver: it follows the primary's log, and stores what has arrived every few seconds. It has no state of its own. The archive says
// where to continue, and the members keep their log until then. So its pod and its files may be lost at any time.

import { randomBytes } from "node:crypto";
import { statSync } from "node:fs";
import type { Archive } from "./archive";
import { type Base, bytesOf, isAnchored, type Piece, piecePath, rangesOf } from "./catalogue";
import { type Cut, Gap, type LogStream, type Mark, type Position } from "./database";
import { log, messageOf } from "./log";
import { writePiece } from "./pieces";
import { currentStatus, emptied, ownArchive, type Pod, wantExtraBase, writeStatus } from "./pod";
import type { Trouble } from "./status";
import { MINUTE, now, SECOND, type Time } from "./time";
import { waitFor } from "./wait";

/** The seconds between two pieces while the database is written to, and between two looks at the bases while one is missing. */
const ROUND_SECONDS = 10;
const HURRY_SECONDS = 3;
/** While nothing is written, empty pieces show that. They are rarer, because a store charges for each object. */
const QUIET = 45 * SECOND;
/** A stream that brings nothing for so long, although the primary is ahead, is replaced. */
const STALLED = MINUTE;

/** The end of the archive's log. */
interface Head {
    readonly piece: Pick<Piece, "chain" | "number" | "until">;
    readonly position: Position;
}

export class Receiver {
    private readonly archive: Archive;
    private bases: readonly Base[] = [];
    private pieces: Piece[] = [];
    private listedAt: Time | undefined;
    /** `undefined`: the next piece begins a chain. */
    private head: Head | undefined;
    private stream: LogStream | undefined;
    /** The primary's marks that the archive has not reached. */
    private marks: Mark[] = [];
    private movedAt = now();
    private isStoreAway = false;
    private failure: Trouble | undefined;
    private lastGap: Trouble | undefined;
    private began = now();
    private hasExtraBase: boolean | undefined;

    public constructor(private readonly pod: Pod) {
        this.archive = ownArchive(pod.task);
    }

    /** Runs until `isStopping`, and stores a last piece then. */
    public async run(isStopping: () => boolean): Promise<void> {
        const { receiver } = await currentStatus(this.pod.task);
        this.lastGap = receiver?.lastGap;
        this.began = receiver?.began ?? this.began;
        for (let isLast = false; !isLast;) {
            isLast = isStopping();
            const start = now();
            await this.round().catch((error: unknown) => this.fail(error));
            await this.report().catch((error: unknown) => log(`no status: ${messageOf(error)}`));
            const period = this.stream && !this.hasExtraBase ? ROUND_SECONDS : HURRY_SECONDS;
            await waitFor({ seconds: period - (now() - start) / SECOND, every: 0.5 }, isStopping);
        }
    }

    private async round(): Promise<void> {
        const { cluster, database, folder } = this.pod;
        await this.readCatalogue();
        const mark = await database.mark(cluster, cluster.writeHost);
        if (!mark.isPrimary) throw new Error("the database has no primary");
        if (!this.head) {
            const chain = Math.max(mark.time, (this.pieces.at(-1)?.chain ?? 0) + 1);
            await this.store({ chain, number: 0, until: mark.time }, mark.position);
            log(`the log in ${this.archive.store.url} begins here`);
        } else if (this.isStoreAway) {
            // The primary sends nothing until the store takes an empty piece.
            await this.append(this.head.piece.until);
        }
        if (!this.stream) {
            const from = this.head!.position;
            this.stream = await database.receive(cluster, from, emptied(`${folder}/log`));
            this.marks = [];
            this.movedAt = now();
        }
        await this.storeCut(await this.stream.cut(mark), mark);
        if (this.failure) log("the log is archived again");
        this.failure = undefined;
    }

    private async storeCut(cut: Cut, mark: Mark): Promise<void> {
        const { until } = this.head!.piece;
        this.marks.push(mark);
        const reached = this.marks.findLastIndex(({ position }) =>
            this.pod.database.includes(cut.to, position),
        );
        const time = Math.max(until, this.marks[reached]?.time ?? 0);
        this.marks = this.marks.slice(reached + 1);
        const hasNews = cut.to !== this.head!.position;
        if (hasNews || this.marks.length === 0) this.movedAt = now();
        if (now() - this.movedAt > STALLED) throw new Error("the primary's log does not arrive");
        // Until the log has passed a new base, the status would show a gap before that base.
        const isBehindBase = until < (this.bases.at(-1)?.time ?? 0);
        if (hasNews || isBehindBase || time - until >= QUIET) await this.append(time, cut);
        await cut.release();
    }

    private append(until: Time, cut?: Cut): Promise<void> {
        const { piece, position } = this.head!;
        return this.store({ chain: piece.chain, number: piece.number + 1, until }, position, cut);
    }

    private async store(piece: Head["piece"], from: Position, cut?: Cut): Promise<void> {
        const file = `${this.pod.folder}/piece.gz`;
        const path = piecePath(piece, randomBytes(4).toString("hex"));
        const { to = from, parts = [] } = cut ?? {};
        await writePiece(file, { from, to, parts });
        this.isStoreAway = true;
        await this.archive.store.put(path, file);
        this.isStoreAway = false;
        this.pieces.push({ ...piece, path, bytes: statSync(file).size });
        this.head = { piece, position: to };
    }

    /** The list of pieces is long. It is read at the start, and after a new base, whose job deletes expired ones. */
    private async readCatalogue(): Promise<void> {
        const isFirst = this.listedAt === undefined;
        if (!isFirst && now() - this.listedAt! < MINUTE / 2 && !this.hasExtraBase) return;
        const bases = await this.archive.bases();
        const ids = (list: readonly Base[]) => list.map(({ id }) => id).join();
        if (isFirst || ids(bases) !== ids(this.bases)) this.pieces = await this.archive.pieces();
        this.bases = bases;
        const piece = this.pieces.at(-1);
        if (isFirst && piece) this.head = { piece, position: await this.archive.endOf(piece) };
        this.listedAt = now();
        const base = bases.findLast(({ log }) => log && log.chain === this.head?.piece.chain);
        if (base && this.pod.database.cannotOpen(base.version) !== undefined) {
            throw new Gap(
                `the database was upgraded, and a server of ${base.version} could not replay its new log`,
            );
        }
    }

    private async fail(error: unknown): Promise<void> {
        if (this.pod.runner.isLost) throw error;
        const reason = messageOf(error);
        if (error instanceof Gap) {
            log(`GAP in the log: ${reason}. The log begins again, and a new base is taken`);
            this.lastGap = { since: now(), reason };
            this.head = undefined;
        } else {
            if (reason !== this.failure?.reason) log(`the log is not archived: ${reason}`);
            this.failure = { since: this.failure?.since ?? now(), reason };
        }
        await this.stream?.close();
        this.stream = undefined;
    }

    /** Writes the status, and has a base taken while the log has none. */
    private async report(): Promise<void> {
        const { task } = this.pod;
        const { bases, pieces, failure, lastGap, began } = this;
        const isKnown = this.listedAt !== undefined;
        const last = bases.at(-1);
        const summary = {
            ranges: rangesOf({ bases, pieces }),
            isAnchored: this.head !== undefined && isAnchored({ bases, pieces }),
            bases: bases.length,
            lastBase: last && { time: last.time, bytes: last.bytes },
            bytes: bytesOf(bases) + bytesOf(pieces),
        };
        // While the store cannot be listed, the previous receiver's summary is the best there is.
        const previous = isKnown ? undefined : (await currentStatus(task)).receiver;
        const status = { ...summary, ...previous, at: now(), began, failure, lastGap };
        await writeStatus(task, "receiver", status);
        const needsBase = this.head !== undefined && !summary.isAnchored;
        if (!isKnown || (!needsBase && this.hasExtraBase === false)) return;
        await wantExtraBase(task, needsBase);
        this.hasExtraBase = needsBase;
    }
}
