// Regular work that no failover waits for: certificates, binary logs, and the write Service of other zones.

import { readFileSync } from "node:fs";
import { type Sql, withOther } from "./connection";
import { localTarget } from "./decide/async";
import type { ClusterRecord } from "./decide/record";
import type { Space } from "./decide/seen";
import { includes, parseTransactions, type Transactions } from "./decide/transactions";
import type { RecordClient } from "./kubernetes";
import { addressOf, type Pod } from "./pod";
import { bytesOf, logsOf, serverOf } from "./queries";

type Say = (text: string) => void;

/** Returns a chore that makes the server load a renewed certificate. A new agent cannot know which one the server has, so it loads once. */
export function certificateLoader(pod: Pod): (sql: Sql, say: Say) => Promise<void> {
    let loaded: string | undefined;
    return async (sql, say) => {
        const mounted = ["node.crt", "ca.crt"]
            .map((file) => readFileSync(`${pod.folders.certificates}/${file}`, "utf8"))
            .join("");
        if (mounted === loaded) return;
        await sql("ALTER INSTANCE RELOAD TLS");
        loaded = mounted;
        say(`the server of ${pod.member} shows the newest certificate`);
    };
}

/** The share of the disk that binary logs may take. MySQL has no limit for their size, and the logs of one hour can fill a disk. */
const LOG_SHARE = 0.2;
/** With less than this share of the disk free, logs are removed although a member that is away needs them. That member is copied again. */
const LEAST_FREE = 0.1;

/** The transactions that each other member of the record has applied; `undefined` for a member that does not answer. */
export const appliedByOthers = (pod: Pod, { members }: ClusterRecord) =>
    Promise.all(
        members
            .filter((name) => name !== pod.member)
            .map((name) =>
                withOther(pod, name, (sql) => serverOf(sql, pod)).then(
                    ({ executed }) => executed,
                    () => undefined,
                ),
            ),
    );

/** Removes the oldest binary logs while all together take more than their share. Every member must have applied a file before that. */
export async function boundBinaryLogs(
    sql: Sql,
    { free, size }: Space,
    askOthers: () => Promise<readonly (Transactions | undefined)[]>,
    say: Say,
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
export async function mirrorAddress(
    pod: Pod,
    [remote, local]: readonly [RecordClient, RecordClient],
    say: Say,
): Promise<void> {
    const record = await remote.read();
    const target = localTarget(record, pod.member);
    if (target === undefined) return;
    const address = target === "own pod" ? pod.ip : await addressOf(pod, record.primary);
    const here = await local.read();
    if (here.address === address) return;
    await local.write(here, { address });
    say(`in this Kubernetes cluster writes go to ${address}`);
}
