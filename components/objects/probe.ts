// The client of a rehearsal (pod/jobs/probe.ts). Only the copy has it. Its template is a suspended CronJob, as for the client pod.

import * as k8s from "@pulumi/kubernetes";
import { objectNames } from "../plan/names";
import { jobContainers } from "../engines/containers";
import type { Cluster } from "./cluster";
import { jobPod } from "./job";

/** The writer ends by itself only after this time. That matters if the rehearsal's process was killed. */
const LONGEST_SECONDS = 24 * 3600;

/** The client holds one row at a time, and a row can be large. */
const RESOURCES = { cpu: "50m", memory: "256Mi" };

export function registerProbe(cluster: Cluster): void {
    const { engine, facts, spec, named, options } = cluster;
    const component = "client";
    const metadata = cluster.metadata(objectNames(spec).probe, component);
    const [program] = jobContainers(engine, facts, "probe", { own: {} });
    const containers = [{ ...program!, api: false, resources: RESOURCES }];
    const job = {
        backoffLimit: 0,
        activeDeadlineSeconds: LONGEST_SECONDS,
        template: jobPod(cluster, { component, containers }),
    };
    const jobTemplate = { metadata: { labels: metadata.labels }, spec: job };
    new k8s.batch.v1.CronJob(
        named(metadata.name),
        { metadata, spec: { suspend: true, schedule: "@yearly", jobTemplate } },
        options,
    );
}
