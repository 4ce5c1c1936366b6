// A new cluster that starts from a dump. A dump is loaded into a running database, so there are two jobs: one chooses the dump before the
// cluster is formed, and one loads it after. Loading replaces databases. So the jobs keep its state in a ConfigMap, and a cluster that was
// formed without that state is never touched.

import type { Base } from "../catalogue";
import { Damaged } from "../checksums";
import { Refused } from "../../log";
import { ownersRefusal } from "../../owners";
import { findArchive, refuseOtherKind } from "../origin";
import { archiveAt, ownCluster, type TaskContext, type WorkContext } from "../context";
import { describeDamage, type Survey } from "../survey";
import { originStatus, type OriginTask, type Task, urlOf } from "../task";
import { formatDuration, formatTime, parseTime, secondAfter } from "../time";
import type { Dumper } from "./dumper";
import { canLoad, fetchDump } from "./take";

/** The last dump that had ended by a time, or the newest one. An older dump never takes the place of a damaged one. */
export function chooseDump(
    { bases, lost, damage, isEndKnown }: Pick<Survey, "bases" | "lost" | "damage" | "isEndKnown">,
    time: string | undefined,
): Base {
    const until = time === undefined ? Infinity : parseTime(time);
    const found = bases.findLast((dump) => dump.time <= until);
    const isLost = lost.some((dump) => dump.time <= until && dump.time > (found?.time ?? 0));
    if (isLost || bases.length === 0 || (!isEndKnown && time === undefined)) {
        const older = found ?? bases[0];
        throw new Refused(
            `the dump that is asked for may be lost: ${describeDamage(damage)}. Restore these objects` +
                (older
                    ? `, or set quorum:origin.time ${formatTime(older.time)} for dump ${older.id}`
                    : ""),
        );
    }
    if (found) return found;
    throw new Refused(
        `no dump had ended by ${time!}. Choose a quorum:origin.time from ${secondAfter(bases[0]!.time)} on, or leave the key out`,
    );
}

/** The state of a load. */
export interface Load {
    /** The UID of the cluster record. A later cluster of the same name has another one. */
    readonly cluster: string;
    /** The origin as it was asked for, in words. */
    readonly asked: string;
    /** The chosen dump. Every attempt loads this one, also if the archive has got a newer one since. */
    readonly archive: string;
    readonly dump: string;
    readonly stage: "chosen" | "begun" | "done";
}

/**
 * Whether a dump must be chosen now.
 *
 * @throws Refused if the cluster has data of another origin.
 */
export function mustChoose(load: Load | undefined, asked: string, isFormed: boolean): boolean {
    if (!load) return !isFormed;
    if (load.stage === "chosen") return true;
    if (load.asked === asked) return false;
    throw new Refused(
        `the cluster has ${load.stage === "done" ? "the" : "a part of the"} data of ${load.asked} already. Set quorum:origin back to ` +
            "that, or remove this stack with its disks and begin again",
    );
}

async function readLoad({ pod, recordId }: TaskContext): Promise<Load | undefined> {
    const { data } = await pod.local.get("configmaps", originStatus(pod.cluster).name);
    const load = JSON.parse(data?.["load"] ?? "{}") as Load;
    return load.cluster === recordId ? load : undefined;
}

const writeLoad = ({ pod }: TaskContext, load: Load) =>
    pod.local.patch("configmaps", originStatus(pod.cluster).name, {
        data: { load: JSON.stringify(load) },
    });

const originOf = ({ origin }: Task) => origin as OriginTask & { from: "archive" };

/** Chooses the dump, and refuses an origin that cannot be loaded. */
export async function checkOrigin(context: TaskContext, dumper: Dumper): Promise<void> {
    const { pod, task, recordId } = context;
    const origin = originOf(task);
    const asked = `${urlOf(origin.store, origin.archive)}${origin.time ? ` at ${origin.time}` : ""}`;
    const isFormed = (await ownCluster(context).record()).clusterId !== "";
    if (!mustChoose(await readLoad(context), asked, isFormed)) return;
    const { id, archive, survey } = await findArchive(context, origin);
    const base = chooseDump(survey, origin.time);
    const cannotOpen = (version: string) =>
        canLoad(dumper, version, task.cluster.version)
            ? undefined
            : `dump ${base.id} is of another release series, or of a newer release`;
    refuseOtherKind(
        { task, database: { cannotOpen, storedSettings: {} } },
        archive.store.url,
        base,
    );
    await writeLoad(context, {
        cluster: recordId,
        asked,
        archive: id,
        dump: base.id,
        stage: "chosen",
    });
    pod.log(`the cluster starts from dump ${base.id} in ${archive.store.url}`);
}

export async function loadOrigin(context: WorkContext, dumper: Dumper): Promise<void> {
    const { pod, task, now } = context;
    const load = await readLoad(context);
    if (!load || load.stage === "done") {
        pod.log("the cluster has its data already");
        return;
    }
    const start = now();
    const archive = archiveAt(context, originOf(task).store, load.archive);
    const base = (await archive.manifests()).find(({ id }) => id === load.dump);
    if (!base) {
        throw new Refused(
            `dump ${load.dump} is damaged, or has left ${archive.store.url}: remove this stack with its disks, and begin again`,
        );
    }
    const dump = await fetchDump(context, archive, base).catch((error: unknown) => {
        if (!(error instanceof Damaged)) throw error;
        throw new Refused(
            `${error.message}. Restore that object, or set a quorum:origin.time before ${base.id} for an older dump`,
        );
    });
    const refusal = ownersRefusal(dumper.code?.(dump) ?? [], task.origin?.owners ?? []);
    if (refusal !== undefined) throw new Refused(refusal);
    await writeLoad(context, { ...load, stage: "begun" });
    pod.log("load the dump");
    const differences = await dumper.load(dump);
    await writeLoad(context, { ...load, stage: "done" });
    pod.log(
        `the cluster has the data of dump ${base.id}, which ended at ${formatTime(base.time)}, after ${formatDuration(now() - start)}` +
            differences.map((each) => `. IT DIFFERS FROM THE ORIGINAL: ${each}`).join(""),
    );
}
