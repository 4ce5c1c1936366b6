// The exporter of Kine's table (pod/jobs/kine/exporter.ts).

import type { CompleteSpec } from "../../specification/spec";
import { allowsExporters } from "../../plan/users";
import { METRICS_PORT } from "../../pod/metrics";
import { METRICS } from "../../engines/containers";
import type { Engine } from "../../engines/engine";
import type { Cluster } from "../../objects/cluster";
import { addOnOf, type Instances, registerInstances } from "../instances";
import { KINE_ACCOUNT, podAsKine } from "../kine-pod";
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

export function registerKineExporter(
    cluster: Cluster,
    { annotations, after }: Pick<Instances, "annotations" | "after">,
): void {
    const pod = podAsKine(cluster, "kine-exporter", annotations, {
        name: "exporter",
        plan: JSON.stringify(KINE_ACCOUNT),
        ports: [METRICS],
        resources: RESOURCES,
        readiness: {
            tcp: METRICS_PORT.port,
            periodSeconds: 5,
            timeoutSeconds: 3,
            failureThreshold: 3,
        },
    });
    registerInstances(
        { ...addOnOf(cluster, "monitoring"), name: `${addOnOf(cluster, "kine").name}-exporter` },
        { ...pod, replicas: 1, graceSeconds: 5, labels: { [TARGET_LABEL]: KINE_TARGET }, after },
    );
}
