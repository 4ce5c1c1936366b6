// A member that was away for so long that the others no longer have the operations that it lacks (`tooStale`).

import { podOf } from "../../../plan/names";
import type { Pod } from "../../../pod/pod";
import { entryOf, type Status } from "./answers";
import { DATA, DISK } from "./plans";
import type { ReplicaSet } from "./replica-set";

export const TOO_STALE = "was away for longer than the oplog reaches and cannot catch up by itself";

export function remedyOfStale({ cluster }: Pod, member: string): string {
    const kubectl = `kubectl --namespace ${cluster.namespace}`;
    return (
        "Remove its data, and it copies everything: " +
        `${kubectl} exec ${podOf(member)} --container mongodb -- rm -rf ${DISK}/${DATA}; ${kubectl} delete pod ${podOf(member)}`
    );
}

/** Only the member itself knows. `status` is the primary's. Rejects if the member does not answer. */
export const isTooStale = async (
    set: ReplicaSet,
    status: Status,
    member: string,
): Promise<boolean> =>
    entryOf(status, member)?.stateStr === "RECOVERING" &&
    (await set.status(member)).tooStale === true;
