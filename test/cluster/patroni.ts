// The leader of a PostgreSQL cluster, from Patroni's labels and ConfigMap.
import { eventually, type Namespace } from "./kubernetes.js";

/** The member whose pod Patroni labels as the primary. */
export async function primaryByLabel(namespace: Namespace): Promise<string> {
    const pods = await namespace.names("pods", "app.kubernetes.io/component=member,role=primary");
    return pods.at(-1)!.replace(/-0$/, "");
}

/** Waits until Patroni's ConfigMap lists no standby in the quorum. After that no other member may become leader. */
export const leadsAlone = (namespace: Namespace): Promise<void> => hasVoters(namespace, "");

/** Waits until Patroni's ConfigMap lists exactly these pods, comma separated, as standbys in the quorum. */
export async function hasVoters(namespace: Namespace, pods: string): Promise<void> {
    await eventually(`the standbys in the quorum to be "${pods}"`, 120, async () => {
        const { metadata } = await namespace.get<{
            metadata: { annotations: Record<string, string> };
        }>("configmap", `${namespace.name}-sync`);
        return (metadata.annotations["sync_standby"] ?? "") === pods;
    });
}
