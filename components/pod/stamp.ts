// What a disk says about itself: its stamp. Agents write stamps (agent/stamp.ts), and the membership job writes epochs (jobs/epochs.ts).
//
// A disk counts only if its stamp is current and was written on this very volume. A cluster without a record opens only when enough
// members of the newest stamp have answered (jobs/adoption.ts).

import { podOf } from "../plan/names";
import { PATHS } from "./paths";

/** Who may have acknowledged writes. The cluster record has the newest epoch, and each stamp has a copy. */
export interface Epoch {
    /** The identity of the cluster in its first epoch. */
    readonly cluster: string;
    /** The time of the change in seconds since 1970, and more than the previous number. So a lost record cannot make it repeat. */
    readonly number: number;
    /** Member -> the number of the epoch in which it was added, or given up last. Data from before that is outdated. */
    readonly members: Readonly<Record<string, number>>;
    /** False while members join or leave. No majority is known to have every write then. */
    readonly isSettled: boolean;
}

export interface Stamp {
    readonly member: string;
    /** The identity of the volume on which this stamp was written. */
    readonly volume: string;
    /** The member's number in {@link Epoch.members} when its data began. */
    readonly since: number;
    /** The newest epoch that the member has seen. */
    readonly epoch: Epoch;
    /** The server that was started last (agent/version.ts). Left out where the data itself chooses the server. */
    readonly version?: string | undefined;
}

/** What an agent has said in the record about its disk. Both are left out for a disk without a stamp. */
export interface Disk {
    /** The volume that is mounted now. */
    readonly volume?: string | undefined;
    readonly stamp?: Stamp | undefined;
}

/** The fields of the cluster record about stamps (record.ts). */
interface Stamps {
    readonly epoch: Epoch | undefined;
    readonly disks: Readonly<Partial<Record<string, Disk>>>;
    readonly volumes: Readonly<Partial<Record<string, string>>>;
}

export const membersOf = (epoch: Epoch | undefined): string[] => Object.keys(epoch?.members ?? {});

/** A stamp of another cluster says nothing about this one. */
export const stampIn = ({ cluster }: Epoch, disk: Disk | undefined): Stamp | undefined =>
    disk?.stamp?.epoch.cluster === cluster ? disk.stamp : undefined;

/** Whether the member was retired or given up since its data began. The cluster may have gone on with another history. */
export const isOutdated = ({ members }: Epoch, { member, since }: Stamp): boolean =>
    since < (members[member] ?? Infinity);

/**
 * Whether the disk is not the one that the member had last: a restored snapshot, a clone, or the directory on an earlier node. It may lack
 * writes that the member has acknowledged.
 */
export const isCopy = ({ volumes }: Stamps, { volume, stamp }: Disk): boolean =>
    stamp !== undefined && volume !== (volumes[stamp.member] ?? stamp.volume);

/** The command by which a person lets a disk count. */
export const trustCommand = (namespace: string, member: string): string =>
    `kubectl --namespace ${namespace} exec ${podOf(member)} --container agent -- node ${PATHS.program}/agent.js trust-disk`;

/** The newest epoch of the cluster whose data these members hold; `undefined` if none of them has a stamp. */
export function newestEpoch(record: Stamps, holders: readonly string[]): Epoch | undefined {
    const newestOf = (epochs: readonly (Epoch | undefined)[]) =>
        epochs.filter((each) => each !== undefined).sort((a, b) => b.number - a.number)[0];
    const own = newestOf(holders.map((member) => record.disks[member]?.stamp?.epoch));
    const all = [record.epoch, ...Object.values(record.disks).map((disk) => disk?.stamp?.epoch)];
    return newestOf(all.filter((epoch) => epoch?.cluster === own?.cluster));
}
