// The pods that log in as Kine: its instances and its exporter. They have Kine's password, and no other secret of the cluster.

import type * as k8s from "@pulumi/kubernetes";
import type { PodSpec } from "../specification/spec";
import { objectNames } from "../plan/names";
import { PATHS } from "../pod/paths";
import { KINE_DATABASE, KINE_USER, type KineAccount } from "../pod/plans";
import { running } from "../engines/containers";
import type { ContainerPlan } from "../engines/engine";
import { clusterEnvironment } from "../engines/shared";
import type { Cluster } from "../objects/cluster";
import { container, planAnnotation, volumes } from "../objects/pod";
import type { Annotations } from "./instances";

export const KINE_ACCOUNT: KineAccount = { database: KINE_DATABASE, user: KINE_USER };

/** The name of the Secret with Kine's password and endpoint, and of the job that creates its database. */
export const kineSecret = ({ name }: Pick<PodSpec, "name">): string => `${name}-kine-database`;

/** A pod with one container, which runs a command of the engine's jobs. */
export function podAsKine(
    cluster: Cluster,
    command: "kine-instance" | "kine-exporter",
    annotations: Annotations,
    own: Omit<ContainerPlan, "command">,
) {
    const { facts, spec } = cluster;
    const plan: ContainerPlan = {
        ...own,
        ...running(facts, "jobs", command),
        env: { ...clusterEnvironment(facts), ...own.env },
        secrets: { [PATHS.kinePassword]: kineSecret(spec) },
    };
    const rendered = container(cluster, plan);
    // The Secret with the members' certificates also has their key.
    const authority = { name: "authority", mountPath: PATHS.certificates, readOnly: true };
    const mounts = rendered.volumeMounts as k8s.types.input.core.v1.VolumeMount[];
    return {
        annotations: { ...annotations, ...planAnnotation([plan]) },
        containers: [{ ...rendered, volumeMounts: [...mounts, authority] }],
        volumes: [
            ...volumes(cluster, [plan]),
            { name: authority.name, configMap: { name: objectNames(spec).certificates } },
        ],
    };
}
