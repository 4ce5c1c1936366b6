// What the programs for a log (main.ts) and for dumps (dumps/main.ts) have in common: how a role is run, and the roles that both have.

import { log, messageOf, Refused } from "../log";
import { commandIn, runProcess } from "../process";
import { currentStatus, taskOf } from "./pod";
import type { Circumstances, Row, Status } from "./status";
import type { Role, Task } from "./task";
import { MINUTE, now, type Time } from "./time";
import { sleep, waitFor } from "../wait";

/** Role -> its work. The receiver, and the job that asks for a cutover, are asked to stop; a signal ends every other role at once. */
type Roles = Partial<Record<Role, (isStopping: () => boolean) => Promise<unknown>>>;

/** Runs the role that the command line names, and ends the process. */
export function runRole(roles: Roles): void {
    let isStopping = false;
    const role = process.argv[2] as Role;
    process.on("SIGTERM", () =>
        ["receive", "await-follower"].includes(role) ? (isStopping = true) : process.exit(143),
    );
    runProcess(
        async () => commandIn(roles, role)(() => isStopping),
        (error) => `${error instanceof Refused ? "REFUSED" : "FAILED"}: ${messageOf(error)}.`,
    );
}

/** How long an extra base waits until it is noticed, in seconds. After that, its container restarts and takes another. */
const NOTICED_SECONDS = 600;

export const baseRoles = (take: () => Promise<void>): Roles => ({
    base: take,
    "extra-base": () => take().then(() => sleep(NOTICED_SECONDS)),
});

interface StatusTexts {
    readonly alarmsOf: (status: Status, circumstances: Circumstances) => string[];
    readonly rowsOf: (status: Status, now: Time) => Row[];
}

export const statusRoles = (texts: StatusTexts): Roles => ({
    check: async () => {
        if ((await report(taskOf(), texts)).length > 0) process.exit(1);
    },
    "first-check": () => awaitArchive(taskOf(), texts),
});

/** Prints the status, and resolves to its alarms. */
async function report(task: Task, { alarmsOf, rowsOf }: StatusTexts): Promise<string[]> {
    const status = await currentStatus(task);
    const circumstances = { cluster: task.cluster, periods: task.backup!.periods, now: now() };
    const alarms = alarmsOf(status, circumstances);
    for (const [label, text] of rowsOf(status, circumstances.now))
        console.log(label.padEnd(19) + text);
    for (const alarm of alarms) console.log(`ALARM: ${alarm}`);
    return alarms;
}

/** How long `pulumi up` waits for a receiver that does not report, and for one that fails. */
const PATIENCE = { silent: 10 * MINUTE, failing: MINUTE };

async function awaitArchive(task: Task, texts: StatusTexts): Promise<void> {
    const start = now();
    log("wait until the archive can be restored");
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
            throw new Refused((await report(task, texts))[0]);
        }
        return false;
    });
    log("the archive can be restored");
}
