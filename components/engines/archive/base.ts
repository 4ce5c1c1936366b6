// Takes a base, and deletes what has expired.

import { rmSync } from "node:fs";
import { type Archive, dataOf, manifestOf } from "./archive";
import { expired, formatBytes, type Manifest, type Piece } from "./catalogue";
import type { Cluster } from "./cluster";
import type { Position } from "./database";
import { log, messageOf } from "./log";
import { ownArchive, type Pod, writeStatus } from "./pod";
import { DAY, formatTime, now, parseTime, secondBefore } from "./time";
import { waitFor } from "./wait";

/** How long a base waits for a member to catch up with the log, and for the log to catch up with the base. In seconds. */
const PATIENCE = { member: 30, log: 120 };
/** The age at which data without a manifest is deleted. A job that takes a base ends after a day. */
const ABANDONED = 2 * DAY;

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

/** Takes a base, and writes the result into the status. */
export async function takeBase(pod: Pod): Promise<void> {
    const archive = ownArchive(pod.task);
    try {
        await storeBase(pod, archive);
    } catch (error) {
        const failure = { since: now(), reason: messageOf(error) };
        await writeStatus(pod.task, "base", { failure });
        throw error;
    }
    const undeleted = await prune(archive, pod.task.backup!.keepDays).catch(messageOf);
    if (undeleted !== undefined) log(`expired objects stay: ${undeleted}`);
    await writeStatus(pod.task, "base", { undeleted });
}

async function storeBase(pod: Pod, archive: Archive): Promise<void> {
    const { cluster, database, folder, task } = pod;
    const id = secondBefore(now()).replaceAll(":", "");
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
    const { engine, version, database: name, permanent } = task.cluster;
    const kind = { engine, version, database: name, permanent };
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
async function prune(archive: Archive, keepDays: number): Promise<undefined> {
    const { store } = archive;
    const catalogue = await archive.catalogue();
    const { bases, pieces } = expired(catalogue, keepDays, now());
    await store.delete(bases.map(({ id }) => manifestOf(id)));
    const kept = catalogue.bases.slice(bases.length).map(({ id }) => dataOf(id));
    const abandoned = (await store.list("base")).filter(({ path }) => {
        const [, day] = /^base\/(\d{4}-\d\d-\d\d)T\d{6}Z\/data\.tar\.gz$/.exec(path) ?? [];
        return day && !kept.includes(path) && now() - parseTime(day) > ABANDONED + DAY;
    });
    const paths = [
        ...bases.map(({ id }) => dataOf(id)),
        ...[...abandoned, ...pieces].map(({ path }) => path),
    ];
    await store.delete([...new Set(paths)]);
    if (paths.length > 0)
        log(`expired: ${bases.length} bases and ${pieces.length} pieces of the log`);
    return undefined;
}
