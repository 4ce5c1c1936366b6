// The client of a rehearsal (pod/jobs/probe.ts). Only the copy has it.

import { objectNames } from "../plan/names";
import { jobContainers } from "../engines/containers";
import type { Cluster } from "./cluster";
import { jobTemplate } from "./job";

/** The writer ends by itself only after this time. That matters if the rehearsal's process was killed. */
const LONGEST_SECONDS = 24 * 3600;

/** The client holds one row at a time, and a row can be large. */
const RESOURCES = { cpu: "50m", memory: "256Mi" };

export function registerProbe(cluster: Cluster): void {
    const { engine, facts, spec } = cluster;
    const [program] = jobContainers(engine, facts, "probe", { own: {} });
    const pod = {
        component: "client",
        containers: [{ ...program!, api: false, resources: RESOURCES }],
    };
    jobTemplate(cluster, objectNames(spec).probe, pod, { activeDeadlineSeconds: LONGEST_SECONDS });
}
