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
import type { OpenDatabase } from "./database";
import { serveMetrics } from "./metrics";
import { follow } from "./migration/follower";
import { awaitFollower } from "./migration/update";
import { fillDisk } from "./origin";
import { openTask, type Pod, taskOf } from "./pod";
import { baseRoles, runRole, statusRoles } from "./program";
import { Receiver } from "./receiver";
import { verify } from "./restore";
import { alarmsOf, rowsOf } from "./status";

export function main(open: OpenDatabase): void {
    const openPod = async (): Promise<Pod> => {
        const context = await openTask();
        return { ...context, database: open(context.runner, context.task.cluster, context.folder) };
    };
    runRole({
        ...statusRoles({ alarmsOf, rowsOf }),
        ...baseRoles(async () => takeBase(await openPod())),
        receive: async (isStopping) => {
            serveMetrics(taskOf(), alarmsOf);
            await new Receiver(await openPod()).run(isStopping);
        },
        verify: async () => verify(await openPod()),
        origin: async () => fillDisk(await openPod()),
        follow: async () => follow(await openPod()),
        "await-follower": (isStopping) => awaitFollower(taskOf(), isStopping),
    });
}
