// Rules for a specification on Google Cloud. They run before anything is requested, and report all problems with their keys.

import { at } from "../../specification/input";
import {
    CSI_DRIVER,
    DISK_TYPES,
    disksOf,
    type DiskType,
    familyOf,
    KNOWN_FAMILIES,
    smallestDisk,
    takesRegionalDisks,
} from "../../specification/keys/machine-families";
import type { Problem } from "../../specification/problems";
import { addressesIn, isAligned, overlap } from "../../specification/ranges";
import type { CompleteSpec } from "../../specification/spec";
import { diskPlanOf, gibOf, memberNodesIn, rangesIn, regionOf } from "../../plan/gke";
import { staggeredWindows, readWindow } from "../../plan/gke-maintenance";
import { EXPOSURES } from "../../plan/outside";
import type { Plan } from "../../plan/topology";

/** The problems of an unchecked input for this platform. */
export function inputProblems(input: unknown): Problem[] {
    const missing = (path: string, reason: string): Problem[] =>
        at(input, path.split(".")) === undefined ? [{ path, value: undefined, reason }] : [];
    return [
        ...missing(
            "gke.project",
            "platform gke needs the project that it makes everything in, here or in gcp:project",
        ),
        ...missing(
            "machines.type",
            "platform gke needs the machine type of the members' nodes, for example n4-standard-4",
        ),
    ];
}

/** The problems of a specification and its planned members. */
export function planProblems(spec: CompleteSpec, plan: Plan): Problem[] {
    return [
        ...zoneProblems(spec),
        ...machineProblems(spec, plan),
        ...diskProblems(spec, plan),
        ...networkProblems(spec),
        ...perZoneProblems(spec),
        ...addressProblems(spec),
        ...maintenanceProblems(spec),
    ];
}

type Refuse = (path: string, value: unknown, reason: string) => void;

function collected(find: (refuse: Refuse) => void): Problem[] {
    const problems: Problem[] = [];
    find((path, value, reason) => problems.push({ path, value, reason }));
    return problems;
}

const zoneProblems = ({ zones }: CompleteSpec): Problem[] =>
    collected((refuse) => {
        const odd = zones.filter((zone) => !/^[a-z]+(-[a-z]+\d+)?-[a-z]$/.test(zone));
        if (odd.length > 0) {
            refuse(
                "zones",
                zones,
                `${odd.join(", ")}: must be zones of Google's, such as europe-west1-b`,
            );
            return;
        }
        const regions = [...new Set(zones.map(regionOf))];
        if (regions.length > 1) {
            refuse(
                "zones",
                zones,
                `are of several regions (${regions.join(", ")}): one Kubernetes cluster, its network and its addresses are of one region`,
            );
        }
    });

const machineProblems = (spec: CompleteSpec, plan: Plan): Problem[] =>
    collected((refuse) => {
        const machines = spec.machines!;
        for (const key of ["type", "system"] as const) {
            if (disksOf(machines[key]).length === 0) {
                refuse(
                    `machines.${key}`,
                    machines[key],
                    `is of family ${familyOf(machines[key])}, whose disks Quorum does not know; known are ${KNOWN_FAMILIES.join(", ")}`,
                );
            }
        }
        const { count } = machines;
        const short = spec.zones.filter((zone) => (count ?? Infinity) < memberNodesIn(plan, zone));
        if (short.length > 0) {
            const most = Math.max(...spec.zones.map((zone) => memberNodesIn(plan, zone)));
            refuse(
                "machines.count",
                count,
                `zone ${short.join(", ")} has up to ${most} members, and no two share a node: use ${most} or more, or leave it out`,
            );
        }
        if (!Number.isInteger(gibOf(machines.bootDisk))) {
            refuse("machines.bootDisk", machines.bootDisk, "must be whole Gi");
        }
    });

const diskProblems = (spec: CompleteSpec, plan: Plan): Problem[] =>
    collected((refuse) => {
        const { driver, onDelete, size, maxSize, disk } = spec.storage;
        const takes = disksOf(spec.machines!.type);
        if (driver === "local") {
            refuse(
                "storage.driver",
                driver,
                "Google deletes local disks at every repair and upgrade of their nodes: use gce-disk",
            );
        }
        if (driver === "dynamic" && onDelete === "keep") {
            refuse(
                "storage.onDelete",
                onDelete,
                "the claims of driver dynamic are deleted with the Kubernetes cluster, and nothing finds their disks again: use " +
                    "storage.driver gce-disk, or delete",
            );
        }
        if (driver === "dynamic") {
            dynamicProblems(spec, refuse);
        }
        if (driver === "local" || takes.length === 0) {
            return;
        }
        const { type, gib } = diskPlanOf(spec, plan.members[0]!);
        if (!takes.includes(type)) {
            refuse(
                driver === "dynamic" ? "storage.parameters" : "storage.disk.type",
                type,
                `machines of type ${spec.machines!.type} attach ${takes.join(", ")} only`,
            );
        }
        const smallest = smallestDisk(type, disk?.replicaZone !== undefined);
        if (!Number.isInteger(gib)) {
            refuse("storage.size", size, "Google's disks have whole Gi");
        } else if (gib < smallest) {
            refuse("storage.size", size, `a ${type} has at least ${smallest}Gi`);
        }
        if (maxSize !== undefined && !Number.isInteger(gibOf(maxSize))) {
            refuse("storage.maxSize", maxSize, "Google's disks have whole Gi");
        }
        for (const key of ["iops", "throughput"] as const) {
            if (disk?.[key] !== undefined && !isHyperdisk(type)) {
                refuse(
                    `storage.disk.${key}`,
                    disk[key],
                    `is for hyperdisks only, and the disks are ${type}, whose speed depends on their size: remove the key`,
                );
            }
        }
        regionalProblems(spec, refuse);
    });

/** Requires a StorageClass that Quorum creates, because an existing one could have disks of any type and in any zone. */
function dynamicProblems({ storage }: CompleteSpec, refuse: Refuse): void {
    const { provisioner, parameters } = storage;
    if (provisioner !== CSI_DRIVER) {
        refuse(
            "storage.provisioner",
            provisioner,
            `on platform gke, driver dynamic takes a class that Quorum makes: ${CSI_DRIVER}`,
        );
    } else if (!DISK_TYPES.some((type) => type === parameters?.type)) {
        refuse(
            "storage.parameters",
            parameters,
            `must name the type of the disks, one of ${DISK_TYPES.join(", ")}`,
        );
    }
}

const isHyperdisk = (type: DiskType): boolean => type.startsWith("hyperdisk");

function regionalProblems(spec: CompleteSpec, refuse: Refuse): void {
    const replicaZone = spec.storage.disk?.replicaZone;
    if (replicaZone === undefined) {
        return;
    }
    const refuseIt = (reason: string) => refuse("storage.disk.replicaZone", replicaZone, reason);
    const [zone] = spec.zones;
    if (spec.replicas > 1) {
        refuseIt(
            "is for a single member: several members have copies of the data already, and a second copy of each disk only " +
                "doubles the price. Remove the key",
        );
    } else if (!takesRegionalDisks(spec.machines!.type)) {
        refuseIt(`machines of type ${spec.machines!.type} attach no regional disks`);
    } else if (replicaZone === zone || regionOf(replicaZone) !== regionOf(zone!)) {
        refuseIt(`must be another zone of ${regionOf(zone!)}`);
    }
}

const networkProblems = ({ gke }: CompleteSpec): Problem[] =>
    collected((refuse) => {
        const { ranges, network, subnetwork, endpoint, authorizedNetworks } = gke!;
        const named = Object.entries(ranges);
        for (const [name, range] of named) {
            if (!isAligned(range)) {
                refuse(`gke.ranges.${name}`, range, "must begin at the first address of its range");
            }
        }
        named.forEach(([name, range], position) => {
            const other = named.slice(0, position).find(([, before]) => overlap(before, range));
            if (other) {
                refuse(`gke.ranges.${name}`, range, `overlaps gke.ranges.${other[0]} ${other[1]}`);
            }
        });
        if (addressesIn(ranges.pods) < PODS_OF_A_NODE) {
            refuse("gke.ranges.pods", ranges.pods, "must hold a /24 for each node");
        }
        if ((network === undefined) !== (subnetwork === undefined)) {
            const [path, value] =
                network === undefined ? ["gke.network", network] : ["gke.subnetwork", subnetwork];
            refuse(
                path,
                value,
                "an existing network and its subnetwork are named together, or neither",
            );
        }
        if (endpoint === "private" && network === undefined) {
            refuse(
                "gke.endpoint",
                endpoint,
                "is reached from within the network only, and this update makes the network: Pulumi cannot be in it. Name an " +
                    "existing one (quorum:gke.network), or use dns, which IAM checks",
            );
        }
        if (endpoint === "public" && authorizedNetworks.length === 0) {
            refuse(
                "gke.authorizedNetworks",
                authorizedNetworks,
                "with endpoint public, name the networks that may reach the control plane, and that of the machine that runs " +
                    "Pulumi among them",
            );
        }
        if (endpoint === "dns" && authorizedNetworks.length > 0) {
            refuse(
                "gke.authorizedNetworks",
                authorizedNetworks,
                "belong to the endpoints public and private: with dns, IAM checks the access. Remove the key",
            );
        }
    });

/**
 * Checks the address ranges in layout `cluster-per-zone`. Each Kubernetes cluster has its own ranges, which follow the
 * configured ones.
 */
const perZoneProblems = (spec: CompleteSpec): Problem[] =>
    collected((refuse) => {
        const { nodes } = spec.gke!.ranges;
        if (spec.layout !== "cluster-per-zone") {
            return;
        }
        for (const key of ["pods", "services"] as const) {
            const other = key === "pods" ? "services" : "pods";
            const all = spec.zones.map((zone) => ({ zone, ranges: rangesIn(spec, zone) }));
            const taken = [nodes, ...all.flatMap(({ ranges }) => ranges[other] ?? [])];
            const bad = all.find(
                ({ ranges }) =>
                    ranges[key] === undefined ||
                    taken.some((range) => overlap(range, ranges[key]!)),
            );
            if (bad) {
                refuse(
                    `gke.ranges.${key}`,
                    spec.gke!.ranges[key],
                    `each zone's cluster has a range of this size, in the order of the zones' letters: the range of ${bad.zone} ` +
                        `would be ${bad.ranges[key] ?? "beyond the last address"}, which is not free`,
                );
                return;
            }
        }
    });

/** Checks the fixed addresses of internal load balancers, which must be in the nodes' subnetwork. */
const addressProblems = ({ access, gke }: CompleteSpec): Problem[] =>
    collected((refuse) => {
        const { network, ranges } = gke!;
        for (const exposure of EXPOSURES.filter(
            (name) => network === undefined && access[name].internal,
        )) {
            for (const [name, address] of Object.entries(access[exposure].addresses)) {
                if (!overlap(`${address}/32`, ranges.nodes)) {
                    refuse(
                        `access.${exposure}.addresses.${name}`,
                        address,
                        `is not in the subnetwork of the internal load balancers (quorum:gke.ranges.nodes ${ranges.nodes})`,
                    );
                }
            }
        }
    });

/** Number of addresses for the pods of one node. Google gives a /24 to each node with up to 110 pods. */
const PODS_OF_A_NODE = 256;

/** The hours for maintenance that Google requires in any 32 days. Only blocks of at least four hours count. */
const WINDOW_HOURS = 48;
const WINDOW_BLOCK_HOURS = 4;
/** Every day of the week occurs at least this often in 32 days. */
const WEEKS = 4;

const maintenanceProblems = ({ gke, layout, zones }: CompleteSpec): Problem[] =>
    collected((refuse) => {
        const { window, exclusions } = gke!;
        const { starts, length } = readWindow(window);
        const hours = length / 60;
        if (hours < WINDOW_BLOCK_HOURS || starts.length * hours * WEEKS < WINDOW_HOURS) {
            refuse(
                "gke.window",
                window,
                `Google requires ${WINDOW_HOURS} h in any 32 days, in blocks of at least ${WINDOW_BLOCK_HOURS} h; these are ` +
                    `${starts.length} a week of ${hours} h. Add days or hours`,
            );
        } else if (
            layout === "cluster-per-zone" &&
            staggeredWindows({ starts, length }, zones.length).length < zones.length
        ) {
            refuse(
                "gke.window",
                window,
                `each zone's cluster is upgraded at times of its own, and a week has no room for ${zones.length} such windows: ` +
                    "name fewer days or hours",
            );
        }
        exclusions.forEach((each, position) => {
            if (each.until <= each.from) {
                refuse(`gke.exclusions.${position}`, each, "must end after it begins");
            }
        });
        const names = exclusions.map(({ name }) => name);
        if (new Set(names).size < names.length) {
            refuse("gke.exclusions", exclusions, "must have names of their own");
        }
    });
