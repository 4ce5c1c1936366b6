// Forms the replica set. The agent does this and not the membership job, because the first user can be created only from inside the
// member's pod (the localhost exception). The job names the member in the cluster record, and waits there for the set's id.

import { UNFINISHED } from "../../../../pod/agent/admission";
import { isFormed } from "../../../../pod/record";
import { CODES, hasCode } from "../answers";
import { DATA, RESTORED } from "../plans";
import { IDENTITY, type Server } from "./server";

/** Makes the next steps, and resolves to whether there are more. A restart of the agent or of the server may come between any two. */
export async function continueForming(server: Server): Promise<boolean> {
    const { member } = server;
    if (!member.disk.has(UNFINISHED)) return false;
    const record = await member.readRecord();
    if (isFormed(record)) {
        member.disk.remove(UNFINISHED);
        return false;
    }
    const clusterId = record.forming === member.name && (await initiate(server));
    if (!clusterId) return true;
    if (member.disk.read(IDENTITY) !== clusterId) member.disk.write(IDENTITY, clusterId);
    member.disk.remove(`${DATA}/${RESTORED}`);
    if (record.clusterId !== clusterId) await member.writeRecord(record, { clusterId });
    return true;
}

/** Resolves to the set's id when it has a primary and its first user. */
async function initiate({ member, set }: Server): Promise<string | undefined> {
    const { name, pod, plan } = member;
    // Restored data has its users, and so no localhost exception.
    const isAnonymous = !member.disk.has(`${DATA}/${RESTORED}`);
    /** Unauthorized: an earlier attempt has created the first user. */
    const once = (command: Record<string, unknown>, codeIfDone: number, text: string) =>
        set.run({ member: name, isAnonymous }, command).then(
            () => member.log(text),
            (error: unknown) => {
                if (!hasCode(error, codeIfDone, CODES.Unauthorized)) throw error;
            },
        );
    const hello = await set.helloIfAny(name);
    if (hello?.isreplicaset) {
        const members = [{ _id: 0, host: set.hostOf(name), tags: { zone: plan.zone } }];
        await once(
            { replSetInitiate: { _id: pod.cluster.name, members } },
            CODES.AlreadyInitialized,
            `the replica set ${pod.cluster.name} is initiated on ${name}`,
        );
    }
    if (!hello?.isWritablePrimary) return undefined;
    await once(
        { createUser: "quorum", pwd: pod.password("admin-password"), roles: ["root"] },
        CODES.UserExists,
        "the first user is made, which closes the localhost exception",
    );
    return (await set.config(name)).settings.replicaSetId.toString();
}
