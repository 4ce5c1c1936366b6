// Expiry. An object is deleted only because an undamaged base backup makes it unnecessary, and never because a listing lacks something.

import type { Archive } from "./archive";
import { type Base, inOrder, piecesIn } from "./catalogue";
import type { TaskContext } from "./context";
import type { Stored, Survey } from "./survey";
import { DAY, type Time } from "./time";

/** The number of base backups that stay, whatever their age. */
const LEAST_BASES = 2;

/** The base backups, or dumps, from the last one before the recovery window on; `undefined` if nothing has expired. */
export function keptBases(bases: readonly Base[], keepDays: number, at: Time) {
    // A base backup that no log continues reaches one instant only, so it replaces no other.
    const useful = bases.some(({ log }) => log) ? bases.filter(({ log }) => log) : bases;
    const needed = useful.findLastIndex(({ time }) => time <= at - keepDays * DAY);
    const oldest = useful[Math.min(needed, useful.length - LEAST_BASES)];
    return oldest && bases.slice(bases.indexOf(oldest));
}

/** Ids are times. An older id may also be that of a damaged base backup, or of one that was never finished. */
const isOlder = (id: string, kept: readonly Base[]): boolean => kept.every((base) => id < base.id);

/** The paths of the objects that come before all kept base backups. */
export function expiredPaths(objects: readonly Stored[], kept: readonly Base[]): string[] {
    const own = objects.filter(({ isForeign }) => !isForeign);
    const ofBases = own.filter(({ path }) => {
        const id = /^(?:base|files)\/(\d{4}-\d\d-\d\dT\d{6}Z)\//.exec(path)?.[1];
        return id !== undefined && isOlder(id, kept);
    });
    // The piece before a base backup's first one may be the last, from which the receiver continues.
    const [start] = kept
        .flatMap(({ log }) => (log ? { chain: log.chain, number: log.first - 1, until: 0 } : []))
        .sort(inOrder);
    const pieces = piecesIn(own).filter((piece) => start && inOrder(piece, start) < 0);
    return [...ofBases, ...pieces].map(({ path }) => path);
}

/** Deletes what has expired. Manifests go first, so that no base backup is ever listed without its data. */
export async function expire(
    { pod, task, now }: TaskContext,
    archive: Archive,
    survey: Survey,
    storeTime: Time,
) {
    // One clock that is ahead must not move the recovery window.
    const kept = keptBases(survey.bases, task.backup!.keepDays, Math.min(storeTime, now()));
    if (!kept) return;
    const paths = expiredPaths(survey.evidence.objects, kept);
    // This job may have written an index that it had read before another job's expiry. That would count as damage.
    const isIndexStale = survey.lost.some(({ id }) => isOlder(id, kept));
    if (paths.length === 0 && !isIndexStale) return;
    const isManifest = (path: string) => /^base\/.*\/manifest\.json$/.test(path);
    await archive.indexBases((id) => isOlder(id, kept));
    await archive.store.delete(paths.filter(isManifest));
    await archive.store.delete(paths.filter((path) => !isManifest(path)));
    pod.log(`expired: ${paths.length} objects before ${kept[0]!.id}`);
}
