// Scheduled events run on the primary, and nowhere else.

import { type Log, messageOf } from "../../../../pod/log";
import { errorNumber, quoteName, runAll, type Sql } from "../sql";
import { LIST_DISABLED_EVENTS } from "../statements";
import { originOf } from "./origin";

/** An event that replication has disabled. */
interface MarkedEvent {
    readonly schema: string;
    readonly name: string;
    readonly definer: string;
    readonly charset: string;
    readonly collation: string;
    readonly isDisabled: number;
    /** Whether its definer has SYSTEM_USER, as root has. No applier may change such an event. */
    readonly isProtected?: number;
}

const MARKED_EVENTS = `SELECT event_schema AS \`schema\`, event_name AS name, definer AS definer,
    character_set_client AS charset, collation_connection AS collation,
    (event_schema, event_name) IN (SELECT * FROM quorum.disabled_events) AS isDisabled,
    CAST(definer AS BINARY) IN (SELECT CONCAT(user, '@', host) FROM mysql.global_grants WHERE priv = 'SYSTEM_USER') AS isProtected
FROM information_schema.events WHERE status LIKE '%SIDE_DISABLED'`;

/**
 * The marked events that were created or changed after the previous primary has listed them: that statement may have disabled them. The
 * row without a name says that an agent keeps the list of enabled events. Those of earlier releases do not.
 */
const DOUBTFUL_EVENTS = `SELECT event_schema AS \`schema\`, event_name AS name FROM information_schema.events e
WHERE status LIKE '%SIDE_DISABLED' AND (event_schema, event_name) NOT IN (SELECT * FROM quorum.disabled_events)
    AND EXISTS (SELECT 1 FROM quorum.enabled_events WHERE event_name = '')
    AND NOT EXISTS (SELECT 1 FROM quorum.enabled_events l
        WHERE (l.event_schema, l.event_name) = (e.event_schema, e.event_name) AND altered >= last_altered)`;

/** These statements update both lists, and write nothing when nothing has changed. An event may change again in the present second. */
const LIST_EVENTS = [
    LIST_DISABLED_EVENTS,
    `DELETE FROM quorum.disabled_events WHERE (event_schema, event_name) NOT IN
        (SELECT event_schema, event_name FROM information_schema.events WHERE status <> 'ENABLED')`,
    `INSERT INTO quorum.enabled_events SELECT * FROM (SELECT event_schema, event_name, last_altered FROM information_schema.events
        WHERE status = 'ENABLED' AND last_altered < NOW() UNION ALL SELECT '', '', '2000-01-01') found ON DUPLICATE KEY UPDATE altered = last_altered`,
    `DELETE FROM quorum.enabled_events WHERE event_name <> '' AND (event_schema, event_name) NOT IN
        (SELECT event_schema, event_name FROM information_schema.events WHERE status <> 'DISABLED')`,
];

const HAS_FRESH_CHANGE =
    "SELECT 1 FROM information_schema.events WHERE status = 'ENABLED' AND last_altered = NOW()";

/** The membership job has not created the list yet. */
const NO_SUCH_TABLE = 1146;

const nameOf = ({ schema, name }: Pick<MarkedEvent, "schema" | "name">): string =>
    `${quoteName(schema)}.${quoteName(name)}`;

/** ALTER EVENT replaces the event's definer and character set by those of the session, so the statements name them. */
export function eventAlterations(event: MarkedEvent): [setting: string, alteration: string] {
    const { definer, charset, collation, isDisabled } = event;
    const at = definer.lastIndexOf("@");
    const account = `${quoteName(definer.slice(0, at))}@${quoteName(definer.slice(at + 1))}`;
    return [
        `SET character_set_client=${charset}, collation_connection=${collation}`,
        `ALTER DEFINER=${account} EVENT ${nameOf(event)} ${isDisabled ? "DISABLE" : "ENABLE"}`,
    ];
}

/**
 * Whether a statement in the event's character set can name it. The driver sends UTF-8. In gbk or sjis, the last byte of such a character
 * takes the backtick after it, and the rest of the name would be read as SQL.
 */
export const canName = ({ schema, name, definer, charset }: MarkedEvent): boolean =>
    charset.startsWith("utf8") || /^\p{ASCII}*$/u.test(schema + name + definer);

/** The marked events whose real state is known. The status names the others. */
async function knownEvents(sql: Sql): Promise<MarkedEvent[]> {
    const marked = await sql<MarkedEvent>(MARKED_EVENTS);
    if (marked.length === 0) return [];
    const doubtful = await sql<MarkedEvent>(DOUBTFUL_EVENTS).catch((error: unknown) => {
        if (errorNumber(error) !== NO_SUCH_TABLE) throw error;
        return [];
    });
    const names = new Set(doubtful.map(nameOf));
    return marked.filter((event) => !names.has(nameOf(event)));
}

/** Seconds to wait for a schema change that runs. Further schema changes wait meanwhile, and the next round tries again. */
const LOCK_SECONDS = 1;

/**
 * Enables or disables the marked events. The lock keeps others from changing an event between the query and the statement. Otherwise the
 * application could replace the body of another account's event, and the agent would make that account its definer again.
 */
async function unmarkEvents(sql: Sql, member: string, say: Log): Promise<void> {
    await sql(`SET lock_wait_timeout=${LOCK_SECONDS}`);
    await sql("LOCK INSTANCE FOR BACKUP");
    try {
        say(`scheduled events run on ${member} from now on`);
        for (const event of (await knownEvents(sql)).filter(canName)) {
            const [setting, alteration] = eventAlterations(event);
            await sql(`${setting}, sql_log_bin=${event.isProtected ? "OFF" : "ON"}`);
            await sql(alteration).catch((error: unknown) =>
                say(
                    `event ${nameOf(event)} stays disabled: ${messageOf(error)}. Its definer can run ALTER EVENT ... ENABLE`,
                ),
            );
        }
    } finally {
        await sql("UNLOCK INSTANCE");
        await sql("SET sql_log_bin=ON");
    }
}

/** Updates the lists from which the next primary learns the events' real state. */
export async function listEvents(sql: Sql): Promise<void> {
    if ((await sql(HAS_FRESH_CHANGE)).length > 0) await sql("DO SLEEP(1)");
    await runAll(sql, LIST_EVENTS);
}

/**
 * Lets scheduled events run on the primary. A server marks each replicated event as disabled, whether the event is enabled on the primary
 * or not (seen on 9.7.4; manual, "Replication of Invoked Features"). So the primary lists the events that are really disabled and
 * enabled, and the next primary gives them that state. The lists and these changes are replicated.
 */
export async function tendEvents(sql: Sql, member: string, say: Log): Promise<void> {
    const [own] = await sql<{ isReadOnly: number }>("SELECT @@global.read_only AS isReadOnly");
    // While the cluster follows another server, the events run there.
    if (own?.isReadOnly !== 0 || (await originOf(sql))) return;
    try {
        const marked = await knownEvents(sql);
        for (const event of marked.filter((each) => !canName(each))) {
            say(
                `event ${nameOf(event)} stays disabled: its name or definer is not ASCII, and its client's character set was ${event.charset}. Its definer can run ALTER EVENT ... ENABLE`,
            );
        }
        if (marked.some(canName)) await unmarkEvents(sql, member, say);
        await listEvents(sql);
    } catch (error) {
        if (errorNumber(error) !== NO_SUCH_TABLE) throw error;
    }
}
