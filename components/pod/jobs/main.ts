// The program of an engine's jobs. Each engine's pod/jobs/main.ts calls it with its verbs.
//
//   node jobs.js membership      forms the cluster, lets members join, and retires them
//   node jobs.js upgrade-check   refuses if a restart of the members would do harm
//   node jobs.js major-upgrade   upgrades all members together
//   node jobs.js after-upgrade   waits for the part of that upgrade that needs no outage
//   node jobs.js rotation        gives all accounts new passwords
//   node jobs.js users           creates databases and users, and locks users that were removed
//   node jobs.js user-passwords  gives these users their passwords
//   node jobs.js result          fails if the update's result does not hold
//   node jobs.js kine            creates Kine's database and its table
//   node jobs.js kine-instance   runs Kine, until it is stopped
//   node jobs.js kine-exporter   serves the metrics of Kine's table, until it is stopped
//   node jobs.js probe           reads and writes in the copy of a rehearsal

import type {
    MembershipPlan,
    RotationPlan,
    UpgradeCheckPlan,
    UsersPlan,
    ResultPlan,
} from "../plans";
import { type Pod, runCommand } from "../pod";
import { kineCommands } from "./kine/commands";
import { Passwords } from "./passwords";
import { type ProbeTask, runProbe } from "./probe";
import { runMembership } from "./procedure";
import { compareResult } from "./result";
import { startJob } from "./start";
import { runUpgradeCheck } from "./upgrade-check";
import { givePasswords, giveRights } from "./users";
import type { Jobs } from "./verbs";

export function runJobs(jobs: Jobs): void {
    const { membership, upgradeCheck, majorUpgrade, rotate, users, result, kine, probe } = jobs;
    runCommand({
        ...jobs.commands,
        membership: async (pod) => {
            const job = await startJob<MembershipPlan<never>>(pod);
            await runMembership(job, membership(job));
        },
        "upgrade-check": async (pod) => {
            const job = await startJob<UpgradeCheckPlan<never>>(pod);
            await runUpgradeCheck(job, upgradeCheck(job));
        },
        ...(majorUpgrade && {
            "major-upgrade": async (pod: Pod) => majorUpgrade(await startJob(pod)).upgrade(),
            "after-upgrade": async (pod: Pod) => majorUpgrade(await startJob(pod)).finish(),
        }),
        ...(rotate && {
            rotation: async (pod: Pod) => {
                const job = await startJob<RotationPlan<never>>(pod);
                await job.readRecord();
                await rotate(job, await Passwords.read(job));
                job.log(
                    `done: the passwords are those of number ${job.plan.number} (quorum:credentials.rotate)`,
                );
            },
        }),
        ...(users && {
            users: async (pod: Pod) => {
                const job = await startJob<UsersPlan<never>>(pod);
                await giveRights(job, users(job));
            },
            "user-passwords": async (pod: Pod) => {
                const job = await startJob<UsersPlan<never>>(pod);
                await givePasswords(job, users(job));
            },
            result: async (pod: Pod) => {
                const job = await startJob<ResultPlan<never> & UsersPlan<never>>(pod);
                await compareResult(job, users(job), result!(job));
            },
        }),
        ...(kine && kineCommands(kine)),
        ...(probe && {
            probe: (pod: Pod) => {
                const task = pod.readPlan() as ProbeTask;
                return runProbe(task, probe(pod), pod.clock, (result) =>
                    console.log(JSON.stringify(result)),
                );
            },
        }),
    });
}
