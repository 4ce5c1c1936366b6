// `quorum backup` and `quorum backup verify`: they run a job of the add-on backup out of turn, and wait for its result.

import { backupNames } from "../../components/pod/backup/task";
import { sleep } from "../../components/pod/wait";
import type { Cluster } from "../clusters";
import { Failure } from "../failure";
import { awaitPod, type Job, podsOf, startJob } from "../jobs";
import type { Kubernetes } from "../kubernetes";
import { mergedLines, sourcesOf } from "../logs";
import { clause, kubectl } from "../status/remedies";

import { conditionOf } from "../status/snapshot";
import { table, type Terminal } from "../terminal";
import { readStatus } from "./status";

/** @throws Failure if the job fails. */
export async function runBackup(
    kubernetes: Kubernetes,
    cluster: Cluster,
    kind: "base" | "verification",
    { print }: Terminal,
): Promise<void> {
    const noun = kind === "base" ? "backup" : "verification";
    const job = await startJob(kubernetes, cluster, backupNames(cluster.name)[kind]);
    if (!job) {
        throw new Failure(
            `${cluster.name} has no backups. Set up the add-on backup: docs/backup.md.`,
        );
    }
    print(`Job ${job.metadata.name} runs the ${noun}. It goes on if you stop this command.`);
    await awaitPod(kubernetes, cluster, job);
    const failure = await awaitEnd(kubernetes, job, print);
    if (failure !== undefined) {
        throw new Failure(
            `The ${noun} has failed: ${clause(failure)}. Correct what its log names: ${kubectl(cluster, `logs job/${job.metadata.name}`)}`,
        );
    }
    // A finished pod would keep its scratch disk.
    await kubernetes.delete("jobs", job.metadata);
    const { backup = [] } = await readStatus(kubernetes, cluster);
    // The receiver finds a new base backup only at its next look into the store.
    const result =
        kind === "base"
            ? []
            : backup.slice(backup.findIndex(([label]) => label === "Last verification"));
    print([`The ${noun} has succeeded.`, ...table(result)].join("\n"));
}

/** Prints the job's log until it ends. Resolves to the reason if it has failed. Kubernetes ends a job at its time limit. */
async function awaitEnd(
    kubernetes: Kubernetes,
    { metadata }: Job,
    print: Terminal["print"],
): Promise<string | undefined> {
    let shown = "";
    for (;;) {
        const job = await kubernetes.find("jobs", metadata);
        if (!job) return "its job was deleted";
        const sources = sourcesOf(await podsOf(kubernetes, job));
        for (const line of await mergedLines(kubernetes, sources, {
            sinceTime: shown || undefined,
        })) {
            if (line.time <= shown) continue;
            print(line.text);
            shown = line.time;
        }
        if (conditionOf(job, "Complete")?.status === "True") return undefined;
        const failed = conditionOf(job, "Failed");
        if (failed?.status === "True") return failed.message ?? "";
        await sleep(1);
    }
}
