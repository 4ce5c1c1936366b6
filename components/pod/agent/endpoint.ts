// Adds the primary's pod and node to the endpoint of the write Service, as Kubernetes does for a Service with a selector.
//
// Without the node, kube-proxy drops connections to a NodePort (pkg/proxy/endpointslicecache.go). Without the pod, Amazon's load balancers
// get no target (aws-load-balancer-controller, pkg/backend/endpoint_resolver.go). Jobs and other members also write the address, and know
// neither. So this is a write of its own, for which no failover waits.

import { hasValues } from "../record";
import type { Member } from "./member";

/** The pause between two rounds. A round sends no request unless the endpoint lacks something. */
export const ENDPOINT_SECONDS = 1;

export async function completeEndpoint(member: Member): Promise<void> {
    const { pod, ip: address, record } = member;
    // In another Kubernetes cluster, another pod may have the same address.
    if (pod.home !== pod.local || record.address !== address) return;
    const endpoint = { address, target: await member.asTarget() };
    if (hasValues(record, endpoint)) return;
    await member.changeRecord((now) => (now.address === address ? endpoint : {}));
}
