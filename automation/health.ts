// The state of a running database, as the command `quorum status` judges it. It needs neither Pulumi's CLI nor a stack.

import { findCluster } from "../cli/clusters";
import { Kubernetes } from "../cli/kubernetes";
import { judge } from "../cli/status/judge";
import { readSnapshot } from "../cli/status/snapshot";
import type { Status } from "../cli/status/status";
import type { ClientSettings } from "../components/running/client";

/** What `quorum status --json` prints. */
export type Health = Status;

/**
 * Says whether a database accepts writes, survives the loss of a member, or needs a person. It only reads.
 *
 * The second argument names the Kubernetes cluster. Default: KUBECONFIG, else ~/.kube/config.
 *
 * @throws Error if there is no such database, or if Kubernetes refuses or does not answer.
 * @example
 * const { verdict, problems } = await health({ name: "orders", namespace: "orders" });
 */
export async function health(
    { name, namespace }: { readonly name: string; readonly namespace: string },
    { kubeconfig, context }: Pick<ClientSettings, "kubeconfig" | "context"> = {},
): Promise<Health> {
    const kubernetes = await Kubernetes.open({ kubeconfig, context });
    return judge(
        await readSnapshot(kubernetes, await findCluster(kubernetes, { name, namespace }), {
            toJudge: true,
        }),
    );
}
