// Takes a dump, and verifies one.

import { compareSeries, seriesOf } from "../../../specification/series";
import type { Archive } from "../archive";
import { addToArchive, kindOf } from "../base";
import { type Base, bytesOf, filesOf, formatBytes } from "../catalogue";
import { Refused } from "../../log";
import { ownCluster, type WorkContext } from "../context";
import { verifying } from "../restore";
import { needRoom } from "../room";
import { ENCRYPTION_KEY } from "../store";
import type { Dump, Dumper } from "./dumper";

export function dumpOf(context: WorkContext, { store }: Archive, id: string): Dump {
    const { pod, task, runner, folder } = context;
    const cluster = ownCluster(context);
    const { writeHost } = cluster;
    return {
        clock: pod.clock,
        runner,
        cluster: {
            ...task.cluster,
            writeHost,
            passwords: () => cluster.passwords(),
            authority: () => cluster.authority(),
        },
        folder: `${folder}/dump`,
        files: async () => {
            const login = await store.login();
            if (login.encryptionKey !== undefined) {
                throw new Refused(
                    `this database writes to the store by itself, so Quorum cannot encrypt its dumps: use a Secret without ${ENCRYPTION_KEY}, and the bucket's own encryption`,
                );
            }
            return { ...login, url: `${store.url}/${filesOf(id)}` };
        },
    };
}

export function takeDump(context: WorkContext, dumper: Dumper): Promise<void> {
    const store = async (archive: Archive, id: string) => {
        const since = context.now();
        const dump = dumpOf(context, archive, id);
        context.files.emptied(dump.folder);
        context.pod.log(`make dump ${id}`);
        await dumper.make(dump);
        const time = context.now();
        const stored = await archive.putData(id, dump.folder);
        const fileBytes = bytesOf(await archive.store.list(filesOf(id)));
        const bytes = stored.bytes + fileBytes;
        const manifest = {
            ...kindOf(context.task.cluster),
            time,
            since,
            ...stored,
            bytes,
            fileBytes,
        };
        const clock = await archive.putManifest(id, manifest);
        context.pod.log(`dump ${id} is stored, in ${formatBytes(bytes)}`);
        return clock;
    };
    return addToArchive(context, store);
}

/** Unpacks a dump on the scratch disk, and compares it with its checksum. */
export async function fetchDump(context: WorkContext, archive: Archive, base: Base): Promise<Dump> {
    const dump = dumpOf(context, archive, base.id);
    await needRoom(context, base.size, "quorum:backup.scratch.size, or else quorum:storage.size");
    context.pod.log(`fetch dump ${base.id} from ${archive.store.url}`);
    await archive.fetchData(base, dump.folder);
    return dump;
}

/** Vendors differ in which releases read a dump. All of them support the series that made it. */
export const canLoad = (
    { needsOwnRelease }: Pick<Dumper, "needsOwnRelease">,
    made: string,
    own: string,
): boolean =>
    seriesOf(made) === seriesOf(own) &&
    !(needsOwnRelease && compareSeries(releaseIn(made), releaseIn(own)) > 0);

/** A version without its build. */
const releaseIn = (version: string): string => version.split("-")[0]!;

/** Checks the newest dump of this release series. An older one would not show that a new object cannot be restored. */
export const verifyDump = (context: WorkContext, dumper: Dumper): Promise<void> =>
    verifying(context, async (archive, { bases }, result) => {
        const own = context.task.cluster.version;
        const base = bases.findLast(({ version }) => canLoad(dumper, version, own));
        if (!base)
            throw new Error(
                "the archive has no dump of this release series: take one with quorum backup",
            );
        result.restoredTo = base.time;
        result.how = await dumper.check(await fetchDump(context, archive, base));
    });
