// The program of the pods that back up and restore. Each engine's archive/main.ts calls it, and bundle.ts bundles that.
//
//   node archive.js receive       archives the log until it is stopped
//   node archive.js base          takes a base
//   node archive.js extra-base    takes a base, and waits until the receiver ends its pod
//   node archive.js verify        restores a random time, and checks the result
//   node archive.js origin        fills the first member's disk of a new cluster
//   node archive.js report        prints the status
//   node archive.js check         prints the status, and fails if a bound is passed
//   node archive.js first-check   waits until the archive can be restored
//   node archive.js follow        keeps the replication from an origin running, and does the cutover
//   node archive.js following     prints the lag of that replication
//   node archive.js await-follower   waits until that replication runs, or until the cutover is done

import { takeBase } from "./base";
import type { OpenDatabase } from "./database";
import { awaitFollower, describeFollowing, follow } from "./follower";
import { log, messageOf, Refused } from "./log";
import { fillDisk } from "./origin";
import { currentStatus, openPod, taskOf } from "./pod";
import { Receiver } from "./receiver";
import { verify } from "./restore";
import { alarmsOf, reportOf, type Status } from "./status";
import type { Role, Task } from "./task";
import { MINUTE, now } from "./time";
import { sleep, waitFor } from "./wait";

/** How long an extra base waits for the receiver to notice it, in seconds. After that, its container restarts and takes another. */
const NOTICED_SECONDS = 600;

export function main(open: OpenDatabase): void {
    let isStopping = false;
    const roles: Record<Role, () => Promise<unknown>> = {
        receive: async () => new Receiver(await openPod(open)).run(() => isStopping),
        base: async () => takeBase(await openPod(open)),
        "extra-base": async () => takeBase(await openPod(open)).then(() => sleep(NOTICED_SECONDS)),
        verify: async () => verify(await openPod(open)),
        origin: async () => fillDisk(await openPod(open)),
        follow: async () => follow(await openPod(open)),
        "await-follower": () => awaitFollower(taskOf()),
        following: async () =>
            console.log(`The cluster's origin: ${await describeFollowing(taskOf())}`),
        report: () => report(taskOf()),
        check: async () => {
            if ((await report(taskOf())).length > 0) process.exit(1);
        },
        "first-check": () => awaitArchive(taskOf()),
    };
    const role = process.argv[2] as keyof typeof roles;
    process.on("SIGTERM", () => (role === "receive" ? (isStopping = true) : process.exit(143)));
    process.umask(0o077);
    roles[role]().then(
        () => process.exit(0),
        (error: unknown) => {
            log(`${error instanceof Refused ? "REFUSED" : "FAILED"}: ${messageOf(error)}.`);
            process.exit(1);
        },
    );
}

/** Prints the status, and resolves to its alarms. */
async function report(task: Task): Promise<string[]> {
    const status = await currentStatus(task);
    const circumstances = { cluster: task.cluster, periods: task.backup!.periods, now: now() };
    process.stdout.write(reportOf(status, circumstances));
    return alarmsOf(status, circumstances);
}

/** How long `pulumi up` waits for a receiver that does not report, and for one that fails. */
const PATIENCE = { silent: 10 * MINUTE, failing: MINUTE };

async function awaitArchive(task: Task): Promise<void> {
    const start = now();
    log("wait for the first base");
    await waitFor({ seconds: Infinity }, async () => {
        const { receiver, base } = await currentStatus(task).catch((): Status => ({}));
        const isNews = receiver !== undefined && receiver.at > start;
        if (isNews && receiver.isAnchored && !receiver.failure) return true;
        const failure = receiver?.failure ?? base?.failure;
        const isFailing = receiver?.failure
            ? now() - Math.max(start, receiver.failure.since) > PATIENCE.failing
            : (base?.failure?.since ?? 0) > start + PATIENCE.failing;
        if (isFailing) {
            throw new Refused(
                `the database runs, but is not backed up: ${failure!.reason}. Correct that, and run pulumi up again`,
            );
        }
        if (now() - Math.max(start, receiver?.at ?? 0) > PATIENCE.silent) {
            throw new Refused((await report(task))[0]);
        }
        return false;
    });
    log("the archive can be restored");
}
