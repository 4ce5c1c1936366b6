// Zones and spread for a configuration that does not set them. A new cluster gets zones and spread that fit the nodes. It
// keeps them, and gets further zones when it grows.

import type { Problem } from "../specification/problems";
import { type ClusterSpecInput, type CompleteSpec, isZoneName } from "../specification/spec";
import type { Wording } from "../specification/wording";
import { LEAST_REDUNDANT, planOf, zonesOf } from "../plan/topology";
import { engineOf } from "../engines";
import type { InventoryNode } from "../running/inventory";
import type { Running } from "../running/running";
import { type AcceptedSpec, acceptSpec } from "./accept";
import { withOriginalDefaults } from "./kept-defaults";
import { nodesIn, usableNodes } from "./room";

type Places = Pick<CompleteSpec, "zones" | "spread">;

const UNKNOWN_ZONES: Problem = {
    path: "zones",
    value: undefined,
    reason: "it is required (a list), because Kubernetes did not say which zones its nodes have. If they have none, write []",
};

/**
 * Accepts a specification together with the running state. Keys without a value get the defaults that the cluster was created
 * with. If the configuration names no zones, Quorum chooses them. This choice stays when nodes are added or removed, until
 * the cluster grows: it is stored in the cluster record, and in the result of the last completed update.
 *
 * @throws SpecError, also if zones are left out and Kubernetes cannot be asked.
 */
export function acceptPlaced(
    input: ClusterSpecInput,
    running: Running | undefined,
    wording: Wording,
): AcceptedSpec {
    const filled = withOriginalDefaults(input, running);
    if (input.zones !== undefined) {
        return { ...acceptSpec(filled, [], wording), input };
    }
    const open = { ...filled };
    delete open.zones;
    const { spec } = acceptSpec(open, [], wording);
    const mostZones = input.layout === "single-zone" ? 1 : spec.replicas;
    const before = running && chosenBefore(running);
    const places = before
        ? { ...before, zones: withMoreZones(before.zones, running, spec, mostZones) }
        : running?.inventory && chooseFrom(running.inventory, spec, mostZones);
    const spread = input.spread !== undefined && { spread: input.spread };
    const placed = { ...open, ...places, ...spread };
    return { ...acceptSpec(placed, places ? [] : [UNKNOWN_ZONES], wording), input };
}

function chosenBefore({ reached, record }: Running): Places | undefined {
    const { zones, spread = "required" } = (reached?.specification ?? {}) as Partial<Places>;
    if (zones !== undefined) {
        return { zones, spread };
    }
    // The zones may be none, but a spread is always chosen with them.
    if (!record?.spread) return undefined;
    return {
        zones: [...record.zones],
        spread: record.spread === "preferred" ? "preferred" : "required",
    };
}

/** The zones of a cluster that grows: as many further ones as are possible while no member has to leave. */
function withMoreZones(
    zones: string[],
    { reached, record, inventory }: Running,
    spec: CompleteSpec,
    mostZones: number,
): string[] {
    const { replicas = Infinity } = (reached?.specification ?? {}) as Partial<CompleteSpec>;
    if (zones.length === 0 || spec.replicas <= replicas) return zones;
    // A failed update may have created members in the zones of the record.
    const known = [...(record?.zones ?? []), ...zonesWithNodes(inventory?.nodes ?? [], spec)];
    const all = [...new Set([...zones, ...known])].slice(0, mostZones);
    const membersOf = (places: Pick<CompleteSpec, "zones" | "replicas">) =>
        new Set(
            planOf({ ...spec, ...places }, engineOf(spec.engine).roles).members.map(
                ({ name }) => name,
            ),
        );
    const present = membersOf({ zones, replicas });
    for (let count = all.length; count > zones.length; count--) {
        const more = all.slice(0, count).sort();
        if (present.isSubsetOf(membersOf({ zones: more, replicas: spec.replicas }))) return more;
    }
    return zones;
}

/** The zones of the nodes that members may use, sorted. None if one of these nodes has no zone. */
function zonesWithNodes(nodes: readonly InventoryNode[], spec: CompleteSpec): string[] {
    const found = [...new Set(usableNodes(nodes, spec).map(({ zone }) => zone))].sort();
    return found.every((zone): zone is string => zone !== undefined && isZoneName(zone))
        ? found
        : [];
}

function chooseFrom(
    inventory: NonNullable<Running["inventory"]>,
    spec: CompleteSpec,
    mostZones: number,
): Places {
    // A login for a single namespace cannot list nodes. With these values, members find a place in every cluster.
    if (inventory.nodes === undefined) {
        return { zones: [], spread: "preferred" };
    }
    const nodes = usableNodes(inventory.nodes, spec);
    const zones = zonesWithNodes(nodes, spec).slice(0, mostZones);
    // One member on a laptop may later grow to three members there.
    const replicas = zones.length === 0 ? Math.max(spec.replicas, LEAST_REDUNDANT) : spec.replicas;
    const hasNodeEach = inventory.addsNodes || fits(nodes, { ...spec, zones, replicas });
    return { zones, spread: hasNodeEach ? "required" : "preferred" };
}

/** Whether each member has a node of its own. */
function fits(nodes: readonly InventoryNode[], spec: CompleteSpec): boolean {
    const { members } = planOf(spec, engineOf(spec.engine).roles);
    return members.every(
        ({ role, zone }) =>
            members.filter((other) => other.role === role && other.zone === zone).length <=
            nodesIn(nodes, zone).length,
    );
}

/** Describes the zones and the spread that Quorum has chosen. */
export function describePlaces(spec: CompleteSpec, { inventory }: Running): string {
    const { zones, spread } = spec;
    const where =
        zones.length === 0
            ? "over nodes"
            : `over the nodes of zone${zones.length === 1 ? "" : "s"} ${zones.join(", ")}`;
    const usable = inventory?.nodes && usableNodes(inventory.nodes, spec);
    const nodes = usable && zonesOf(spec).flatMap((zone) => nodesIn(usable, zone)).length;
    const few =
        nodes === undefined ? "" : `, because there ${nodes === 1 ? "is" : "are"} only ${nodes}`;
    const sharing =
        spread === "required"
            ? "each on a node of its own"
            : `and may share a node${few}: members on the same node are lost together`;
    const place =
        spec.replicas === 1 && zones.length === 0
            ? `more members would be spread ${where}`
            : `members are spread ${where}`;
    return `${place}, ${sharing}. This follows from the nodes that Kubernetes has now, and stays until the cluster grows (quorum:zones, quorum:spread).`;
}
