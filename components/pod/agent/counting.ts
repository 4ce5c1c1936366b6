// What happens to a disk that does not count (../stamp.ts). Its server stays closed, and its data stays until the cluster runs without it.
// Then the member copies the data like one that has lost its disk. Nothing tells an exact copy from an older one, so only a person can
// let a copy count, also if all disks are copies.

import { messageOf } from "../log";
import { type ClusterRecord, exclusion } from "../record";
import { trustCommand } from "../stamp";
import type { Member } from "./member";
import type { Observer } from "./observer";
import type { Flaw } from "./stamp";
import type { StampVerbs } from "./verbs";

/** The age of the record at which an agent reads it for a new epoch, in seconds: at rest, and while a job waits for stamps. */
const RECORD_SECONDS = { atRest: 4, inChange: 1 };
/** The age up to which a view of the server says whether it takes part, in seconds. The report looks more often. */
const VIEW_SECONDS = 5;

const REASONS: Readonly<Record<Flaw, string>> = {
    outdated: "has data from before it was retired or given up",
    copy: "has a copy of its disk, which may lack writes that it has acknowledged",
};

/** One attempt before a start. Resolves to whether the disk counts, or is empty. Otherwise the caller tries again, with a newer record. */
export async function mayUseDisk(
    member: Member,
    verbs: StampVerbs,
    record: ClusterRecord,
): Promise<boolean> {
    const { stamp, name } = member;
    let flaw: Flaw | undefined;
    try {
        stamp.read(await verbs.hasData());
        if ((await stamp.update(record)) !== record) return false;
        flaw = stamp.flawIn(record);
    } catch (error) {
        await member.waitBecause(`cannot check its disk: ${messageOf(error)}`);
        return false;
    }
    if (flaw === undefined || exclusion(record, name) !== undefined) return true;
    if (!(await verbs.hasPrimary(record).catch(() => false))) {
        await member.waitBecause(
            `${REASONS[flaw]}: it stays closed until it can copy the data from a primary`,
            `Get the other members running, with their own disks. Only if this disk has the newest data: ${trustCommand(member.pod.cluster.namespace, name)}`,
        );
        return false;
    }
    member.log(`${name} ${REASONS[flaw]}: its data is replaced by that of the primary`);
    await verbs.emptyDisk();
    return false;
}

/** One round of an agent: it keeps the stamp current, and stops a server whose disk no longer counts. */
export async function tendStamp(member: Member, observer: Pick<Observer, "view">): Promise<void> {
    const { pod, name } = member;
    const age = RECORD_SECONDS[member.record.epoch?.isSettled === false ? "inChange" : "atRest"];
    const seen =
        pod.clock.now() - member.recordReadAt < age ? member.record : await member.readRecord();
    const { server } = await observer.view(VIEW_SECONDS);
    const record = await member.stamp.update(seen, server?.counts);
    const flaw = server && !member.awaitsStart && member.stamp.flawIn(record);
    if (!flaw || exclusion(record, name) !== undefined) return;
    member.log(`${name} ${REASONS[flaw]}: its server is stopped`);
    await member.endContainer();
}
