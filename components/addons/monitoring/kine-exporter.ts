// The exporter of Kine's table (pod/jobs/kine-exporter.ts). Its pod has Kine's password and no other secret.

import type { CompleteSpec } from "../../specification/spec";
import { objectNames } from "../../plan/names";
import { allowsExporters } from "../../plan/users";
import { METRICS_PORT } from "../../pod/metrics";
import { PATHS } from "../../pod/paths";
import { METRICS, running } from "../../engines/containers";
import { type ContainerPlan, type Engine, KINE_DATABASE, KINE_USER } from "../../engines/engine";
import { clusterEnvironment } from "../../engines/shared";
import type { Cluster } from "../../objects/cluster";
import { containersOf, planAnnotation, volumes } from "../../objects/pod";
import { addOnOf, type Instances, registerInstances } from "../instances";
import { TARGET_LABEL } from "./exporters";

/** The label `member` of its series. */
export const KINE_TARGET = "kine";

const RESOURCES = { cpu: "10m", memory: "96Mi" };

/** It runs where the engine's exporters run, because their monitor also selects it. */
export const hasKineExporter = (spec: CompleteSpec, engine: Engine): boolean =>
    spec.addons.includes("kine") &&
    spec.addons.includes("monitoring") &&
    engine.exporter !== undefined &&
    allowsExporters(spec);

/** `secret` is the name of the Secret with Kine's password. */
export function registerKineExporter(
    cluster: Cluster,
    secret: string,
    instances: Pick<Instances, "annotations" | "after">,
): void {
    const { facts, spec } = cluster;
    const plan: ContainerPlan = {
        ...running(facts, "jobs", "kine-exporter"),
        name: "exporter",
        env: clusterEnvironment(facts),
        plan: JSON.stringify({ database: KINE_DATABASE, user: KINE_USER }),
        ports: [METRICS],
        secrets: { [PATHS.kinePassword]: secret },
        resources: RESOURCES,
        readiness: {
            tcp: METRICS_PORT.port,
            periodSeconds: 5,
            timeoutSeconds: 3,
            failureThreshold: 3,
        },
    };
    // The Secret with the members' certificates also has their key.
    const authority = { name: "authority", mountPath: PATHS.certificates, readOnly: true };
    const { containers } = containersOf(cluster, [plan], (each) => ({
        ...each,
        volumeMounts: [...(each.volumeMounts as []), authority],
    }));
    registerInstances(
        { ...addOnOf(cluster, "monitoring"), name: `${addOnOf(cluster, "kine").name}-exporter` },
        {
            replicas: 1,
            graceSeconds: 5,
            labels: { [TARGET_LABEL]: KINE_TARGET },
            containers: containers as [],
            volumes: [
                ...volumes(cluster, [plan]),
                { name: authority.name, configMap: { name: objectNames(spec).certificates } },
            ],
            ...instances,
            annotations: { ...instances.annotations, ...planAnnotation([plan]) },
        },
    );
}
