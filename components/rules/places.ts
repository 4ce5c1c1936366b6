// Zones and spread for a configuration that does not set them. A new cluster gets zones and spread that fit the nodes, and
// keeps them.

import type { Problem } from "../specification/problems";
import { type ClusterSpecInput, type CompleteSpec, isZoneName } from "../specification/spec";
import type { Wording } from "../specification/wording";
import { planOf, zonesOf } from "../plan/topology";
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
 * with. If the configuration names no zones, Quorum chooses them. This choice stays when nodes are added or removed: it is
 * stored in the cluster record, and in the result of the last completed update.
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
    const places =
        (running && chosenBefore(running)) ??
        (running?.inventory && chooseFrom(running.inventory, spec));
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

/** Number of members of the smallest cluster that survives the loss of one. */
const LEAST_CLUSTER = 3;

function chooseFrom(inventory: NonNullable<Running["inventory"]>, spec: CompleteSpec): Places {
    // A login for a single namespace cannot list nodes. With these values, members find a place in every cluster.
    if (inventory.nodes === undefined) {
        return { zones: [], spread: "preferred" };
    }
    const nodes = usableNodes(inventory.nodes, spec);
    const found = [...new Set(nodes.map(({ zone }) => zone))].sort();
    const isZoned = found.every((zone) => zone !== undefined && isZoneName(zone));
    const zones = isZoned ? (found as string[]).slice(0, spec.replicas) : [];
    // One member on a laptop may later grow to three members there.
    const replicas = zones.length === 0 ? Math.max(spec.replicas, LEAST_CLUSTER) : spec.replicas;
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
        spec.replicas === 1
            ? `more members would be spread ${where}`
            : `members are spread ${where}`;
    return `${place}, ${sharing}. This follows from the nodes that Kubernetes has now, and stays (quorum:zones, quorum:spread).`;
}
