// Scheduled events run on the primary, and nowhere else.

import { type Log, messageOf } from "../../../../pod/log";
import { errorNumber, quoteName, type Sql } from "../sql";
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
}

const MARKED_EVENTS = `SELECT event_schema AS \`schema\`, event_name AS name, definer AS definer,
    character_set_client AS charset, collation_connection AS collation,
    (event_schema, event_name) IN (SELECT * FROM quorum.disabled_events) AS isDisabled
FROM information_schema.events WHERE status LIKE '%SIDE_DISABLED'`;

/** These statements update the list of disabled events, and write nothing when nothing has changed. */
const LIST_DISABLED = [
    LIST_DISABLED_EVENTS,
    `DELETE FROM quorum.disabled_events WHERE (event_schema, event_name) NOT IN
        (SELECT event_schema, event_name FROM information_schema.events WHERE status <> 'ENABLED')`,
];

/** The membership job has not created the list yet. */
const NO_SUCH_TABLE = 1146;

const nameOf = ({ schema, name }: MarkedEvent): string => `${quoteName(schema)}.${quoteName(name)}`;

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
        for (const event of (await sql<MarkedEvent>(MARKED_EVENTS)).filter(canName)) {
            const [setting, alteration] = eventAlterations(event);
            await sql(setting);
            await sql(alteration).catch((error: unknown) =>
                say(
                    `event ${nameOf(event)} stays disabled: ${messageOf(error)}. Its definer can run ALTER EVENT ... ENABLE`,
                ),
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
export async function tendEvents(sql: Sql, member: string, say: Log): Promise<void> {
    const [own] = await sql<{ isReadOnly: number }>("SELECT @@global.read_only AS isReadOnly");
    // While the cluster follows another server, the events run there.
    if (own?.isReadOnly !== 0 || (await originOf(sql))) return;
    try {
        const marked = await sql<MarkedEvent>(MARKED_EVENTS);
        for (const event of marked.filter((each) => !canName(each))) {
            say(
                `event ${nameOf(event)} stays disabled: its name or definer is not ASCII, and its client's character set was ${event.charset}. Its definer can run ALTER EVENT ... ENABLE`,
            );
        }
        if (marked.some(canName)) await unmarkEvents(sql, member, say);
        for (const statement of LIST_DISABLED) await sql(statement);
    } catch (error) {
        if (errorNumber(error) !== NO_SUCH_TABLE) throw error;
    }
}
