// The specification of a rehearsal's copy before and after the change, and what the copy costs. Pure.

import { memberContainers } from "../../components/engines/containers";
import { requestsOf } from "../../components/engines/requests";
import { factsOf } from "../../components/plan/facts";
import { formatBytes } from "../../components/pod/backup/catalogue";
import { type AcceptedSpec, acceptSpec } from "../../components/rules/accept";
import { engineOf } from "../../components/engines";
import { parseQuantity } from "../../components/specification/quantity";
import type { ClusterSpecInput, CompleteSpec } from "../../components/specification/spec";

/** What the copy takes from Kubernetes while it exists. */
export interface Cost {
    readonly members: number;
    /** The requests of all members together, in cores and bytes. The larger ones, if the change has others. */
    readonly cpu: number;
    readonly memory: number;
    /** The size of all disks together, in bytes. */
    readonly disks: number;
    /** The same as a sentence. */
    readonly text: string;
}

/** Overrides without which the original's image, its settings or its members are refused. */
const STANDING = /^(image|setting|room):/;

/**
 * The copy has the original's members, disks and servers. Keys are named one by one, so a new key reaches no copy until it is known to
 * be harmless: add-ons, users and addresses all act outside of the copy's namespace.
 */
export function copyOf(
    reached: CompleteSpec,
    wanted: CompleteSpec,
    { namespace, diskSize }: { readonly namespace: string; readonly diskSize: string },
): Record<"before" | "after", AcceptedSpec> {
    const { name, engine, replicas, zones, spread, layout, primary, replication, durability } =
        reached;
    const { clusterDomain, database, agentImage, imagePullPolicy, maxUnavailable } = reached;
    const standing = [...reached.allowChanges, ...wanted.allowChanges].filter((entry) =>
        STANDING.test(entry),
    );
    const common = {
        ...{ name, engine, replicas, zones, spread, layout, primary, replication, durability },
        ...{ clusterDomain, database, agentImage, imagePullPolicy, maxUnavailable },
        namespace,
        createNamespace: false,
        origin: { cluster: `${reached.namespace}/${name}` },
        access: { namespaces: [namespace] },
        storage: { ...reached.storage, size: diskSize, onDelete: "delete" },
        // The copy must not displace other pods, nor get the original's identity in a cloud.
        pod: {
            ...reached.pod,
            priorityClass: undefined,
            annotations: {},
            serviceAccountAnnotations: {},
        },
        logicalDecoding: reached.logicalDecoding && {},
        membershipTimeout: wanted.membershipTimeout,
    } satisfies ClusterSpecInput;
    const { closed } = engineOf(engine).rehearsal!;
    const accepted = ({ version, image, resources, settings }: CompleteSpec, allowed: string[]) => {
        const quiet = closed(settings ?? {});
        return acceptSpec({
            ...{ ...common, version, image, resources },
            ...(Object.keys(quiet).length > 0 && { settings: quiet }),
            allowChanges: [...new Set([...standing, ...allowed])],
        });
    };
    return { before: accepted(reached, []), after: accepted(wanted, wanted.allowChanges) };
}

export function costOf({ before, after }: ReturnType<typeof copyOf>): Cost {
    const requests = [before, after].map(({ spec, engine, plan }) =>
        requestsOf(spec, memberContainers(engine, factsOf(spec, plan, undefined), plan.primary)),
    );
    const { replicas: members, storage } = before.spec;
    const total = (part: "cpu" | "memory") =>
        members * Math.max(...requests.map((each) => each[part]));
    const [cpu, memory] = [Number(total("cpu").toFixed(3)), total("memory")];
    const disks = members * parseQuantity(storage.size);
    const shared =
        storage.driver === "local"
            ? ` Its disks are directories on the original's nodes, so ${storage.path} needs room there for the data a second time.`
            : "";
    const text =
        `The copy has ${members} member${members === 1 ? "" : "s"}, and takes ${cpu} CPU, ${formatBytes(memory)} of memory and ` +
        `${formatBytes(disks)} of disks until it is removed.${shared}`;
    return { members, cpu, memory, disks, text };
}
