// The pod of a CronJob's job names the ConfigMaps of the time when that job was created, and an update deletes previous ones. The pod would
// then stay pending until the job's time limit, and no later job would start meanwhile. So it starts without them, and fails at once.

import type * as k8s from "@pulumi/kubernetes";
import { PATHS } from "../pod/paths";
import type { Cluster } from "./cluster";
import { container, LOGS_ON_ERROR } from "./pod";

type Template = k8s.types.input.core.v1.PodTemplateSpec;
type Volume = k8s.types.input.core.v1.Volume;

/** Fails if a file is missing, and names it. */
const CHECK = ["node", "--eval", "for (const file of process.argv.slice(1)) fs.statSync(file)"];

/** The same pod, which fails if its files were deleted. */
export function scheduledPod(cluster: Cluster, template: Template): Template {
    const spec = template.spec as k8s.types.input.core.v1.PodSpec;
    const sets = Object.values(cluster.files.sets);
    const setOf = ({ configMap }: Volume) =>
        sets.find(({ name }) => name === (configMap as { name: string } | undefined)?.name);
    const all = spec.volumes as Volume[];
    const volumes = all.map((volume) => {
        const set = setOf(volume);
        return set ? { ...volume, configMap: { name: set.name, optional: true } } : volume;
    });
    // Node.js fails by itself without a program or driver. A sidecar without its script would restart for ever.
    const checked = (["scripts", "configuration"] as const).filter((name) =>
        all.some((volume) => volume.name === name),
    );
    if (checked.length === 0) return { ...template, spec: { ...spec, volumes } };
    const files = checked.flatMap((name) =>
        Object.keys(cluster.files.sets[name].data)
            .slice(0, 1)
            .map((file) => `${PATHS[name]}/${file}`),
    );
    const plan = { name: "files", image: cluster.spec.agentImage, command: [...CHECK, ...files] };
    const check = {
        ...container(cluster, plan),
        ...LOGS_ON_ERROR,
        volumeMounts: checked.map((name) => ({ name, mountPath: PATHS[name], readOnly: true })),
    };
    const initContainers = [check, ...((spec.initContainers ?? []) as [])];
    return { ...template, spec: { ...spec, volumes, initContainers } };
}
