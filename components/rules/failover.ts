// What preview says about the entries `failover:MEMBER`. The membership job uses an entry until the cluster record lists it as used up
// (pod/jobs/procedure.ts). So these rules read the record too.

import { allowedBy } from "../specification/allowances";
import { engineOf } from "../engines";
import { memberNames, reviveSpec } from "./accept";
import { type Circumstances, type Compared, type Finding, found } from "./rule";

type State = Pick<Circumstances, "kind" | "completed" | "running">;

/** Every engine's job can give up disks when it takes data over. Only some can give up members of a cluster that runs. */
export const readsFailovers = ({ engine }: Compared, { kind }: State): boolean =>
    engineOf(engine).forcesFailover ?? (kind === "kept" || kind === "recordLost");

/** The planned members that an update has given up. Only they can have new writes afterwards, so only their entries are used up. */
const givenUpIn = (spec: Compared): string[] =>
    memberNames(spec).filter((member) => allowedBy("failover", spec.allowChanges).includes(member));

/** The entries that the job of this update may use. Without the running state, a completed update is known to have used up its entries. */
export function liveFailovers(old: Compared, wanted: Compared, state: State): string[] {
    const { completed, running } = state;
    const usedUp = running ? (running.record?.usedUp ?? []) : completed ? givenUpIn(old) : [];
    return wanted.allowChanges.filter((entry) =>
        allowedBy("failover", [entry]).some((member) => !usedUp.includes(member)),
    );
}

/** Announces the loss of writes. It refuses an entry of an earlier update that only the loss of the record would make valid again. */
export function failoverRule(old: Compared, wanted: Compared, state: State): Finding[] {
    if (!readsFailovers(wanted, state)) return [];
    const live = liveFailovers(old, wanted, state);
    const { record, reached } = state.running ?? {};
    const earlier = reached && !record ? givenUpIn(reviveSpec(reached.specification)) : [];
    const left = live.filter((entry) =>
        allowedBy("failover", [entry]).some((member) => earlier.includes(member)),
    );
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
