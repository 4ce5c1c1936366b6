// Admission: decides by the cluster record whether a member may take part with the data on its disk. A member that may not is *closed*.
// Together with jobs/procedure.ts this keeps two promises: a cluster is formed once, and the data of a retired member never comes back.
//
// A database that must run before it is admitted, read-only, is kept closed by its own verbs. They use the same `exclusion`.

import { messageOf } from "../log";
import { type ClusterRecord, exclusion, isFormed } from "../record";
import { mayUseDisk } from "./counting";
import type { Member } from "./member";
import { endTurn } from "./turns";
import type { DataVerbs, DiskVerbs } from "./verbs";

/** The file with `CLUSTER/MEMBER` of the first member that used the disk. */
const OWNER = "quorum-member";
/** The file with the number of the return for which the disk was emptied last. */
const RETURNED = "quorum-returned";
/** This file exists while the member forms the cluster. Until it is removed, the data may be incomplete. */
export const UNFINISHED = "quorum-forming";

/** Resolves when the disk is this member's own, and can be written. A disk belongs to the first member that used it. */
export async function checkOwner(member: Member): Promise<void> {
    const own = `${member.pod.cluster.name}/${member.name}`;
    for (;;) {
        try {
            // An empty file is from a first start on a full disk.
            const owner = member.disk.read(OWNER) || own;
            if (owner === own) {
                member.disk.write(OWNER, own);
                return;
            }
            await member.waitBecause(
                `was given the disk of ${owner}: it is not started`,
                "Give it its own disk, or an empty one",
            );
        } catch (error) {
            await member.waitBecause(
                `cannot write to its disk (${messageOf(error)}): it is not started`,
                "Give the disk room (quorum:storage.size), or remove the files that another engine has left there",
            );
        }
    }
}

export interface Admitted {
    /** Whether this member must form the cluster. */
    readonly forms: boolean;
    /** The version of the record that has admitted it. */
    readonly record: ClusterRecord;
}

/** Resolves when the database may start. */
export async function awaitAdmission(member: Member, verbs: DiskVerbs): Promise<Admitted> {
    for (;;) {
        const record = await member.readRecord().catch(() => undefined);
        const verdict = record
            ? await admit(member, verbs, record)
            : await wait(member, "cannot read the cluster record");
        if (record && verdict !== "not yet") {
            await endTurn(member, record);
            return { forms: verdict === "forms", record };
        }
    }
}

type Verdict = "starts" | "forms" | "not yet";

const wait = (member: Member, reason: string, remedy?: string): Promise<Verdict> =>
    member.waitBecause(reason, remedy).then(() => "not yet");

const startsIf = (condition: boolean): Verdict => (condition ? "starts" : "not yet");

async function admit(member: Member, verbs: DiskVerbs, record: ClusterRecord): Promise<Verdict> {
    const excluded = exclusion(record, member.name);
    if (excluded !== undefined) return wait(member, excluded);
    const number = record.returning[member.name];
    if (number !== undefined && member.disk.read(RETURNED) !== number) {
        member.log(`${member.name} was retired and comes back: its old data is removed`);
        await verbs.emptyDisk();
        member.disk.write(RETURNED, number);
        return "not yet";
    }
    if (verbs.startsUnformed) return startsIf((await verbs.mayStart?.(record)) ?? true);
    if (!(await mayUseDisk(member, verbs, record))) return "not yet";
    return isFormed(record) ? join(member, verbs, record) : form(member, verbs, record);
}

async function join(member: Member, verbs: DataVerbs, record: ClusterRecord): Promise<Verdict> {
    member.disk.remove(UNFINISHED);
    if (!(await verbs.hasData())) return startsIf((await verbs.mayCopy?.(record)) ?? true);
    const found = await verbs.clusterOfData();
    if (found === record.clusterId) return "starts";
    await reportFound(member, record, found);
    return wait(
        member,
        `holds data of cluster ${found}, and this cluster is ${record.clusterId}: it stays closed. Its disk is left as it is`,
        "Save that data if it is needed, and give the member an empty disk",
    );
}

async function form(member: Member, verbs: DataVerbs, record: ClusterRecord): Promise<Verdict> {
    const hasData = await verbs.hasData();
    if (record.forming === member.name && (!hasData || member.disk.has(UNFINISHED))) {
        member.disk.write(UNFINISHED, "");
        if ((await verbs.resumeForming?.()) ?? true) return "forms";
        return wait(member, "cannot go on with forming the cluster yet");
    }
    if (hasData) {
        const found = await verbs.clusterOfData();
        await reportFound(member, record, found);
        return wait(
            member,
            `holds data of cluster ${found}, of an earlier stack, and waits to be taken over`,
        );
    }
    if (record.isAdopting) await reportFound(member, record, "");
    return wait(member, "waits for the cluster to be formed");
}

/** Tells the membership job which cluster's data is on the disk; `clusterId` is empty for an empty disk. The next round repeats a failed write. */
export async function reportFound(
    member: Member,
    record: ClusterRecord,
    clusterId: string,
): Promise<void> {
    if (record.found[member.name] === clusterId) return;
    const found = { ...record.found, [member.name]: clusterId };
    await member.writeRecord(record, { found }).catch(() => undefined);
}
