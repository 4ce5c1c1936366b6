// The steps of a major upgrade in place. The job asks for it in the cluster record, and the members' agents do it.
//
//   check       The cluster runs. The primary tries the upgrade with the catalogue alone.
//   stop        The primary stops. No replica is promoted from now on.
//   convert     The primary runs pg_upgrade. The replicas stop at its last checkpoint.
//   link        Each replica links its own files into a copy of the new catalogue. A majority confirms one write, without any client.
//   committed   The new data is the cluster's. The members start with it, and the leader rebuilds indexes and updates extensions.
//   done        That has ended. If it has left notes, the job asks for another try by writing `committed` again.
//
// Until `committed` no table of the old data has changed, on any member. So anyone may write `failed` instead, and the members start with
// the old data. The API server accepts only one of these two writes.

import type { Changes, ClusterRecord, MajorUpgrade } from "../../../../pod/record";

/** The seconds between two signs of life of a member, and the seconds without one after which the others end the upgrade. */
export const BEAT_SECONDS = 5;
export const SILENT_SECONDS = 30;

const UNDECIDED = ["check", "stop", "convert", "link"] as const;
type Undecided = MajorUpgrade & { readonly step: (typeof UNDECIDED)[number] };

export const isUndecided = (upgrade: MajorUpgrade | undefined): upgrade is Undecided =>
    UNDECIDED.some((step) => step === upgrade?.step);

/** Whether no member may accept writes. */
export const stopsWrites = ({ upgrade }: ClusterRecord): boolean =>
    isUndecided(upgrade) && upgrade.step !== "check";

/** The most characters of a reason. All annotations of an object together may have 256 KiB. */
const REASON_LENGTH = 3000;

/** The change that ends an attempt, unless it is decided already. */
export const failed =
    ({ attempt }: MajorUpgrade, reason: string) =>
    ({ upgrade }: ClusterRecord): Changes =>
        isUndecided(upgrade) && upgrade.attempt === attempt
            ? { upgrade: { ...upgrade, step: "failed", notes: [reason.slice(0, REASON_LENGTH)] } }
            : {};

/** Returns a function that is given each reading of the upgrade. It says why the upgrade must end, once a member is silent. */
export function silenceWatch(members: readonly string[], now: () => number) {
    const last = new Map<string, { readonly beat: number | undefined; readonly at: number }>();
    return ({ beats }: MajorUpgrade): string | undefined => {
        const silent = members.filter((member) => {
            const seen = last.get(member);
            if (seen && seen.beat === beats[member]) return now() >= seen.at + SILENT_SECONDS;
            last.set(member, { beat: beats[member], at: now() });
            return false;
        });
        return silent.length === 0
            ? undefined
            : `${silent.join(", ")} gave no sign of life for ${SILENT_SECONDS} s`;
    };
}
