// The program of the pods that back up and restore. Each engine's backup/main.ts calls it.
//
//   node backup.js receive       archives the log until it is stopped
//   node backup.js base          takes a base backup
//   node backup.js extra-base    takes a base backup, and waits until the receiver ends its pod
//   node backup.js verify        restores a random time, and checks the result
//   node backup.js origin        fills the first member's disk of a new cluster
//   node backup.js check         prints the status, and fails if a bound is passed
//   node backup.js first-check   waits until the archive can be restored
//   node backup.js follow        keeps the replication from an origin running, compares both sides, and does the cutover
//   node backup.js await-follower   waits until that replication runs, or asks for the cutover and waits for it

import { takeBase } from "./base";
import type { DatabaseContext, TaskContext } from "./context";
import type { OpenDatabase } from "./database";
import { serveMetrics } from "./metrics";
import { follow } from "./migration/follower";
import { awaitFollower } from "./migration/update";
import { fillDisk } from "./origin";
import { baseRoles, beginWork, runRole, statusRoles } from "./program";
import { withProgress } from "./progress";
import { Receiver } from "./receiver";
import { verify } from "./restore";
import { alarmsOf, rowsOf } from "./status";

export function main(open: OpenDatabase): void {
    const withDatabase = async (context: TaskContext): Promise<DatabaseContext> => {
        const work = await beginWork(context);
        const { pod, task, runner, folder } = work;
        return {
            ...work,
            database: open({ clock: pod.clock, runner, kind: task.cluster, folder }),
        };
    };
    runRole({
        ...statusRoles({ alarmsOf, rowsOf }),
        ...baseRoles(async (context) => takeBase(await withDatabase(context))),
        receive: async (context, isStopping) => {
            serveMetrics(context, alarmsOf);
            await new Receiver(await withDatabase(context)).run(isStopping);
        },
        verify: (context) => withProgress(context, async (own) => verify(await withDatabase(own))),
        origin: (context) =>
            withProgress(context, async (own) => fillDisk(await withDatabase(own))),
        follow: async (context) => follow(await withDatabase(context)),
        "await-follower": awaitFollower,
    });
}
