// A new cluster that starts from a dump. A dump is loaded into a running database, so there are two jobs: one before the cluster is formed,
// and one after. Loading replaces databases. So it needs a permit, which the first job gives only to a cluster that is not formed yet, and
// which the second job takes back when it is done.

import type { Base } from "../catalogue";
import { Cluster } from "../cluster";
import { send } from "../kubernetes";
import { log, Refused } from "../log";
import { findArchive, refuseOtherKind } from "../origin";
import { recordId, type Workplace } from "../pod";
import { originStatus, type Task } from "../task";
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

async function findDump(task: Task) {
    const origin = task.origin!;
    if (origin.from !== "archive") throw new Error("only an archive has dumps");
    const { archive, catalogue } = await findArchive(origin);
    const base = chooseDump(catalogue.bases, origin.time);
    const cannotOpen = (version: string) =>
        isSameSeries(version, task.cluster.version)
            ? undefined
            : `dump ${base.id} is of another release series`;
    refuseOtherKind({ task, database: { cannotOpen, permanent: {} } }, archive.store.url, base);
    return { archive, base };
}

/** The permit has the UID of the cluster record, so it is of no use to a later cluster of the same name. */
async function hasPermit({ cluster }: Task): Promise<boolean> {
    const { data } = await send("GET", "configmaps", originStatus(cluster));
    return data?.["permit"] === recordId();
}

const setPermit = ({ cluster }: Task, permit: string | null) =>
    send("PATCH", "configmaps", originStatus(cluster), { data: { permit } });

/** Refuses an origin that cannot be loaded, before the cluster is formed. */
export async function checkOrigin(task: Task): Promise<void> {
    const cluster = new Cluster(task.cluster, task.cluster.clusterDomain);
    if ((await cluster.record("cluster-id")) !== "") return;
    const { archive, base } = await findDump(task);
    await setPermit(task, recordId());
    log(`the cluster starts from dump ${base.id} in ${archive.store.url}`);
}

export async function loadOrigin(place: Workplace, dumper: Dumper): Promise<void> {
    const { task } = place;
    if (!(await hasPermit(task))) {
        log("the cluster has its data already");
        return;
    }
    const start = now();
    const { archive, base } = await findDump(task);
    const dump = await fetchDump(place, archive, base);
    log("load the dump");
    await dumper.load(dump);
    await setPermit(task, null);
    log(`the cluster has the data of dump ${base.id}, after ${formatDuration(now() - start)}`);
}
