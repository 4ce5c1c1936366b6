// Removal of the whole database (`pulumi destroy`), as the members see it.
//
// When one member stops, the others elect a leader and accept writes. If all members stop one after another, that would be a series of
// failovers: each disk would end with a different history, and the last member alone could acknowledge writes. So the first member that
// stops closes the database for writes, and all members receive every acknowledged write before any of them ends.
//
// A member knows by two facts together that the database is being removed: its own StatefulSet is being deleted, and so is the CronJob of
// the client pod. Pulumi deletes in the reverse order of creation, and creates that CronJob after all members. The CronJob stays when a
// member restarts, when its node is drained, and when the member is retired.

import { messageOf } from "../log";
import type { ClusterRecord } from "../record";
import type { Member } from "./member";

/** Whether the API server says that Kubernetes will not start this member again. Without an answer it is false. */
export const isEnding = ({ pod, name }: Member): Promise<boolean> =>
    pod.local.find("statefulsets", name).then(
        (set) => !set || set.metadata.deletionTimestamp !== undefined || set.spec.replicas === 0,
        () => false,
    );

/** Whether the API server says that this member's next pod differs from the present one. Without an answer it is false. */
export const hasNewPod = ({ pod, name }: Member): Promise<boolean> =>
    pod.local.find("statefulsets", name).then(
        (set) => set?.status?.updateRevision !== set?.status?.currentRevision,
        () => false,
    );

async function isBeingRemoved(member: Member): Promise<boolean> {
    const { home, names } = member.pod;
    if (!(await isEnding(member))) return false;
    return home.find("cronjobs", names.client).then(
        (client) => !client || client.metadata.deletionTimestamp !== undefined,
        () => false,
    );
}

/**
 * If the whole database is being removed, marks it in the record as closed, and removes the address of the write Service. No member writes
 * an address until the membership job of a later update opens the database again.
 *
 * Resolves to the record of the closed database, or to `undefined` if this member only stops by itself.
 */
export async function closeIfRemoved(member: Member): Promise<ClusterRecord | undefined> {
    const now = `${Math.floor(Date.now() / 1000)}`;
    try {
        const first = await member.changeRecord(() => ({}));
        if (first.closing !== "") return first;
        if (!(await isBeingRemoved(member))) return undefined;
        member.log(`the whole database is being removed: ${member.name} closes it for writes`);
        return await member.changeRecord(({ closing }) =>
            closing === "" ? { closing: now, address: "" } : {},
        );
    } catch (error) {
        member.log(
            `${member.name} stops without closing the database for writes: ${messageOf(error)}`,
        );
        return undefined;
    }
}
