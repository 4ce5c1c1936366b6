// What preview says about the entries `failover:MEMBER`. The membership job uses an entry until the cluster record lists it as used up
// (pod/jobs/procedure.ts). So these rules read the record too.

import { allowedBy } from "../specification/allowances";
import { engineOf } from "../engines";
import { reviveSpec } from "./accept";
import { type Circumstances, type Compared, type Finding, found } from "./rule";

type State = Pick<Circumstances, "completed" | "running">;

/** The entries that the job of this update may use. Without the running state, a completed update is known to have used up its entries. */
export function liveFailovers(old: Compared, wanted: Compared, state: State): string[] {
    const { completed, running } = state;
    const usedUp = running
        ? (running.record?.usedUp ?? [])
        : allowedBy("failover", completed ? old.allowChanges : []);
    return wanted.allowChanges.filter((entry) =>
        allowedBy("failover", [entry]).some((member) => !usedUp.includes(member)),
    );
}

/** Announces the loss of writes. It refuses an entry of an earlier update that only the loss of the record would make valid again. */
export function failoverRule(old: Compared, wanted: Compared, state: State): Finding[] {
    if (!engineOf(wanted.engine).forcesFailover) return [];
    const live = liveFailovers(old, wanted, state);
    const { record, reached } = state.running ?? {};
    const earlier = reached && !record ? reviveSpec(reached.specification).allowChanges : [];
    const left = live.filter((entry) => earlier.includes(entry));
    const change = { path: "allowChanges", old: old.allowChanges, new: wanted.allowChanges };
    return found(
        left.length > 0 && {
            ...change,
            severity: "refused",
            reason:
                `${left.join(" and ")} was for an earlier update. The cluster record that says so is gone, and the entry could give up ` +
                "new writes: take it out. If the job then asks for it, add it again.",
        },
        live.length > 0 && {
            ...change,
            severity: "announced",
            reason:
                `${live.join(" and ")} allows the update to give up members: WRITES THAT ONLY THEY HAVE ARE LOST. ` +
                "Make sure that their servers are off, so that no client goes on writing to them.",
        },
    );
}
