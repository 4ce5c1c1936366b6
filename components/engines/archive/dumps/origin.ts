// A new cluster that starts from a dump. A dump is loaded into a running database, so there are two jobs: one chooses the dump before the
// cluster is formed, and one loads it after. Loading replaces databases. So the jobs keep its state in a ConfigMap, and a cluster that was
// formed without that state is never touched.

import { Archive } from "../archive";
import type { Base } from "../catalogue";
import { Cluster } from "../cluster";
import { send } from "../kubernetes";
import { log, Refused } from "../log";
import { findArchive, refuseOtherKind } from "../origin";
import { recordId, type Workplace } from "../pod";
import { Store } from "../store";
import { originStatus, type OriginTask, type Task, urlOf } from "../task";
import { formatDuration, now, parseTime, secondAfter } from "../time";
import type { Dumper } from "./dumper";
import { fetchDump, isSameSeries } from "./take";

/** The last dump that had ended by a time, or the newest one. */
export function chooseDump(dumps: readonly Base[], time: string | undefined): Base {
    const found = dumps.findLast((dump) => time === undefined || dump.time <= parseTime(time));
    if (found) return found;
    throw new Refused(
        `no dump had ended by ${time!}. Choose a quorum:origin.time from ${secondAfter(dumps[0]!.time)} on, or leave the key out`,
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

async function readLoad({ cluster }: Task): Promise<Load | undefined> {
    const { data } = await send("GET", "configmaps", originStatus(cluster));
    const load = JSON.parse(data?.["load"] ?? "{}") as Load;
    return load.cluster === recordId() ? load : undefined;
}

const writeLoad = ({ cluster }: Task, load: Load) =>
    send("PATCH", "configmaps", originStatus(cluster), { data: { load: JSON.stringify(load) } });

const originOf = ({ origin }: Task) => origin as OriginTask & { from: "archive" };

/** Chooses the dump, and refuses an origin that cannot be loaded. */
export async function checkOrigin(task: Task): Promise<void> {
    const origin = originOf(task);
    const asked = `${urlOf(origin.store, origin.archive)}${origin.time ? ` at ${origin.time}` : ""}`;
    const cluster = new Cluster(task.cluster, task.cluster.clusterDomain);
    const isFormed = (await cluster.record("cluster-id")) !== "";
    if (!mustChoose(await readLoad(task), asked, isFormed)) return;
    const { id, archive, catalogue } = await findArchive(origin);
    const base = chooseDump(catalogue.bases, origin.time);
    const cannotOpen = (version: string) =>
        isSameSeries(version, task.cluster.version)
            ? undefined
            : `dump ${base.id} is of another release series`;
    refuseOtherKind({ task, database: { cannotOpen, permanent: {} } }, archive.store.url, base);
    await writeLoad(task, {
        cluster: recordId(),
        asked,
        archive: id,
        dump: base.id,
        stage: "chosen",
    });
    log(`the cluster starts from dump ${base.id} in ${archive.store.url}`);
}

export async function loadOrigin(place: Workplace, dumper: Dumper): Promise<void> {
    const { task } = place;
    const load = await readLoad(task);
    if (!load || load.stage === "done") {
        log("the cluster has its data already");
        return;
    }
    const start = now();
    const archive = new Archive(new Store(originOf(task).store, load.archive));
    const base = (await archive.bases()).find(({ id }) => id === load.dump);
    if (!base) {
        throw new Refused(
            `dump ${load.dump} has left ${archive.store.url}: remove this stack with its disks, and begin again`,
        );
    }
    const dump = await fetchDump(place, archive, base);
    await writeLoad(task, { ...load, stage: "begun" });
    log("load the dump");
    await dumper.load(dump);
    await writeLoad(task, { ...load, stage: "done" });
    log(`the cluster has the data of dump ${base.id}, after ${formatDuration(now() - start)}`);
}
