// Restores an archive into a folder, for a new cluster or for a verification.

import type { Archive } from "./archive";
import { Auditor } from "./audit";
import { bytesOf, formatBytes, type Piece, rangesOf, timeAt, type Way, wayTo } from "./catalogue";
import { Damaged } from "./checksums";
import type { Replay } from "./database";
import { refuseFork } from "./formats";
import type { Opened } from "./opened";
import { messageOf, Refused } from "../log";
import {
    currentStatus,
    type DatabaseContext,
    ownArchive,
    type TaskContext,
    type WorkContext,
    writeStatus,
} from "./context";
import { needRoom } from "./room";
import { damageIn, isAlarming, type Verification } from "./status";
import type { Survey } from "./survey";
import { formatTime, SECOND } from "./time";

/** The folder in which {@link restore} leaves the data. */
export const restoredIn = ({ folder }: WorkContext): string => `${folder}/data`;

/** The bytes that a restore needs. */
export const roomFor = ({ base, pieces }: Pick<Way, "base" | "pieces">): number =>
    base.size + 2 * bytesOf(pieces);

/**
 * Unpacks the base backup, and replays the log on it: up to `until`, or all of it. `sizeKey` is the key that gives the folder more room.
 *
 * @throws Damaged, before any server has started.
 */
export async function restore(
    context: DatabaseContext,
    archive: Archive,
    {
        base,
        pieces,
        until,
        isTrusted,
    }: Pick<Way, "base" | "pieces"> & Pick<Replay, "until" | "isTrusted">,
    sizeKey: string,
): Promise<Opened> {
    for (const folder of [restoredIn(context), `${context.folder}/log`])
        context.files.remove(folder);
    await needRoom(context, roomFor({ base, pieces }), sizeKey);
    // The log comes first: it is the smaller part, and the more likely one to have a hole.
    const replay =
        pieces.length > 0 ? await fetchLog(context, archive, { base, pieces }) : undefined;
    context.pod.log(`unpack base backup ${base.id}, ${formatBytes(base.size)}`);
    await archive.fetchData(base, restoredIn(context));
    if (replay)
        context.pod.log(
            `replay ${pieces.length} pieces of the log, ${formatBytes(bytesOf(pieces))}`,
        );
    return context.database
        .open(
            restoredIn(context),
            replay && { ...replay, until, isTrusted },
            context.task.origin?.owners,
        )
        .catch((error: unknown) => {
            if (!replay || error instanceof Refused || error instanceof Damaged) throw error;
            const remedy =
                "If a write in the log is the cause, an earlier quorum:origin.time works, and so does a time after the next base backup";
            throw new Error(`${messageOf(error).replace(/\.$/, "")}. ${remedy}`, { cause: error });
        });
}

async function fetchLog(
    context: DatabaseContext,
    archive: Archive,
    way: Omit<Way, "time">,
): Promise<Replay> {
    const { includes } = context.database;
    const folder = context.files.emptied(`${context.folder}/log`);
    const files = new Set<string>();
    const starts = new Map<number, string[]>();
    // A base backup of format 1 does not know its position. It has at least all that came before its first piece.
    let start = way.base.position;
    let position: string | undefined;
    let furthest: Piece | undefined;
    for await (const { piece, read } of archive.fetchPieces(way.pieces)) {
        const { from, to, parts } = await read(folder);
        start ??= from;
        // Every position includes MySQL's empty one. So a piece must also not begin before the previous one.
        const goesBack = starts.get(piece.number - 1)?.every((earlier) => !includes(from, earlier));
        starts
            .set(piece.number, [...(starts.get(piece.number) ?? []), from])
            .delete(piece.number - 2);
        if (goesBack === true || !includes(position ?? start, from)) {
            const before =
                position === undefined ? `base backup ${way.base.id}` : "the piece before it";
            throw new Damaged(piece.path, `does not continue ${before}`);
        }
        if (position === undefined || includes(to, position)) [position, furthest] = [to, piece];
        else if (!includes(position, to)) refuseFork([furthest!, piece], way.pieces);
        for (const { name } of parts) files.add(name);
    }
    return { folder, files: [...files], from: start!, position: position! };
}

/** The answers of the user's query that count as a failure. */
const FALSE = ["", "0", "f", "NULL"];

/** Audits the archive, runs a verification, and writes the result into the status. `work` fills the result in, so that a failure keeps it. */
export async function verifying(
    context: TaskContext,
    work: (
        archive: Archive,
        survey: Survey,
        result: Pick<Mutable<Verification>, "restoredTo" | "how" | "notes">,
    ) => Promise<void>,
): Promise<void> {
    const { now } = context;
    const start = now();
    const result: Partial<Mutable<Verification>> = {};
    try {
        const [archive, status] = [ownArchive(context), await currentStatus(context)];
        const auditor = new Auditor(now, archive, status);
        const survey = await auditor.audit(status);
        const { damage } = auditor.summary;
        if (isAlarming({ damage, lastBase: survey.bases.at(-1) }, now())) {
            throw new Error(`the archive is damaged: ${damageIn(damage!)}`);
        }
        await work(archive, survey, result);
    } catch (error) {
        if (error instanceof Damaged) result.damaged = error.path;
        result.failure = messageOf(error);
        throw error;
    } finally {
        const seconds = Math.ceil((now() - start) / SECOND);
        await writeStatus(context, "verification", { ...result, at: now(), seconds });
    }
}

type Mutable<Fixed> = { -readonly [Key in keyof Fixed]: Fixed[Key] };

/** Restores the time at a share (0 to 1) of the recovery window, and checks the result. */
export const verify = (context: DatabaseContext, share = Math.random()): Promise<void> =>
    verifying(context, async (archive, { bases, pieces }, result) => {
        const { query } = context.task.backup!;
        // After an upgrade, older bases need the previous release.
        const catalogue = {
            bases: bases.filter(({ version }) => !context.database.cannotOpen(version)),
            pieces,
        };
        const until = (result.restoredTo = timeAt(rangesOf(catalogue), share));
        if (until === undefined)
            throw new Error(
                "the archive has no base backup of this release: take one with quorum backup",
            );
        context.pod.log(`restore ${archive.store.url} to ${formatTime(until)}`);
        const way = { ...wayTo(catalogue, until)!, until };
        const server = await restore(context, archive, way, "quorum:backup.scratch.size");
        result.notes = await server.notes();
        context.pod.log("check all tables");
        await server.check();
        const answer = query === undefined ? undefined : await server.query(query);
        if (answer !== undefined && FALSE.includes(answer)) {
            throw new Error(
                `quorum:backup.verify.query answers ${answer || "nothing"}. If the data is right, correct the query: it must hold for every time of the recovery window`,
            );
        }
        await server.stop();
    });
