// The leader of a PostgreSQL cluster, from Patroni's labels and ConfigMap.
import { eventually, type Namespace } from "./kubernetes.js";

/** The annotations of one of Patroni's ConfigMaps. */
async function notesOf(namespace: Namespace, key: "leader" | "sync") {
    const { metadata } = await namespace.get<{
        metadata: { annotations: Partial<Record<string, string>> };
    }>("configmap", `${namespace.name}-${key}`);
    return metadata.annotations;
}

/**
 * The member whose pod Patroni labels as the primary. If several pods have the label, the lock decides. The pod of a lost node keeps the
 * label. And the Patroni of a pod that was deleted by force may label the next pod of that name.
 */
export async function primaryByLabel(namespace: Namespace): Promise<string> {
    const pods = await namespace.names("pods", "app.kubernetes.io/component=member,role=primary");
    // Some tests delete the lock.
    const lock = pods.length > 1 ? await notesOf(namespace, "leader").catch(() => null) : null;
    return (pods.find((pod) => pod === lock?.["leader"]) ?? pods.at(-1)!).replace(/-0$/, "");
}

/** Waits until Patroni's ConfigMap lists no standby in the quorum. After that no other member may become leader. */
export const leadsAlone = (namespace: Namespace): Promise<void> =>
    eventually("no standby to be in the quorum", 120, async () => {
        return !(await notesOf(namespace, "sync"))["sync_standby"];
    });
