// What the loss of one zone would do to a cluster.

import { LEAST_REDUNDANT, MAIN_ROLE, planOf } from "../plan/topology";

/** The sentence about a cluster that survives the loss of a member, but not that of a zone. */
export function zoneLossOf(spec: Parameters<typeof planOf>[0]): string[] {
    const { zones, replicas } = spec;
    if (zones.length === 0 || zones.length >= LEAST_REDUNDANT || replicas < LEAST_REDUNDANT)
        return [];
    const members = planOf(spec).ofRole(MAIN_ROLE);
    const { zone } = members[0]!;
    const count = members.filter((member) => member.zone === zone).length;
    return [
        `zone ${zone} has ${count} of the ${replicas} members, so the loss of that zone can stop writes. ` +
            `To survive it, the members need ${LEAST_REDUNDANT} zones (quorum:zones).`,
    ];
}
