// The pod behind the command `quorum sql`. It is created on demand and ends when its last session ends. Its template is a
// suspended CronJob, from which the command creates a Job.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { objectNames } from "../plan/names";
import { script } from "../engines/engine";
import { clusterEnvironment } from "../engines/shared";
import type { Cluster } from "./cluster";
import { jobTemplate } from "./job";

/** Time limit of a session, longer than a working day. A session whose connection was cut may never end by itself. */
const LONGEST_SESSION_SECONDS = 12 * 3600;

/** Enough for mongosh, the largest client, which takes 157 MB [measured]. If a client holds a larger result, only the client is killed. */
const RESOURCES = { cpu: "50m", memory: "256Mi" };

/**
 * The client pod in Pulumi's tree: its template. The template is updated after the members. So while an update waits for a
 * member whose image does not run, people still get a client in the previous image.
 */
export class ClientPod extends pulumi.ComponentResource {
    public readonly template: k8s.batch.v1.CronJob;

    public constructor(database: Cluster) {
        const { engine, facts, spec, named } = database;
        const name = objectNames(spec).client;
        super("quorum:index:ClientPod", named(name), {}, { parent: database.parent });
        const needs = engine.client(facts);
        const plan = {
            ...needs,
            name: "client",
            command: script("while-used.sh"),
            env: { ...clusterEnvironment(facts), ...needs.env },
            resources: RESOURCES,
        };
        const pod = {
            component: "client",
            // Without this annotation, kubectl prints each time which container it has chosen.
            annotations: { "kubectl.kubernetes.io/default-container": plan.name },
            containers: [plan],
        };
        this.template = jobTemplate(database.below(this), name, pod, {
            activeDeadlineSeconds: LONGEST_SESSION_SECONDS,
            ttlSecondsAfterFinished: 0,
        });
        this.registerOutputs();
    }
}
