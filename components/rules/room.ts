// Room for the members of an update: nodes, zones, memory and disks. A pod without room would make the update wait for half an
// hour, so it is refused before anything is created.

import { allowance } from "../specification/allowances";
import { binaryQuantity, MIB, parseQuantity } from "../specification/quantity";
import { compareSeries } from "../specification/series";
import { factsOf } from "../plan/facts";
import { HOST_LABEL, ZONE_LABEL } from "../plan/names";
import { ANY_ZONE, type Member } from "../plan/topology";
import { jobContainers, memberContainers } from "../engines/containers";
import { requestsOf, SMALL } from "../engines/requests";
import type { Inventory, InventoryNode } from "../running/inventory";
import { hasPolicy, type Running } from "../running/running";
import { missingDefinitions } from "./addons/monitoring";
import { NO_LIMIT } from "./disks";
import { quotaShortages } from "./quotas";
import type { Finding, Rule, Side } from "./rule";

/** The first Kubernetes release that has sidecars by default. With an older one, a member's server would wait for ever for its agent to end. */
const OLDEST_RELEASE = "1.29";

/** A new member that has no node yet, and the reason. */
interface Waiting {
    readonly member: Member;
    readonly reason: "zone" | "node" | "room";
}

/** The reasons why new members could not start. */
export const roomRule: Rule = (_, wanted, { running }) =>
    running ? shortages(running, wanted) : [];

/** Everything that is missing, with one finding for each kind. */
export function shortages(running: Running, wanted: Side): Finding[] {
    const { inventory } = running;
    // If the platform creates nodes, the existing ones do not matter. If there are several Kubernetes clusters, only the nodes of
    // one are known.
    if (
        inventory === undefined ||
        wanted.platform !== "existing" ||
        wanted.layout === "cluster-per-zone"
    ) {
        return missingDefinitions(running, wanted);
    }
    return [
        ...missingDefinitions(running, wanted),
        ...releaseShortage(inventory),
        ...addressShortage(inventory, running),
        ...nodeShortages(inventory, running, wanted),
        ...hostShortages(inventory, running, wanted),
        ...classShortages(inventory, running, wanted),
        ...policyShortage(running, wanted),
        ...leastShortages(running, wanted),
        // The quota already counts the pod of a member that waits for a node.
        ...quotaShortages(
            startingMembers(running, wanted).filter(
                ({ name }) => !running.members.some((each) => each.name === name && !each.image),
            ),
            running,
            wanted,
        ),
    ];
}

function refuse(path: string, value: unknown, reason: string, missing?: string): Finding {
    const override = missing === undefined ? {} : { override: allowance("room", missing) };
    return { severity: "refused", path, old: undefined, new: value, reason, ...override };
}

function releaseShortage({ release, nodes = [] }: Inventory): Finding[] {
    const [oldest] = [release, ...nodes.map((node) => node.release)]
        .filter((each) => each !== undefined)
        .sort(compareSeries);
    return oldest !== undefined && compareSeries(oldest, OLDEST_RELEASE) < 0
        ? [
              refuse(
                  "",
                  undefined,
                  `Kubernetes ${oldest} is too old: Quorum needs ${OLDEST_RELEASE} or newer, on every node.`,
              ),
          ]
        : [];
}

/**
 * Refuses a Kubernetes cluster whose Services have IPv6 addresses. Members listen on IPv4, and the record names the primary's
 * IPv4 address, so such a Service would reach no member.
 */
const addressShortage = ({ ipv6 }: Inventory, { members }: Running): Finding[] =>
    ipv6 === undefined || members.length > 0
        ? []
        : [
              refuse(
                  "",
                  undefined,
                  `Kubernetes gives Services IPv6 addresses (its own has ${ipv6}), but members use IPv4, and could not be ` +
                      "reached. Use a Kubernetes cluster with IPv4 only, or with IPv4 as the first address family.",
                  "ipv6",
              ),
          ];

/**
 * Checks the nodes of the driver `local`. The driver finds a disk by a label of its node, whose value can differ from the
 * node's name.
 */
function hostShortages({ nodes }: Inventory, running: Running, wanted: Side): Finding[] {
    const named = wanted.storage.nodes;
    if (nodes === undefined || named === undefined) {
        return [];
    }
    return startingMembers(running, wanted).flatMap(({ zone, index }) => {
        const host = named[zone]?.[index];
        const node = nodes.find(({ labels }) => labels[HOST_LABEL] === host);
        if (host === undefined || node?.zone === zone) {
            return [];
        }
        const label = nodes.find(({ name }) => name === host)?.labels[HOST_LABEL];
        const hosts = nodesIn(nodes, zone).flatMap(({ labels }) => labels[HOST_LABEL] ?? []);
        const reason = node
            ? `${host} is in ${node.zone === undefined ? "no zone" : `zone ${node.zone}`}`
            : label === undefined
              ? `there is no node ${host}`
              : `node ${host} is called ${label} by its label ${HOST_LABEL}, and the disk is found by this label`;
        const way = `Labels of the nodes in zone ${zone}: ${hosts.join(", ") || "none"}.`;
        return [refuse(`storage.nodes.${zone}`, named[zone], `${reason}. ${way}`, `host-${host}`)];
    });
}

/** Checks the LimitRanges. A container that requests too little gets no pod at all, and the update would wait. */
const leastShortages = ({ least = {} }: Running, { pod, namespace }: Side): Finding[] =>
    (["cpu", "memory"] as const).flatMap((resource) => {
        const key = resource === "cpu" ? "minCpu" : "minMemory";
        const asked = pod[key] ?? SMALL[resource];
        const refused = least[resource];
        return refused === undefined || parseQuantity(asked) >= parseQuantity(refused)
            ? []
            : [
                  refuse(
                      `pod.${key}`,
                      pod[key],
                      `a LimitRange of namespace ${namespace} refuses containers with less than ${refused}, and some have ` +
                          `${asked}: pulumi config set --path quorum:pod.${key} ${refused}.`,
                      `${resource}-${refused}`,
                  ),
              ];
    });

/** Members without a node: new ones, and waiting ones that never had a disk. */
function startingMembers({ members, claims }: Running, { plan }: Side): Member[] {
    return plan.members.filter(({ name }) => {
        const found = members.find((each) => each.name === name);
        const hasDisk = claims.some((claim) => claim.name === name && claim.isBound);
        return !hasDisk && found?.node === undefined;
    });
}

function nodeShortages(inventory: Inventory, running: Running, wanted: Side): Finding[] {
    const nodes = inventory.nodes && usableNodes(inventory.nodes, wanted);
    if (nodes === undefined || inventory.addsNodes) {
        return [];
    }
    const waiting = placeMembers(nodes, running, wanted);
    return Object.entries(SHORTAGES).flatMap(([reason, shortage]) => {
        const these = waiting.filter((each) => each.reason === reason);
        return these.length === 0 ? [] : shortage(these, nodes, wanted);
    });
}

/** Describes what the members lack that wait for the same reason. There is at least one of them. */
type Shortage = (
    waiting: readonly Waiting[],
    nodes: readonly InventoryNode[],
    wanted: Side,
) => Finding[];

const names = (waiting: readonly Waiting[]) => waiting.map(({ member }) => member.name);
const unique = <T>(values: readonly T[]): T[] => [...new Set(values)];

const zoneShortage: Shortage = (waiting, nodes, wanted) => {
    const missing = unique(waiting.map(({ member }) => member.zone)).join(", ");
    const zones = unique(nodes.flatMap(({ zone }) => zone ?? [])).sort();
    const way =
        nodes.length === 0
            ? "No node takes these pods at all: see kubectl get nodes, quorum:pod.tolerations and quorum:pod.nodeSelector."
            : zones.length === 0
              ? "The nodes are in no zone, as on a laptop: take the key out (pulumi config rm quorum:zones)."
              : `The nodes are in ${zones.join(", ")} (kubectl get nodes -L ${ZONE_LABEL}): name these, or take the key out.`;
    const path = wanted.zones.length === 0 ? "" : "zones";
    const reason = path === "" ? way : `no node is in ${missing}. ${way}`;
    return [refuse(path, wanted.zones, reason, names(waiting).join(","))];
};

const spreadShortage: Shortage = (waiting, nodes, wanted) =>
    unique(waiting.map(({ member }) => member.zone)).map((zone) => {
        const here = nodesIn(nodes, zone).length;
        const { role } = waiting.find(({ member }) => member.zone === zone)!.member;
        const members = wanted.plan.ofRole(role).filter((member) => member.zone === zone).length;
        const where = zone === ANY_ZONE ? "" : ` in zone ${zone}`;
        const reason =
            `${members} members need ${members} nodes${where}, and there ${here === 1 ? "is" : "are"} ${here}. ` +
            "Fewer members: quorum:replicas. To let them share a node, and be lost with it together: quorum:spread preferred.";
        return refuse("spread", wanted.spread, reason, names(waiting).join(","));
    });

/** Suggests changes that the other rules accept: engines have a minimum of memory, and the number of voters must be odd. */
function waysToFit(waiting: readonly Waiting[], wanted: Side): string {
    const { definition, plan, resources } = wanted;
    const fitting = plan.members.length - waiting.length;
    const fewer = definition.votes(wanted) && fitting % 2 === 0 ? fitting - 1 : fitting;
    const memory = `${parseQuantity(resources.memory) - 1}`;
    const mayAskLess = definition
        .validate({ ...wanted, resources: { ...resources, memory } })
        .every(({ path }) => path !== "resources.memory");
    const ways = [
        ...(fewer >= definition.minimumReplicas && fewer > 0
            ? [`take fewer members (pulumi config set quorum:replicas ${fewer})`]
            : []),
        ...(mayAskLess ? ["ask for less (quorum:resources.memory, quorum:resources.cpu)"] : []),
        wanted.storage.nodes ? "name other nodes (quorum:storage.nodes)" : "add nodes",
    ];
    const text = ways.join(", or ");
    return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}

const memoryShortage: Shortage = (waiting, nodes, wanted) => {
    const { member } = waiting[0]!;
    const asked = askedBy(wanted, member);
    const rest = nodesFor(nodes, member, wanted)
        .sort((one, other) => other.memory - one.memory)
        .map(({ name, cpu, memory }) => `${name} ${showRoom({ cpu, memory })}`);
    const shown =
        rest.length > 3
            ? `${rest.slice(0, 3).join("; ")}; and ${rest.length - 3} more`
            : rest.join("; ");
    const reason =
        `no node has room for ${names(waiting).join(", ")}, which ${waiting.length === 1 ? "asks" : "ask"} for ` +
        `${showRoom(asked)}${waiting.length === 1 ? "" : " each"}. ` +
        `The membership job needs ${showRoom(askedByJob(wanted))} at the same time. ` +
        `Free before this update: ${shown}. ${waysToFit(waiting, wanted)}`;
    return [refuse("resources", wanted.resources, reason, names(waiting).join(","))];
};

const SHORTAGES: Readonly<Record<Waiting["reason"], Shortage>> = {
    zone: zoneShortage,
    node: spreadShortage,
    room: memoryShortage,
};

interface Room {
    readonly cpu: number;
    readonly memory: number;
}

const showRoom = ({ cpu, memory }: Room): string =>
    `${Math.max(0, Math.floor(cpu * 1000))}m CPU and ${binaryQuantity(Math.max(0, Math.floor(memory / MIB)) * MIB)} memory`;

const askedBy = (wanted: Side, member: Member): Room =>
    requestsOf(wanted, memberContainers(wanted.definition, factsOf(wanted, wanted.plan), member));

function askedByJob(wanted: Side): Room {
    const [{ definition }, facts] = [wanted, factsOf(wanted, wanted.plan)];
    return requestsOf(
        wanted,
        jobContainers(definition, facts, "membership", definition.membership(facts)),
    );
}

const holds = (room: Room, asked: Room): boolean =>
    room.cpu >= asked.cpu && room.memory >= asked.memory;
const less = (room: Room, asked: Room): Room => ({
    cpu: room.cpu - asked.cpu,
    memory: room.memory - asked.memory,
});

/** The nodes that a member of a zone can use. */
export const nodesIn = (nodes: readonly InventoryNode[], zone: string): InventoryNode[] =>
    nodes.filter((node) => zone === ANY_ZONE || node.zone === zone);

/** With the driver `local`, a member runs only on the node of its disk. {@link hostShortages} reports a node that does not exist. */
function nodesFor(nodes: readonly InventoryNode[], { zone, index }: Member, wanted: Side) {
    const [all, host] = [nodesIn(nodes, zone), wanted.storage.nodes?.[zone]?.[index]];
    const own = all.filter(({ labels }) => host !== undefined && labels[HOST_LABEL] === host);
    return own.length > 0 ? own : all;
}

/**
 * Gives each new member a node as the scheduler would: of those with enough room, the one with the most free memory. Returns
 * the members without a node. The membership job waits for the members, so one node must keep room for it.
 */
function placeMembers(nodes: readonly InventoryNode[], running: Running, wanted: Side): Waiting[] {
    const free = new Map(nodes.map(({ name, cpu, memory }) => [name, { cpu, memory }]));
    const hosts = new Map<string, string[]>();
    const put = (role: string, node: string) => hosts.set(role, [...(hosts.get(role) ?? []), node]);
    for (const { name, node } of running.members) {
        const member = wanted.plan.members.find((each) => each.name === name);
        if (member && node !== undefined) put(member.role, node);
    }
    return startingMembers(running, wanted).flatMap((member): Waiting[] => {
        const asked = askedBy(wanted, member);
        const here = nodesFor(nodes, member, wanted);
        const taken = wanted.spread === "required" ? (hosts.get(member.role) ?? []) : [];
        const open = here.filter(({ name }) => !taken.includes(name));
        const job = askedByJob(wanted);
        const leavesRoomForJob = (chosen: string) =>
            [...free].some(([name, room]) =>
                holds(name === chosen ? less(room, asked) : room, job),
            );
        const [best] = open
            .map(({ name }) => ({ name, ...free.get(name)! }))
            .filter((node) => holds(node, asked) && leavesRoomForJob(node.name))
            .sort((one, other) => other.memory - one.memory);
        if (best === undefined) {
            return [
                {
                    member,
                    reason: here.length === 0 ? "zone" : open.length === 0 ? "node" : "room",
                },
            ];
        }
        free.set(best.name, less(best, asked));
        put(member.role, best.name);
        return [];
    });
}

/** The nodes that accept the pods of a specification, according to taints and labels. */
export const usableNodes = (
    nodes: readonly InventoryNode[],
    { pod }: Pick<Side, "pod">,
): InventoryNode[] =>
    nodes.filter(
        ({ labels, taints }) =>
            Object.entries(pod.nodeSelector).every(([key, value]) => labels[key] === value) &&
            taints.every((taint) =>
                pod.tolerations.some(
                    ({ key, operator, value, effect }) =>
                        (key === undefined || key === taint.key) &&
                        (operator === "Exists" || (value ?? "") === (taint.value ?? "")) &&
                        (effect === undefined || effect === taint.effect),
                ),
            ),
    );

/** RBAC cannot restrict which part of its claim a member changes. */
function policyShortage(running: Running, { storage: { maxSize } }: Side): Finding[] {
    const reason =
        "only an admission policy holds a member to this limit. That needs Kubernetes 1.30, and a login that may create one. Without it, " +
        "a member that was taken over could enlarge its claim without a limit, or have it deleted. If you lack either, remove the key.";
    return maxSize === undefined || hasPolicy(running)
        ? []
        : [refuse("storage.maxSize", maxSize, reason, "policy")];
}

function classShortages({ classes, nodes }: Inventory, running: Running, wanted: Side): Finding[] {
    const { claims } = running;
    const { driver, className, provisioner, size, maxSize } = wanted.storage;
    if (classes === undefined || driver !== "dynamic" || provisioner !== undefined) {
        return [];
    }
    const used = classes.find(({ name, isDefault }) =>
        className === undefined ? isDefault : name === className,
    );
    // Claims that have their disks no longer need the class.
    const hasDisks = claims.length > 0 && claims.every(({ isBound }) => isBound);
    const path = "storage.className";
    const others = classes.map(({ name }) => name).join(", ");
    if (used === undefined) {
        const there =
            classes.length === 0
                ? "there is none at all, and so nothing that makes disks. Install a storage driver (on EKS the add-on " +
                  "aws-ebs-csi-driver) and a class for it."
                : `there ${classes.length === 1 ? "is" : "are"} ${others}: pulumi config set --path quorum:storage.className ` +
                  `${classes[0]!.name}.`;
        const reason =
            className === undefined
                ? `no StorageClass is the default; ${there}`
                : `is no StorageClass here; ${there}`;
        return hasDisks ? [] : [refuse(path, className, reason, `class-${className ?? "default"}`)];
    }
    if (used.missingDriver !== undefined && !hasDisks) {
        const reason =
            `the disks of StorageClass ${used.name} are made by the storage driver ${used.missingDriver}, which is not installed (on ` +
            "EKS: aws eks create-addon --addon-name aws-ebs-csi-driver --cluster-name ...). Install it, or name another class.";
        return [refuse(path, className, reason, `class-${used.name}`)];
    }
    const zones = unique((nodes ?? []).flatMap(({ zone }) => zone ?? []));
    if (
        used.choosesZone !== undefined &&
        wanted.zones.length > 0 &&
        zones.length > 1 &&
        startingMembers(running, wanted).length > 0
    ) {
        const better = classes.find((each) => !each.choosesZone && !each.missingDriver);
        const way = better
            ? `quorum:storage.className ${better.name}`
            : `quorum:storage.provisioner ${used.choosesZone}`;
        const reason =
            `StorageClass ${used.name} makes a disk before its member has a node (volumeBindingMode Immediate), in any of the zones ` +
            `${zones.join(", ")}, and the member could not start in its own zone. Use a class that waits for the member: pulumi ` +
            `config set --path ${way}.`;
        return [refuse(path, className, reason, `class-${used.name}`)];
    }
    if (maxSize !== undefined && !used.canGrow) {
        const reason = `disks of StorageClass ${used.name} do not grow (allowVolumeExpansion). Remove the key (${NO_LIMIT}), or use a class whose disks grow.`;
        return [refuse("storage.maxSize", maxSize, reason, `class-${used.name}`)];
    }
    const small = claims.filter(
        (claim) => claim.isBound && parseQuantity(claim.size) < parseQuantity(size),
    );
    return used.canGrow || small.length === 0
        ? []
        : [
              {
                  ...refuse(
                      "storage.size",
                      size,
                      `disks of StorageClass ${used.name} do not grow (allowVolumeExpansion). Stay at ${small[0]!.size}, or move ` +
                          "to a cluster with another class.",
                  ),
                  old: small[0]!.size,
              },
          ];
}
