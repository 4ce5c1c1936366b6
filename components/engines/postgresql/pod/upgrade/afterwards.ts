// What pg_upgrade leaves to the administrator: the versions of extensions, statistics that it does not carry over, and indexes on text.

import { messageOf } from "../../../../pod/log";
import type { Allowed } from "../../../../pod/plans";
import type { Tools } from "../../../../pod/pod";
import { quoteName, quoteString } from "../sql";
import { type AskNames, DATABASES } from "./databases";
import { findStale, type Hidden, hide, rebuildingRest, reopen } from "./indexes";
import { OwnersCode } from "./owners";
import { commandOf } from "./pg-upgrade";

/**
 * An empty schema in the database `postgres` says that these steps are still to do, and its comment says what is hidden. It is part of the
 * data, so it also reaches a cluster that is restored or adopted before they are done.
 */
export const MARK = {
    find: "SELECT coalesce(obj_description(oid, 'pg_namespace'), '') AS name FROM pg_namespace WHERE nspname = 'quorum_upgrade'",
    drop: "DROP SCHEMA IF EXISTS quorum_upgrade",
};

export const marking = (hidden: Hidden): string =>
    `CREATE SCHEMA IF NOT EXISTS quorum_upgrade; COMMENT ON SCHEMA quorum_upgrade IS ${quoteString(JSON.stringify(hidden))}`;

/** The last note of an upgrade that has left failures and no mark. To search for stale indexes again would close databases to their clients. */
export const WITHOUT_MARK = `Quorum cannot repeat these steps. Do them by hand, and then confirm that in the database postgres: ${marking({ indexes: [], closed: [] })}`;

/** Makes upgraded data safe for clients, and marks it. It changes only the catalogue. */
export async function hideStale(ask: AskNames): Promise<Hidden> {
    const hidden = await findStale(ask);
    await ask("postgres", marking(hidden));
    await hide(ask, hidden);
    return hidden;
}

/** pg_upgrade gives every extension to the superuser, and no statement changes the owner of one. OIDs of roles stay the same. */
const OWNERS = `SELECT format('WITH e AS (UPDATE pg_extension SET extowner = %s WHERE extname = %L RETURNING tableoid, oid, extowner)
        INSERT INTO pg_shdepend SELECT d.oid, e.tableoid, e.oid, 0, %L::regclass, extowner, %L FROM e, pg_database d WHERE datname = current_database()',
    extowner, extname, 'pg_authid', 'o') AS name FROM pg_extension WHERE extowner >= 16384`;

/** Asks the old server who owns its extensions. Resolves to a function that gives them back on the new one, before any client is there. */
export async function readOwners(old: AskNames): Promise<(next: AskNames) => Promise<void>> {
    const statements: (readonly [database: string, statement: string])[] = [];
    for (const database of await old("postgres", DATABASES)) {
        for (const statement of await old(database, OWNERS)) statements.push([database, statement]);
    }
    return async (next) => {
        for (const each of statements) await next(...each);
    };
}

/** vacuumdb and autovacuum leave partitioned tables out. */
const PARENTS = `SELECT format('ANALYZE ONLY %s', oid::regclass) AS name FROM pg_class
    WHERE relkind = 'p' AND oid IN (SELECT stxrelid FROM pg_statistic_ext)`;

/** The most failures that are named. The cluster record stores them. */
const MOST_NOTES = 20;

export interface Finishing {
    readonly major: string;
    readonly sockets: string;
    /** The owners that quorum:allowChanges names. */
    readonly owners: Allowed;
    /** Called when all databases take clients. */
    readonly onOpen?: () => Promise<void>;
}

/**
 * Does these steps as the superuser, while clients may write. ANALYZE and REINDEX run a table's expressions as its owner. Resolves to a
 * sentence for each step that has failed: one failure must not keep the other indexes hidden. It may be repeated.
 */
export async function finishUpgrade(
    tools: Tools,
    ask: AskNames,
    { major, sockets, owners, onOpen }: Finishing,
): Promise<string[]> {
    const [stored] = await ask("postgres", MARK.find);
    const hidden = stored ? (JSON.parse(stored) as Hidden) : await hideStale(ask);
    await reopen(ask, hidden);
    await ask("postgres", marking({ ...hidden, closed: [] }));
    await onOpen?.();

    const notes: string[] = [];
    const attempt = (database: string, statement: string) =>
        ask(database, statement).catch(async (error: unknown) => {
            // If the server is gone, the next leader begins again.
            await ask("postgres", DATABASES);
            notes.push(
                `${statement} has failed in database ${JSON.stringify(database)} (${messageOf(error)})`,
            );
        });
    const attemptAll = async (query: string) => {
        for (const database of await ask("postgres", DATABASES)) {
            for (const statement of await ask(database, query)) await attempt(database, statement);
        }
    };
    const analysis = ["--all", "--analyze-only", "--missing-stats-only", "--quiet"];
    await tools
        .run(commandOf(major, "vacuumdb", `--host=${sockets}`, "--username=postgres", ...analysis))
        .catch((error: unknown) => notes.push(`ANALYZE has failed (${messageOf(error)})`));
    await attemptAll(PARENTS);
    const search = new OwnersCode(tools, major, owners);
    for (const database of await ask("postgres", DATABASES)) {
        for (const { name, code } of await search.updatesIn(ask, database)) {
            const refusal = search.refusalOf(code);
            if (refusal !== undefined) notes.push(`extension ${name} is not updated: ${refusal}`);
            else await attempt(database, `ALTER EXTENSION ${quoteName(name)} UPDATE`);
        }
    }
    for (const query of rebuildingRest(hidden)) await attemptAll(query);
    const more = notes.splice(MOST_NOTES).length;
    return more === 0
        ? notes
        : [...notes, `${more} more have failed: see the log of the primary's server`];
}
