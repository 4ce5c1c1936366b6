// The end of a migration on the new cluster: the decision, and the scheduled events.

import { log } from "../../../../../pod/log";
import type { Both } from "../../../../../pod/backup/migration/link";
import { canName, eventAlterations } from "../../agent/events";
import { quoteString } from "../../sql";
import { APPLIER } from "./applier";
import { SESSION, type Session } from "./session";
import { ORIGIN, setStage } from "./state";

/** The agents' list of events that are really disabled (../../jobs/application.ts). They enable all others. */
const DISABLED = "quorum.disabled_events";

/** Decides the cutover, in one transaction with all that the rest needs of the old server. */
export async function decide({ old, new: primary }: Both<Session>): Promise<void> {
    const database = quoteString(primary.database);
    const disabled = await old.list(`SELECT event_name FROM information_schema.events
        WHERE event_schema = ${quoteString(old.database)} AND status <> 'ENABLED'`);
    await primary.run("BEGIN");
    await primary.run(`DELETE FROM ${DISABLED} WHERE event_schema = ${database}`);
    for (const name of disabled)
        await primary.run(`INSERT INTO ${DISABLED} VALUES (${database}, ${quoteString(name)})`);
    await setStage(primary, "finishing");
    await primary.run("COMMIT");
}

/** Gives the events the state that they have on the old server, and removes what the migration has needed. It may be repeated. */
export async function handOver(primary: Session): Promise<void> {
    // No event may change between the query and its statement (agent/events.ts).
    await primary.run("LOCK INSTANCE FOR BACKUP");
    await alterEvents(primary).finally(() => primary.run("UNLOCK INSTANCE"));
    await primary.run(`DROP USER IF EXISTS ${APPLIER}`);
    await primary.run(`DROP TABLE ${ORIGIN}`);
}

async function alterEvents(primary: Session): Promise<void> {
    const rows =
        await primary.rows(`SELECT event_schema, event_name, definer, character_set_client, collation_connection,
        (event_schema, event_name) IN (SELECT * FROM ${DISABLED})
        FROM information_schema.events WHERE event_schema = ${quoteString(primary.database)} AND status <> 'ENABLED'`);
    for (const [schema, name, definer, charset, collation, isDisabled] of rows) {
        const event = {
            schema: schema!,
            name: name!,
            definer: definer!,
            charset: charset!,
            collation: collation!,
            isDisabled: Number(isDisabled),
        };
        if (!canName(event)) {
            log(
                `event ${JSON.stringify(name)} stays disabled: its name is not ASCII. Its definer can run ALTER EVENT ... ENABLE`,
            );
            continue;
        }
        for (const statement of eventAlterations(event)) await primary.run(statement);
        await primary.run(SESSION);
    }
}
