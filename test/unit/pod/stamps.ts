// Stamps for tests, of the cluster "7" with three members.
import type { Disk, Epoch } from "../../../components/pod/stamp.js";
import { A, B, C } from "./scene.js";

export const EPOCH: Epoch = {
    cluster: "7",
    number: 5,
    members: { [A]: 0, [B]: 0, [C]: 0 },
    isSettled: true,
};

/** The epoch after the first member was given up. */
export const GIVEN_UP: Epoch = { ...EPOCH, number: 6, members: { ...EPOCH.members, [A]: 6 } };

/** What the record says about a member's own disk, whose data is from the first epoch. */
export function diskOf(member: string, epoch = EPOCH): Disk {
    const volume = `volume-of-${member}`;
    return { volume, stamp: { member, volume, since: 0, epoch } };
}

/** The file as it is on disks. Its form changes only with its number. */
export const stampFile = (member: string, volume = `volume-of-${member}`): string =>
    `{"format":1,"member":"${member}","volume":"${volume}","since":0,"epoch":{"cluster":"7","number":5,"members":{"${A}":0,"${B}":0,"${C}":0},"isSettled":true}}`;
