// Regular work that no failover waits for: certificates, binary logs, and the write Service of other zones.

import type { Space } from "../../../../pod/agent/disk";
import type { Member } from "../../../../pod/agent/member";
import type { Log } from "../../../../pod/log";
import { hasValues, RecordClient } from "../../../../pod/record";
import type { Sql } from "../sql";
import { bytesOf, logsOf } from "../queries";
import type { Servers } from "../servers";
import { includes, parseTransactions, type Transactions } from "../transactions";
import { localTarget } from "./decide/async";

/** Returns a chore that makes the server load a renewed certificate. A new agent cannot know which one the server has, so it loads once. */
export function certificateLoader({ pod, name }: Member): (sql: Sql, say: Log) => Promise<void> {
    let loaded: string | undefined;
    return async (sql, say) => {
        const mounted = pod.certificate("node.crt") + pod.certificate("ca.crt");
        if (mounted === loaded) return;
        await sql("ALTER INSTANCE RELOAD TLS");
        loaded = mounted;
        say(`the server of ${name} shows the newest certificate`);
    };
}

/** The share of the disk that binary logs may take. MySQL has no limit for their size, and the logs of one hour can fill a disk. */
const LOG_SHARE = 0.2;
/** With less than this share of the disk free, logs are removed although a member that is away needs them. That member is copied again. */
const LEAST_FREE = 0.1;

/** The transactions that each other member has applied; `undefined` for a member that does not answer. */
type Applied = readonly (Transactions | undefined)[];

/** Removes the oldest binary logs while all together take more than their share. Every member must have applied a file before that. */
export async function boundBinaryLogs(
    sql: Sql,
    { free, size }: Space,
    askOthers: () => Promise<Applied>,
    say: Log,
): Promise<void> {
    const logs = await logsOf(sql);
    const isTooMuch = (first: number) => bytesOf(logs.slice(first)) > size * LOG_SHARE;
    if (!isTooMuch(0)) return;
    // Only whole files can be removed, and not the current one.
    if (logs.length === 1) {
        await sql("FLUSH BINARY LOGS");
        return;
    }
    const others = await askOthers();
    const isUrgent = free < size * LEAST_FREE;
    for (let oldest = 0; oldest + 1 < logs.length && isTooMuch(oldest); oldest++) {
        const next = logs[oldest + 1]!.name;
        const events = await sql<{ Event_type: string; Info: string }>(
            `SHOW BINLOG EVENTS IN '${next}' LIMIT 2`,
        );
        const before = events.find((event) => event.Event_type === "Previous_gtids")?.Info;
        const isSpared = (applied: Transactions | undefined) =>
            applied ? includes(applied, parseTransactions(before!)) : isUrgent;
        if (before === undefined || !others.every(isSpared)) return;
        say(
            `binary logs take more than ${LOG_SHARE * 100} % of the disk: ${logs[oldest]!.name} is removed`,
        );
        // The server keeps a file that is being read, and only warns. A later round removes it.
        await sql(`PURGE BINARY LOGS TO '${next}'`);
    }
}

/** Writes the address behind the write Service of a Kubernetes cluster without the record. While the record cannot be read, it stays. */
export async function mirrorAddress(member: Member, servers: Servers, say: Log): Promise<void> {
    const { pod, name, ip } = member;
    const record = await pod.records.read();
    const target = localTarget(record, name);
    if (target === undefined) return;
    const endpoint =
        target === "own pod"
            ? { address: ip, target: await member.asTarget() }
            : { address: await servers.addressOf(record.primary) };
    const local = new RecordClient(pod.local, pod.names.record);
    const here = await local.read();
    if (hasValues(here, endpoint)) return;
    await local.write(here, endpoint);
    say(`in this Kubernetes cluster writes go to ${endpoint.address}`);
}
