// Restores an archive into a folder, for a new cluster or for a verification.

import { createReadStream, rmSync, statfsSync } from "node:fs";
import type { Archive } from "./archive";
import { bytesOf, formatBytes, type Piece, rangesOf, timeAt, type Way, wayTo } from "./catalogue";
import type { Opened, Replay } from "./database";
import { log, messageOf, Refused } from "./log";
import { readPiece } from "./pieces";
import { emptied, ownArchive, type Pod, writeStatus } from "./pod";
import type { Verification } from "./status";
import type { Task } from "./task";
import { formatTime, now, SECOND, type Time } from "./time";

/** The folder in which {@link restore} leaves the data. */
export const restoredIn = ({ folder }: Pod): string => `${folder}/data`;

/** Unpacks the base, and replays the log on it: up to `until`, or all of it. `sizeKey` is the key that gives the folder more room. */
export async function restore(
    pod: Pod,
    archive: Archive,
    { base, pieces, until }: Pick<Way, "base" | "pieces"> & { readonly until?: Time | undefined },
    sizeKey: string,
): Promise<Opened> {
    needRoom(pod.folder, base.size + 2 * bytesOf(pieces), sizeKey);
    log(`unpack base ${base.id}, ${formatBytes(base.size)}`);
    await archive.fetchData(base, restoredIn(pod));
    if (pieces.length === 0) return pod.database.open(restoredIn(pod));
    log(`replay ${pieces.length} pieces of the log, ${formatBytes(bytesOf(pieces))}`);
    return pod.database.open(restoredIn(pod), { ...(await fetchLog(pod, archive, pieces)), until });
}

/** Refuses a folder whose disk has fewer free bytes. */
export function needRoom(folder: string, bytes: number, sizeKey: string): void {
    const { bavail, bsize } = statfsSync(folder);
    if (bytes > bavail * bsize) {
        throw new Refused(
            `the restore needs at least ${formatBytes(bytes)}, and the disk has ${formatBytes(bavail * bsize)}: raise ${sizeKey}`,
        );
    }
}

async function fetchLog(pod: Pod, archive: Archive, pieces: readonly Piece[]): Promise<Replay> {
    const { includes } = pod.database;
    const [packed, folder] = [emptied(`${pod.folder}/pieces`), emptied(`${pod.folder}/log`)];
    const paths = pieces.map(({ path }) => path);
    await archive.store.fetch(paths, packed);
    const files = new Set<string>();
    let position: string | undefined;
    for (const path of paths) {
        const file = `${packed}/${path}`;
        const { from, to, parts } = await readPiece(createReadStream(file), folder).catch(
            (error: unknown) => {
                throw new Error(`${path} is damaged: ${messageOf(error)}`);
            },
        );
        rmSync(file);
        if (position !== undefined && !includes(position, from)) {
            throw new Error(`${path} does not continue the piece before it`);
        }
        if (position === undefined || includes(to, position)) position = to;
        for (const { name } of parts) files.add(name);
    }
    return { folder, files: [...files], position: position! };
}

/** The answers of the user's query that count as a failure. */
const FALSE = ["", "0", "f", "NULL"];

/** Runs a verification, and writes into the status how long it took. `work` fills the result in, so that a failure keeps it. */
export async function verifying(
    task: Task,
    work: (
        archive: Archive,
        result: Pick<Mutable<Verification>, "restoredTo" | "how">,
    ) => Promise<void>,
): Promise<void> {
    const start = now();
    const result: Partial<Mutable<Verification>> = {};
    try {
        await work(ownArchive(task), result);
    } catch (error) {
        result.failure = messageOf(error);
        throw error;
    } finally {
        const seconds = Math.ceil((now() - start) / SECOND);
        await writeStatus(task, "verification", { ...result, at: now(), seconds });
    }
}

type Mutable<Fixed> = { -readonly [Key in keyof Fixed]: Fixed[Key] };

/** Restores a random reachable time, and checks the result. */
export const verify = (pod: Pod): Promise<void> =>
    verifying(pod.task, async (archive, result) => {
        const { query } = pod.task.backup!;
        const { bases, pieces } = await archive.catalogue();
        // After an upgrade, older bases need the previous release.
        const catalogue = {
            bases: bases.filter(({ version }) => !pod.database.cannotOpen(version)),
            pieces,
        };
        const until = (result.restoredTo = timeAt(rangesOf(catalogue), Math.random()));
        if (until === undefined) throw new Error("the archive has no base of this release");
        log(`restore ${archive.store.url} to ${formatTime(until)}`);
        const way = { ...wayTo(catalogue, until)!, until };
        const server = await restore(pod, archive, way, "quorum:backup.scratch.size");
        log("check all tables");
        await server.check();
        const answer = query === undefined ? undefined : await server.query(query);
        if (answer !== undefined && FALSE.includes(answer)) {
            throw new Error(`quorum:backup.verify.query answers ${answer || "nothing"}`);
        }
        await server.stop();
    });
