// Keeps the set of replicated tables current. Logical replication carries no definitions. A partition follows by itself (partitions.ts).
// Another new table is replicated once a person has created it on both sides.

import { log, messageOf } from "../../../../../pod/log";
import type { Ends } from "./ends";
import { lifting } from "./forced";
import { withTemporaryLogin } from "./temporary-login";
import { followPartitions } from "./partitions";
import { NAME, type StoredTable, storedTables } from "./relations";
import { awaitConfirmation, awaitRelease, SUBSCRIPTION } from "./replication";
import { newName } from "./roles";
import { copyTable, withoutWriters } from "./rows";
import { Session } from "./session";
import { addEntries, entriesOf, FOLLOWED, PENDING } from "./state";

const REFRESH = `ALTER SUBSCRIPTION ${SUBSCRIPTION} REFRESH PUBLICATION WITH (copy_data = false)`;

/** The tables that have their rows, and get later writes. */
export async function replicatedTables({
    sessions,
    outside,
}: Pick<Ends, "sessions" | "outside">): Promise<Set<string>> {
    const subscribed = await sessions.new.column(
        `SELECT ${NAME} FROM pg_subscription_rel JOIN pg_class c ON c.oid = srrelid`,
    );
    const pending = await entriesOf(outside, PENDING);
    return new Set(subscribed.filter((name) => !pending.has(name)));
}

/** The tables that are or were subscribed to. Others are a person's, who may create them on the old server next. */
async function followedTables({ sessions, outside }: Ends): Promise<Set<string>> {
    await addEntries(
        outside,
        FOLLOWED,
        await sessions.new.column("SELECT srrelid::text FROM pg_subscription_rel"),
    );
    const oids = [...(await entriesOf(outside, FOLLOWED))];
    return new Set(
        await sessions.new.column(
            `SELECT ${NAME} FROM pg_class c WHERE c.oid = ANY ($1::oid[])`,
            oids,
        ),
    );
}

/** Resolves to the partitions that could not be created or dropped, each with the reason. */
export async function followTables(ends: Ends): Promise<string[]> {
    const { source, sessions, outside } = ends;
    const publish = (change: string, { name }: StoredTable) =>
        sessions.old.run(
            `SET LOCAL lock_timeout = '2s'; ALTER PUBLICATION ${source.label} ${change} TABLE ONLY ${name}`,
        );
    const old = await storedTables(sessions.old, source.label);
    // The old server refuses updates of a published table that has lost its primary key.
    for (const table of old.filter(({ isPublished, isReplicable }) => isPublished && !isReplicable))
        await publish("DROP", table);
    const replicated = await replicatedTables(ends);
    const { failures, ours } = await followPartitions(ends, old, await followedTables(ends));
    const lifted = await lifting(sessions.new);
    if (lifted) await sessions.new.run(`SET LOCAL lock_timeout = '2s'; ${lifted}`);
    const owners = new Map(
        (await storedTables(sessions.new, source.label)).map(({ name, owner }) => [name, owner]),
    );
    const lacking = old.filter(
        ({ name, owner, hasRows, isReplicable, isPublished }) =>
            hasRows &&
            isReplicable &&
            owners.get(name) === newName(owner) &&
            !(isPublished && replicated.has(name)),
    );
    // A refresh would fail on a published table that the new cluster lacks.
    if (lacking.length === 0 || old.some(({ name, isPublished }) => isPublished && !ours.has(name)))
        return failures;
    await addEntries(
        outside,
        PENDING,
        lacking.map(({ name }) => name),
    );
    // Writes must not be applied to rows that are out of date. So the subscription forgets these tables first.
    for (const table of lacking.filter(({ isPublished }) => isPublished))
        await publish("DROP", table);
    await sessions.new.run(REFRESH);
    for (const table of lacking) await publish("ADD", table);
    await copyTables(ends, lacking);
    return failures;
}

/**
 * Replaces the rows of published tables. The subscription's own copy would not do: it finds a table by its name, and so would run a view
 * that the owner has put in its place, as the old server's administrator.
 */
async function copyTables(ends: Ends, tables: readonly StoredTable[]): Promise<void> {
    const { source, sessions, primary, outside } = ends;
    const names = tables.map(({ name }) => name).join(", ONLY ");
    // The subscription stops at a commit that is also the snapshot's, as far as these tables go.
    const isStopped = await withoutWriters(await ends.locker(), names, async () => {
        if (!(await awaitConfirmation(ends.context.clock, sessions.old, source, 1))) return false;
        await sessions.new.run(REFRESH);
        await sessions.new.run(`ALTER SUBSCRIPTION ${SUBSCRIPTION} DISABLE`);
        await awaitRelease(ends.context.clock, sessions.old, source);
        await sessions.old.run(
            `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; LOCK TABLE ONLY ${names} IN ACCESS SHARE MODE NOWAIT; SELECT`,
        );
        return true;
    });

    for (const table of isStopped ? tables : []) {
        const replace = async (target: Session) => {
            await target.run(
                `BEGIN; SET LOCAL lock_timeout = '30s'; DELETE FROM ONLY ${table.name}`,
                0,
            );
            await copyTable(table, {
                old: sessions.old,
                witness: await ends.locker(),
                new: target,
            });
            await target.run("COMMIT", 0);
        };
        await withTemporaryLogin(sessions.new, primary, newName(table.owner), (login) =>
            Session.with(login, replace),
        ).catch(async (error: unknown) => {
            await sessions.new.run(`ALTER SUBSCRIPTION ${SUBSCRIPTION} ENABLE`);
            throw new Error(
                `the rows of ${table.name} cannot be copied (${messageOf(error)}): give it the old server's definition`,
            );
        });
        await outside.rows(`DELETE FROM ${PENDING} WHERE name = $1`, table.name);
        log(`table ${table.name} is copied, and replicated from now on`);
    }
    await sessions.old.run("ROLLBACK");
    await sessions.new.run(`ALTER SUBSCRIPTION ${SUBSCRIPTION} ENABLE`);
}
