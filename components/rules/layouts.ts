// Rules for the layout `cluster-per-zone`: the keys that it needs, and what cannot change.

import type { Problem } from "../specification/problems";
import type { CompleteSpec } from "../specification/spec";
import { homeOf } from "../plan/topology";
import type { Engine } from "../engines/engine";
import { changeOf, found, type Rule } from "./rule";

/** The problems of a specification's layout. */
export function layoutProblems(spec: CompleteSpec, engine: Engine): Problem[] {
    const { access, layout, zones } = spec;
    if (layout !== "cluster-per-zone") {
        const reason = "belongs to layout cluster-per-zone: remove the key";
        return access.peerRanges.length > 0
            ? [{ path: "access.peerRanges", value: access.peerRanges, reason }]
            : [];
    }
    const refuse = (path: string, value: unknown, reason: string): Problem => ({
        path,
        value,
        reason,
    });
    const refusal = engine.clusterPerZoneRefusal(spec);
    return [
        ...(refusal === undefined ? [] : [refuse("layout", layout, `${refusal}.`)]),
        ...(zones.length > 1
            ? []
            : [refuse("zones", zones, "layout cluster-per-zone takes at least two zones")]),
        ...(spec.names.domain === undefined
            ? [
                  refuse(
                      "names.domain",
                      undefined,
                      "members of different Kubernetes clusters find one another by DNS names: set a domain in which " +
                          "<member>.<domain> leads to the member's load balancer, from all clusters",
                  ),
              ]
            : []),
        ...(access.members.type === "LoadBalancer"
            ? []
            : [
                  refuse(
                      "access.members.type",
                      access.members.type,
                      "must be LoadBalancer: members of the other Kubernetes clusters connect through it",
                  ),
              ]),
        // In a network that Quorum creates, these ranges are known.
        ...(access.peerRanges.length > 0 ||
        (spec.platform === "gke" && spec.gke?.network === undefined)
            ? []
            : [
                  refuse(
                      "access.peerRanges",
                      undefined,
                      "name the networks of the nodes and pods of all the Kubernetes clusters: members accept connections of " +
                          "other members from these networks only",
                  ),
              ]),
        ...Object.entries(access.clients.addresses).map(([name, value]) =>
            refuse(
                `access.clients.addresses.${name}`,
                value,
                "each Kubernetes cluster has such a Service, and they cannot share an address: remove the key",
            ),
        ),
        ...(spec.credentials === undefined
            ? []
            : [
                  refuse(
                      "credentials",
                      spec.credentials,
                      "is not for layout cluster-per-zone, where each Kubernetes cluster has a copy of the passwords: change " +
                          "them by hand, as docs/engines/mysql.md says",
                  ),
              ]),
        ...(spec.addons.length > 0
            ? [
                  refuse(
                      "addons",
                      spec.addons,
                      "run in one Kubernetes cluster, and would be lost with it: with layout cluster-per-zone, install them separately",
                  ),
              ]
            : []),
    ];
}

/** The Kubernetes cluster that holds the cluster record and runs the jobs cannot change. */
export const homeRule: Rule = (old, wanted) => {
    const [before, after] = [homeOf(old), homeOf(wanted)];
    return found(
        before !== undefined &&
            after !== undefined &&
            before !== after &&
            changeOf("zones", [old, wanted], {
                severity: "refused",
                reason:
                    `the Kubernetes cluster of zone ${before} holds the cluster record, so this zone must stay the first one by ` +
                    "name: keep it, and give new zones names that sort after it.",
            }),
    );
};
