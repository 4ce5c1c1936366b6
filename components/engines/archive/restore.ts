// Restores an archive into a folder, for a new cluster or for a verification.

import { createReadStream, rmSync, statfsSync } from "node:fs";
import type { Archive } from "./archive";
import { bytesOf, formatBytes, type Piece, rangesOf, timeAt, type Way, wayTo } from "./catalogue";
import type { Opened, Replay } from "./database";
import { log, messageOf, Refused } from "./log";
import { readPiece } from "./pieces";
import { emptied, ownArchive, type Pod, writeStatus } from "./pod";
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
    const { bavail, bsize } = statfsSync(pod.folder);
    const needed = base.size + 2 * bytesOf(pieces);
    if (needed > bavail * bsize) {
        throw new Refused(
            `the base and its log need at least ${formatBytes(needed)}, and the disk has ${formatBytes(bavail * bsize)}: raise ${sizeKey}`,
        );
    }
    log(`unpack base ${base.id}, ${formatBytes(base.size)}`);
    await archive.fetchData(base, restoredIn(pod));
    if (pieces.length === 0) return pod.database.open(restoredIn(pod));
    log(`replay ${pieces.length} pieces of the log, ${formatBytes(bytesOf(pieces))}`);
    return pod.database.open(restoredIn(pod), { ...(await fetchLog(pod, archive, pieces)), until });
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

/** Restores a random reachable time, checks the result, and writes into the status how long that took. */
export async function verify(pod: Pod): Promise<void> {
    const start = now();
    const archive = ownArchive(pod.task);
    const { query } = pod.task.backup!;
    const result: { restoredTo?: Time | undefined; failure?: string } = {};
    try {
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
    } catch (error) {
        result.failure = messageOf(error);
        throw error;
    } finally {
        const seconds = Math.ceil((now() - start) / SECOND);
        await writeStatus(pod.task, "verification", { at: now(), seconds, ...result });
    }
}
