// The commands of the add-on Kine.

import { readFileSync } from "node:fs";
import { keepSecret } from "../../log";
import type { KineAccount, KineInstancePlan, KinePlan } from "../../plans";
import type { Pod } from "../../pod";
import { startJob } from "../start";
import type { KineVerbs } from "../verbs";
import { exportRevisions } from "./exporter";
import { Supervisor } from "./supervisor";
import { prepareTable } from "./table";

/** A value of Kine's Secret as it is mounted now. */
const secretOf = ({ paths }: Pod, key: "password" | "endpoint"): string =>
    keepSecret(readFileSync(`${paths.kinePassword}/${key}`, "utf8"));

export function kineCommands({ prepare, table }: KineVerbs) {
    const tableOf = (pod: Pod) =>
        table?.(pod, pod.readPlan() as KineAccount, () => secretOf(pod, "password"));
    return {
        kine: async (pod: Pod) => {
            const job = await startJob<KinePlan<never>>(pod);
            await prepare(job, secretOf(pod, "password"));
            const own = tableOf(pod);
            if (own) await prepareTable(own, (text) => job.log(text));
            job.log(`done: database ${job.plan.database} of user ${job.plan.user}`);
        },
        "kine-instance": (pod: Pod) => {
            const supervisor = new Supervisor({
                plan: pod.readPlan() as KineInstancePlan,
                table: tableOf(pod),
                endpoint: () => secretOf(pod, "endpoint"),
                clock: pod.clock,
                log: pod.log,
            });
            const stop = () => void supervisor.stop().then(() => process.exit(0));
            process.removeAllListeners("SIGTERM").on("SIGTERM", stop);
            return supervisor.run();
        },
        "kine-exporter": (pod: Pod) => exportRevisions(pod, tableOf(pod)!),
    };
}
