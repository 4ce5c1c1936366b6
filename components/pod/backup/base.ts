// Takes a base backup, and deletes what has expired.

import type { Archive } from "./archive";
import { Auditor } from "./audit";
import { formatBytes, type Manifest, type Place } from "./catalogue";
import type { Cluster } from "./cluster";
import type { Position } from "./database";
import { expire } from "./expiry";
import { isConflict } from "../kubernetes";
import { messageOf } from "../log";
import { memberAt } from "../pod";
import { givesCopy } from "../stops";
import {
    currentStatus,
    type DatabaseContext,
    ownArchive,
    ownCluster,
    type TaskContext,
    writeStatus,
} from "./context";
import { backupNames, type Task } from "./task";
import { formatTime, MINUTE, parseTime, SECOND, secondBefore, type Time } from "./time";
import { waitFor } from "../wait";

/**
 * How long a base waits for its id, for a member to catch up with the log, for the end of another copy, and for the log to catch up with the
 * base. In seconds.
 */
const PATIENCE = { id: 30, member: 30, copy: 12 * 3600, log: 120 };
/** After so many seconds, a member's report shows a copy that has begun, and none that has ended. */
const REPORTED_SECONDS = 15;

/** A member that has everything up to a position, and gives no other copy. A replica is preferred, to spare the primary. */
export async function findDonor(context: DatabaseContext, cluster: Cluster, position: Position) {
    const { clock, log } = context.pod;
    let said = "";
    const found = await waitFor({ seconds: PATIENCE.copy, every: 10, clock }, async () => {
        const { isBusy, ...donors } = await lookForDonor(context, cluster, position);
        if (!isBusy) return donors;
        const line = `wait until ${memberAt((donors.replica ?? donors.primary)!)} has given its present copy`;
        if (line !== said) log((said = line));
        return undefined;
    });
    if (found) return found;
    throw new Error("the members still give other copies. Try again when quorum status shows none");
}

async function lookForDonor(
    { pod: { clock }, database }: DatabaseContext,
    cluster: Cluster,
    position: Position,
) {
    let primary: string | undefined;
    const [hosts, standings] = [await cluster.memberHosts(), await cluster.standings()];
    const isBusy = (host = "") => givesCopy(standings.get(memberAt(host)));
    const replica = await waitFor(
        { seconds: hosts.length > 1 ? PATIENCE.member : 0, clock },
        async () => {
            for (const host of [
                ...hosts.filter((each) => !isBusy(each)),
                ...hosts.filter(isBusy),
            ]) {
                const mark = await database.mark(cluster, host).catch(() => undefined);
                if (!mark || !database.includes(mark.position, position)) continue;
                if (!mark.isPrimary) return host;
                primary = host;
            }
            return undefined;
        },
    );
    return { replica, primary, isAlone: hosts.length === 1, isBusy: isBusy(replica ?? primary) };
}

export const takeBase = (context: DatabaseContext): Promise<void> =>
    addToArchive(context, (archive, id) => storeBase(context, archive, id));

/** The annotation of the status that has the time in the newest id. */
const LAST_ID = "quorum.dev/last-backup-id";

/**
 * The id of a base backup that begins now: its second, or the next free one. Two jobs with one id would overwrite each other's objects. The
 * store cannot decide that, because it lists an object only after the upload.
 */
async function reserveId({ pod, now }: TaskContext): Promise<string> {
    const { local, clock, cluster } = pod;
    const name = backupNames(cluster.name).status;
    const reserve = async () => {
        const { resourceVersion, annotations } = (await local.get("configmaps", name)).metadata;
        const [own, free] = [now(), parseTime(annotations?.[LAST_ID] ?? "") + SECOND];
        // A clock that was far ahead must not decide all later ids.
        const second = secondBefore(own < free && free < own + MINUTE ? free : own);
        const metadata = { resourceVersion, annotations: { [LAST_ID]: second } };
        await local.patch("configmaps", name, { metadata });
        return second.replaceAll(":", "");
    };
    const id = await waitFor({ seconds: PATIENCE.id, clock }, () =>
        reserve().catch((error: unknown) => {
            if (isConflict(error)) return undefined;
            throw error;
        }),
    );
    if (id === undefined) throw new Error(`ConfigMap ${name} changes all the time`);
    return id;
}

/** The part of a manifest that says which cluster has made the backup, and which clusters can use it. */
export function kindOf({ namespace, engine, version, database, settings }: Task["cluster"]) {
    return { namespace, engine, version, database, settings };
}

/**
 * Stores a base backup, deletes what has expired, and writes the result into the status. So failing backups delete nothing. `store` resolves
 * to the time by the store's clock.
 */
export async function addToArchive(
    context: TaskContext,
    store: (archive: Archive, id: string) => Promise<Time>,
): Promise<void> {
    const { pod, now } = context;
    const archive = ownArchive(context);
    const clock = await reserveId(context)
        .then((id) => archive.refuseNewer().then(() => store(archive, id)))
        .catch(async (error: unknown) => {
            await writeStatus(context, "base", {
                failure: { since: now(), reason: messageOf(error) },
            });
            throw error;
        });
    let undeleted: string | undefined;
    try {
        const survey = await new Auditor(now, archive, await currentStatus(context)).audit();
        await expire(context, archive, survey, clock);
    } catch (error) {
        undeleted = messageOf(error);
        pod.log(`expired objects stay: ${undeleted}`);
    }
    await writeStatus(context, "base", { undeleted });
}

async function storeBase(context: DatabaseContext, archive: Archive, id: string): Promise<Time> {
    const { pod, database, files, folder, task } = context;
    const cluster = ownCluster(context);
    const data = `${folder}/data`;
    const index = await archive.logIndex();
    const current = await database.mark(cluster, cluster.writeHost);
    // The donor must have all that the log has so far. Then the next piece continues the base backup.
    const isLinked = index !== undefined && database.includes(current.position, index.position);
    const head = isLinked ? index.ends.at(-1) : undefined;
    const least = isLinked ? index.position : current.position;
    const { donor, position } = await copyFromAny(context, cluster, data, least);
    const { time } = await database.mark(cluster, donor);
    const stored = await archive.putData(id, data);
    files.remove(data);
    const link = head && (await linkTo(context, archive, head, position));
    const since =
        head && !database.includes(position, current.position) ? head.until : current.time;
    const clock = await archive.putManifest(id, {
        ...{ ...kindOf(task.cluster), time, since, position },
        ...stored,
        ...(link && { log: link }),
    });
    pod.log(
        `base backup ${id} has the data of ${formatTime(time)}, in ${formatBytes(stored.bytes)}`,
    );
    if (link) return clock;
    throw new Error(
        "the base backup is stored, but the archive's log does not continue it. Correct what quorum status says about the archive, and take another one",
    );
}

/** How many donors are tried. A new member may have taken the same one in the same moment, and MySQL then refuses the second copy. */
const DONORS = 3;

async function copyFromAny(
    context: DatabaseContext,
    cluster: Cluster,
    data: string,
    least: Position,
) {
    const { pod, files } = context;
    for (let left = DONORS; ; left--) {
        const { replica, primary } = await findDonor(context, cluster, least);
        const donor = replica ?? primary;
        if (donor === undefined)
            throw new Error(
                "no member that answers has caught up. Try again when quorum status shows all members as ready",
            );
        const standing = async () => (await cluster.standings()).get(memberAt(donor));
        pod.log(`copy the data of ${memberAt(donor)}`);
        try {
            return { donor, position: await copyFrom(context, donor, data, least) };
        } catch (error) {
            if (left === 1 || !(await standing())) throw error;
            await pod.clock.sleep(REPORTED_SECONDS);
            if (!givesCopy(await standing())) throw error;
            pod.log(`${memberAt(donor)} gives another copy: ${messageOf(error)}`);
            files.remove(data);
        }
    }
}

/** The copy of a quiet PostgreSQL replica may end at its last restart point, before what it has replayed. The next copy does not. */
const COPIES = 2;

/** Copies a member's data, and resolves to its position, which includes `least`. */
async function copyFrom(context: DatabaseContext, donor: string, data: string, least: Position) {
    const { database, files } = context;
    for (let left = COPIES; left > 0; left--) {
        const position = await database.copy(ownCluster(context), donor, data);
        if (database.includes(position, least)) return position;
        files.remove(data);
    }
    throw new Error(
        "the copy lacks writes that the member had before it. Try again when quorum status shows all members as ready",
    );
}

/** Waits until the log has passed the base backup. That shows that both have one history, whatever failovers there were. */
async function linkTo(
    { pod: { clock }, database }: DatabaseContext,
    archive: Archive,
    { chain, number }: Place,
    position: Position,
): Promise<Manifest["log"]> {
    const hasPassed = await waitFor({ seconds: PATIENCE.log, every: 3, clock }, async () => {
        const index = await archive.logIndex();
        return index?.ends.at(-1)!.chain === chain && database.includes(index.position, position);
    });
    return hasPassed && { chain, first: number + 1 };
}
