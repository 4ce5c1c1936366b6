// What the programs for a log (main.ts) and for dumps (dumps/main.ts) have in common: how a role is run, and the roles that both have.

import { isMissing } from "../kubernetes";
import { messageOf, Refused } from "../log";
import { openPod, variable } from "../pod";
import { commandIn, runProcess } from "../process";
import { Runner } from "../runner";
import { currentStatus, type TaskContext, type WorkContext } from "./context";
import { emptied, LOCAL_FILES } from "./files";
import { withBaseProgress } from "./progress";
import { RcloneStore } from "./rclone";
import { type Circumstances, progressOf, type Row, type Status } from "./status";
import { FOLDERS, type Role, type Task } from "./task";
import { MINUTE, type Time, timeOn } from "./time";
import { waitFor } from "../wait";

/** Role -> its work. The receiver, and the job that asks for a cutover, are asked to stop; a signal ends every other role at once. */
type Roles = Partial<
    Record<Role, (context: TaskContext, isStopping: () => boolean) => Promise<unknown>>
>;

/** Each request to Kubernetes has its own connection, because hours may pass between two. */
const REQUESTS = { seconds: 10, isRare: true };

function openContext(): TaskContext {
    const pod = openPod(REQUESTS);
    return {
        pod,
        task: pod.readPlan() as Task,
        // Pulumi knows it only during the update, so it is no part of the plan.
        recordId: variable("QUORUM_ARCHIVE"),
        now: () => timeOn(pod.clock),
        storeAt: (settings, folder) => new RcloneStore(pod.local, settings, folder),
        files: LOCAL_FILES,
    };
}

/** Waits for the database's container, and removes what an earlier run has left there and on the disk. */
export async function beginWork(context: TaskContext): Promise<WorkContext> {
    const runner = await Runner.open(context.pod.paths.run);
    await runner.endAll();
    return { ...context, runner, folder: emptied(`${FOLDERS.work}/quorum-work`) };
}

/** Runs the role that the command line names, and ends the process. */
export function runRole(roles: Roles): void {
    let isStopping = false;
    const role = process.argv[2] as Role;
    process.on("SIGTERM", () =>
        ["receive", "await-follower"].includes(role) ? (isStopping = true) : process.exit(143),
    );
    runProcess(
        async () => commandIn(roles, role)(openContext(), () => isStopping),
        (error) =>
            `${error instanceof Refused || isMissing(error) ? "REFUSED" : "FAILED"}: ${messageOf(error)}.`,
    );
}

/** How long an extra base waits until it is noticed, in seconds. After that, its container restarts and takes another. */
const NOTICED_SECONDS = 600;

export const baseRoles = (take: (context: TaskContext) => Promise<void>): Roles => ({
    base: (context) => withBaseProgress(context, take),
    "extra-base": (context) =>
        withBaseProgress(context, take).then(() => context.pod.clock.sleep(NOTICED_SECONDS)),
});

interface StatusTexts {
    readonly alarmsOf: (status: Status, circumstances: Circumstances) => string[];
    readonly rowsOf: (status: Status, now: Time) => Row[];
}

export const statusRoles = (texts: StatusTexts): Roles => ({
    check: async (context) => {
        if ((await report(context, texts)).length > 0) process.exit(1);
    },
    "first-check": (context) => awaitArchive(context, texts),
});

/** Prints the status, and resolves to its alarms. */
async function report(context: TaskContext, { alarmsOf, rowsOf }: StatusTexts): Promise<string[]> {
    const { task, now } = context;
    const status = await currentStatus(context);
    const circumstances = { cluster: task.cluster, periods: task.backup!.periods, now: now() };
    const alarms = alarmsOf(status, circumstances);
    for (const [label, text] of rowsOf(status, circumstances.now))
        console.log(label.padEnd(19) + text);
    for (const alarm of alarms) console.log(`ALARM: ${alarm}`);
    return alarms;
}

/** How long `pulumi up` waits for a receiver that does not report, and for one that fails. */
const PATIENCE = { silent: 10 * MINUTE, failing: MINUTE };

async function awaitArchive(context: TaskContext, texts: StatusTexts): Promise<void> {
    const [{ clock, log }, { now }] = [context.pod, context];
    const start = now();
    log("wait until the archive can be restored");
    let toldAt = start;
    await waitFor({ seconds: Infinity, clock }, async () => {
        const status = await currentStatus(context).catch((): Status => ({}));
        const { receiver, base, taking } = status;
        const progress = progressOf(status, now());
        if (progress !== undefined && taking!.at > toldAt) {
            log(progress);
            toldAt = taking!.at;
        }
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
            throw new Refused((await report(context, texts))[0]);
        }
        return false;
    });
    log("the archive can be restored");
}
