// Regular work that no failover waits for: certificates, scheduled events, binary logs, and the write Service of other zones.

import { readFileSync } from "node:fs";
import { errorNumber, type Sql, withOther } from "./connection";
import { localTarget } from "./decide/async";
import type { ClusterRecord } from "./decide/record";
import type { Space } from "./decide/seen";
import { includes, parseTransactions, type Transactions } from "./decide/transactions";
import type { RecordClient } from "./kubernetes";
import { messageOf } from "./log";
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

/** An event that replication has disabled. */
interface MarkedEvent {
    readonly schema: string;
    readonly name: string;
    readonly definer: string;
    readonly charset: string;
    readonly collation: string;
    readonly isDisabled: number;
}

const MARKED_EVENTS = `SELECT event_schema AS \`schema\`, event_name AS name, definer AS definer,
    character_set_client AS charset, collation_connection AS collation,
    (event_schema, event_name) IN (SELECT * FROM quorum.disabled_events) AS isDisabled
FROM information_schema.events WHERE status LIKE '%SIDE_DISABLED'`;

/** These statements update the list of disabled events, and write nothing when nothing has changed. */
const LIST_DISABLED = [
    `INSERT INTO quorum.disabled_events SELECT event_schema, event_name FROM information_schema.events
        WHERE status = 'DISABLED' AND (event_schema, event_name) NOT IN (SELECT * FROM quorum.disabled_events)`,
    `DELETE FROM quorum.disabled_events WHERE (event_schema, event_name) NOT IN
        (SELECT event_schema, event_name FROM information_schema.events WHERE status <> 'ENABLED')`,
];

/** The membership job has not created the list yet. */
const NO_SUCH_TABLE = 1146;

const quoted = (name: string): string => `\`${name.replaceAll("`", "``")}\``;

const nameOf = ({ schema, name }: MarkedEvent): string => `${quoted(schema)}.${quoted(name)}`;

/**
 * Whether a statement in the event's character set can name it. The driver sends UTF-8. In gbk or sjis, the last byte of such a character
 * takes the backtick after it, and the rest of the name would be read as SQL.
 */
const canName = ({ schema, name, definer, charset }: MarkedEvent): boolean =>
    charset.startsWith("utf8") || /^\p{ASCII}*$/u.test(schema + name + definer);

/** Seconds to wait for a schema change that runs. Further schema changes wait meanwhile, and the next round tries again. */
const LOCK_SECONDS = 1;

/**
 * Enables or disables the marked events. The lock keeps others from changing an event between the query and the statement. Otherwise the
 * application could replace the body of another account's event, and the agent would make that account its definer again.
 */
async function unmarkEvents(sql: Sql, member: string, say: Say): Promise<void> {
    await sql(`SET lock_wait_timeout=${LOCK_SECONDS}`);
    await sql("LOCK INSTANCE FOR BACKUP");
    try {
        say(`scheduled events run on ${member} from now on`);
        for (const event of (await sql<MarkedEvent>(MARKED_EVENTS)).filter(canName)) {
            const { definer, charset, collation, isDisabled } = event;
            // ALTER EVENT replaces the event's definer and character set by those of the session, so the statements name them.
            const at = definer.lastIndexOf("@");
            const account = `${quoted(definer.slice(0, at))}@${quoted(definer.slice(at + 1))}`;
            await sql(`SET character_set_client=${charset}, collation_connection=${collation}`);
            await sql(
                `ALTER DEFINER=${account} EVENT ${nameOf(event)} ${isDisabled ? "DISABLE" : "ENABLE"}`,
            ).catch((error: unknown) =>
                say(`event ${nameOf(event)} stays disabled: ${messageOf(error)}`),
            );
        }
    } finally {
        await sql("UNLOCK INSTANCE");
    }
}

/**
 * Lets scheduled events run on the primary. A server marks each replicated event as disabled, whether the event is enabled on the primary
 * or not (seen on 9.7.4; manual, "Replication of Invoked Features"). So the primary keeps a list of the events that are really disabled,
 * and the next primary enables all others. The list and these changes are replicated.
 */
export async function tendEvents(sql: Sql, member: string, say: Say): Promise<void> {
    const [own] = await sql<{ isReadOnly: number }>("SELECT @@global.read_only AS isReadOnly");
    if (own?.isReadOnly !== 0) return;
    try {
        const marked = await sql<MarkedEvent>(MARKED_EVENTS);
        for (const event of marked.filter((each) => !canName(each))) {
            say(
                `event ${nameOf(event)} stays disabled: its name or definer is not ASCII, and its client's character set was ${event.charset}`,
            );
        }
        if (marked.some(canName)) await unmarkEvents(sql, member, say);
        for (const statement of LIST_DISABLED) await sql(statement);
    } catch (error) {
        if (errorNumber(error) !== NO_SUCH_TABLE) throw error;
    }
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
