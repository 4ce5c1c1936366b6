// The agent's commands for people. Each resolves to its answer. The member's server need not be running.

import { podOf } from "../../../../plan/names";
import { Refused } from "../../../../pod/log";
import { isFormed } from "../../../../pod/record";
import { hasOldData, request, REQUEST_SECONDS, withdraw } from "./disk";
import type { OwnServer } from "./own-server";

const restartOf = ({ member }: OwnServer): string =>
    `kubectl --namespace ${member.pod.cluster.namespace} delete pod ${podOf(member.name)}`;

/** Requests a new copy of this member's data. */
export async function copyAnew(own: OwnServer): Promise<string> {
    const { name, plan } = own.member;
    const record = await own.member.readRecord();
    const { primary } = record;
    if (primary === name)
        throw new Refused(`${name} leads. Name another one with quorum:primary first.`);
    const source = await own.servers.stateOf(primary).catch(() => undefined);
    if (!isFormed(record) || source?.cluster !== record.clusterId) {
        throw new Refused(
            `the primary (${primary || "none"}) does not answer, or has no data: there is no server to copy from. Repeat the command when a primary runs`,
        );
    }
    await request(plan.disk, "copy-anew");
    return (
        `The data of ${name} will be deleted and replaced by a copy from ${primary}, if its pod or its container mysql restarts ` +
        `within ${REQUEST_SECONDS / 60} minutes: ${restartOf(own)}\nThe command keep-data takes this back.`
    );
}

/** Takes that request back. */
export async function keepData(own: OwnServer): Promise<string> {
    const { name, plan } = own.member;
    const wasPending = await withdraw(plan.disk, "copy-anew");
    if (await hasOldData(plan.disk)) {
        await request(plan.disk, "keep-data");
        return `${name} gets its previous data back when its pod restarts: ${restartOf(own)}`;
    }
    if (wasPending) return `${name} keeps its data.`;
    throw new Refused(`${name} has no request for a new copy, and no previous data on its disk`);
}
