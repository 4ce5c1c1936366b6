// Takes a base, and deletes what has expired.

import { rmSync } from "node:fs";
import { type Archive, manifestOf } from "./archive";
import {
    type Catalogue,
    expired,
    formatBytes,
    leftovers,
    type Manifest,
    type Piece,
} from "./catalogue";
import type { Cluster } from "./cluster";
import type { Position } from "./database";
import { log, messageOf } from "./log";
import { ownArchive, type Pod, writeStatus } from "./pod";
import type { DataKind, Task } from "./task";
import { formatTime, now, secondBefore } from "./time";
import { waitFor } from "./wait";

/** How long a base waits for a member to catch up with the log, and for the log to catch up with the base. In seconds. */
const PATIENCE = { member: 30, log: 120 };

/** A member that has everything up to a position. A replica is preferred, to spare the primary. */
export async function findDonor({ database }: Pod, cluster: Cluster, position: Position) {
    let primary: string | undefined;
    const hosts = await cluster.memberHosts();
    const replica = await waitFor({ seconds: hosts.length > 1 ? PATIENCE.member : 0 }, async () => {
        for (const host of hosts) {
            const mark = await database.mark(cluster, host).catch(() => undefined);
            if (!mark || !database.includes(mark.position, position)) continue;
            if (!mark.isPrimary) return host;
            primary = host;
        }
        return undefined;
    });
    return { replica, primary, isAlone: hosts.length === 1 };
}

export const takeBase = (pod: Pod): Promise<void> =>
    addToArchive(pod.task, (archive) => storeBase(pod, archive), expired);

/** The name of a base that begins now. */
export const newId = (): string => secondBefore(now()).replaceAll(":", "");

/** The part of a manifest that says which clusters can use the base. */
export const kindOf = ({ engine, version, database, permanent }: DataKind): DataKind => ({
    engine,
    version,
    database,
    permanent,
});

/** Stores a base, deletes what has expired, and writes the result into the status. */
export async function addToArchive(
    task: Task,
    store: (archive: Archive) => Promise<void>,
    expiredOf: typeof expired,
): Promise<void> {
    const archive = ownArchive(task);
    try {
        await store(archive);
    } catch (error) {
        const failure = { since: now(), reason: messageOf(error) };
        await writeStatus(task, "base", { failure });
        throw error;
    }
    const expiredIn = (catalogue: Catalogue) => expiredOf(catalogue, task.backup!.keepDays, now());
    const undeleted = await prune(archive, expiredIn).catch(messageOf);
    if (undeleted !== undefined) log(`expired objects stay: ${undeleted}`);
    await writeStatus(task, "base", { undeleted });
}

async function storeBase(pod: Pod, archive: Archive): Promise<void> {
    const { cluster, database, folder, task } = pod;
    const id = newId();
    const data = `${folder}/data`;
    const head = (await archive.pieces()).at(-1);
    const current = await database.mark(cluster, cluster.writeHost);
    const end = head && (await archive.endOf(head));
    // The donor must have all that the log has so far. Then the next piece continues the base.
    const isLinked = end !== undefined && database.includes(current.position, end);
    const { replica, primary } = await findDonor(pod, cluster, isLinked ? end : current.position);
    const donor = replica ?? primary;
    if (donor === undefined) throw new Error("no member that answers has caught up");
    log(`copy the data of ${donor.split(".")[0]!}`);
    const position = await database.copy(cluster, donor, data);
    const { time } = await database.mark(cluster, donor);
    const stored = await archive.putData(id, data);
    rmSync(data, { recursive: true });
    const link = isLinked ? await linkTo(pod, archive, head!, position) : undefined;
    const kind = kindOf(task.cluster);
    await archive.putManifest(id, { ...kind, time, ...stored, ...(link && { log: link }) });
    log(`base ${id} has the data of ${formatTime(time)}, in ${formatBytes(stored.bytes)}`);
    if (!link) throw new Error("the base is stored, but the archive's log does not continue it");
}

/** Waits until the log has passed the base. That shows that both have one history, whatever failovers there were. */
async function linkTo(
    { database }: Pod,
    archive: Archive,
    { chain, number }: Piece,
    position: Position,
): Promise<Manifest["log"]> {
    const hasPassed = await waitFor({ seconds: PATIENCE.log, every: 3 }, async () => {
        const last = (await archive.pieces()).findLast((piece) => piece.chain === chain);
        return last && database.includes(await archive.endOf(last), position);
    });
    return hasPassed && { chain, first: number + 1 };
}

/** Runs only after a base has succeeded, so failing backups delete nothing. Manifests go first: no base is ever listed without its data. */
async function prune(
    archive: Archive,
    expiredIn: (catalogue: Catalogue) => Catalogue,
): Promise<undefined> {
    const { store } = archive;
    const catalogue = await archive.catalogue();
    const { bases, pieces } = expiredIn(catalogue);
    await store.delete(bases.map(({ id }) => manifestOf(id)));
    const objects = [...(await store.list("base")), ...(await store.list("files"))];
    const unused = leftovers(objects, catalogue.bases, bases, now());
    await store.delete([...unused, ...pieces].map(({ path }) => path));
    if (bases.length + pieces.length > 0) {
        log(`expired: ${bases.length} bases and ${pieces.length} pieces of the log`);
    }
    return undefined;
}
