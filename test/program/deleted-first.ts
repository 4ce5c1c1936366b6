// Pulumi deletes a Kubernetes object with a fixed name before it replaces it. Before that, it deletes each resource that has an output of
// that object in a field that cannot change. For that question the whole `spec` counts as unknown, so any output in `spec` is enough.
import type { RunResult } from "../../sandbox/pulumi-engine/index.js";

/** Sources that Pulumi creates before it deletes the previous one, and a ServiceAccount, which no change replaces. */
const HARMLESS = ["RandomPassword", "RandomUuid", "Address", "ServiceAccount"];

/** The kinds that hold data or serve clients, each with the further sources that it may have. */
const GUARDED: Readonly<Partial<Record<string, readonly string[]>>> = {
    Namespace: [],
    Disk: [],
    PersistentVolume: ["Disk"],
    PersistentVolumeClaim: ["PersistentVolume"],
    StatefulSet: ["PersistentVolumeClaim"],
    Deployment: [],
    Service: [],
};

/** These serve no client. A repair of the cluster record recreates them on purpose. */
const BOUND_TO_RECORD = /-(backup-receiver|backup-extra-base|follower)$/;

const kindOf = (type: string): string => type.split(":").at(-1)!;

/** The disks and servers that the replacement of another resource could delete, as `NAME with SOURCE`. */
export function deletedWithOthers({ resources }: Pick<RunResult, "resources">): string[] {
    const managed = resources.filter(({ custom, managed }) => custom && managed);
    return managed.flatMap(({ type, name, propertyDependencies }) => {
        const own = GUARDED[kindOf(type)];
        if (!own) return [];
        const allowed = [...HARMLESS, ...own];
        if (BOUND_TO_RECORD.test(name)) allowed.push("EndpointSlice");
        const sources = Object.values(propertyDependencies).flat();
        return managed
            .filter((each) => sources.includes(each.urn) && !allowed.includes(kindOf(each.type)))
            .map((source) => `${name} with ${source.name}`);
    });
}
