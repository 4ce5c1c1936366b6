// Keeps the set of replicated tables current. Logical replication carries no definitions, and many applications add and drop partitions
// every day. Other new tables are replicated once a person has created them on both sides.

import { randomBytes } from "node:crypto";
import { log, messageOf } from "../../../archive/log";
import type { Both } from "../../../archive/migration/link";
import type { Source } from "../../../archive/migration/source";
import { verifierOf } from "../recover";
import type { Workshop } from "./copy";
import { type Entry, entriesIn, isKind, listOption, TRIGGERS } from "./entries";
import { forcing, NAME, type StoredTable, storedTables } from "./relations";
import { awaitConfirmation, SUBSCRIPTION } from "./replication";
import { FOLLOWER, newName } from "./roles";
import { type Address, loginOptions, named, Session } from "./session";

/** A login that has the rights of one owner, and no others (dump.ts). It exists while a partition is created or dropped. */
export const GUEST = `${FOLLOWER}_guest`;

/** Table -> whether its first copy has ended, of the tables that the subscription knows. */
export async function subscribedTables(session: Session): Promise<Map<string, boolean>> {
    const rows = await session.rows<{ name: string; isReady: boolean }>(
        `SELECT ${NAME} AS name, srsubstate IN ('s', 'r') AS "isReady" FROM pg_subscription_rel JOIN pg_class c ON c.oid = srrelid`,
    );
    return new Map(rows.map(({ name, isReady }) => [name, isReady]));
}

export interface Ends {
    readonly workshop: Workshop;
    readonly source: Source;
    readonly primary: Address;
    readonly sessions: Both<Session>;
}

/** Resolves to the partitions that could not be created or dropped, each with the reason. */
export async function followTables(ends: Ends): Promise<string[]> {
    const { source, sessions } = ends;
    const old = await storedTables(sessions.old, source.label);
    const current = await storedTables(sessions.new, source.label);
    const [theirs, ours] = [old, current].map(
        (tables) => new Set(tables.map(({ name }) => name)),
    ) as [Set<string>, Set<string>];
    const subscribed = await subscribedTables(sessions.new);
    const failures: string[] = [];
    const failing =
        ({ name }: StoredTable) =>
        (error: unknown) =>
            failures.push(`${name} (${messageOf(error)})`);
    for (const table of current) {
        const { name, parent } = table;
        const isDropped =
            parent !== null && theirs.has(parent) && !theirs.has(name) && subscribed.has(name);
        // Without the partition, the replication would stop at an earlier write to it.
        if (isDropped && (await awaitConfirmation(sessions.old, source, 2)))
            await dropPartition(ends, table).catch(failing(table));
    }
    for (const table of old) {
        if (ours.has(table.name) || table.parent === null || !ours.has(table.parent)) continue;
        await createPartition(ends, table).then(() => ours.add(table.name), failing(table));
    }
    await sessions.new.run(
        `SET LOCAL lock_timeout = '2s'; ${await forcing(sessions.new, "NO FORCE")}`,
    );
    const wanted = old.filter(
        ({ name, hasRows, isReplicable }) => hasRows && isReplicable && ours.has(name),
    );
    for (const { name } of wanted.filter(({ isPublished }) => !isPublished)) {
        await sessions.old.run(
            `SET LOCAL lock_timeout = '2s'; ALTER PUBLICATION ${source.label} ADD TABLE ONLY ${name}`,
        );
        log(`table ${name} is replicated from now on`);
    }
    // A refresh would fail on a published table that the new cluster lacks.
    const isComplete = old.every(({ name, isPublished }) => !isPublished || ours.has(name));
    if (isComplete && wanted.some(({ name }) => !subscribed.has(name))) {
        await sessions.new.run(`ALTER SUBSCRIPTION ${SUBSCRIPTION} REFRESH PUBLICATION`);
    }
    return failures;
}

/** Runs `work` with a login that has the rights of one role, and no others. */
async function asGuest(
    { primary, sessions }: Ends,
    role: string,
    work: (guest: Address) => Promise<unknown>,
) {
    const password = randomBytes(16).toString("hex");
    await sessions.new.run(
        `DROP ROLE IF EXISTS ${GUEST}; CREATE ROLE ${GUEST} LOGIN PASSWORD '${verifierOf(password)}' IN ROLE ${named(role)}`,
    );
    await work({ ...primary, username: GUEST, password }).finally(() =>
        sessions.new.run(`DROP ROLE ${GUEST}`),
    );
}

async function createPartition(ends: Ends, table: StoredTable): Promise<void> {
    const { runner, folder } = ends.workshop;
    const [file, owner] = [`${folder}/partition.dump`, newName(table.owner)];
    const run = (words: readonly string[], name: string, address: Address) =>
        runner.run([...words, ...loginOptions(runner, name, address)], { seconds: 60 });
    const dump = [
        "pg_dump",
        "--format=custom",
        "--schema-only",
        "--no-publications",
        "--encoding=UTF8",
    ];
    await run([...dump, `--file=${file}`, `--table=${table.name}`], "source", ends.source);
    // A dump expects a parent without indexes. So the partition gets its own first, and attaching it attaches them too.
    const entries = entriesIn(await runner.run(["pg_restore", "--list", file])).filter(
        (entry) => !isKind(entry, "INDEX ATTACH"),
    );
    const turnOf = (entry: Entry) =>
        entry.catalog === TRIGGERS ? 2 : Number(isKind(entry, "TABLE ATTACH"));
    const list = listOption(
        runner,
        entries.toSorted((a, b) => turnOf(a) - turnOf(b)),
    );
    const restore = [
        "pg_restore",
        "--single-transaction",
        "--no-owner",
        "--no-tablespaces",
        `--role=${owner}`,
        list,
        file,
    ];
    await asGuest(ends, owner, (guest) => run(restore, "guest", guest));
}

/** A partition to which a foreign key refers must be detached first. */
async function dropPartition(ends: Ends, { name, parent, owner }: StoredTable): Promise<void> {
    const statements = `SET LOCAL lock_timeout = '2s'; ALTER TABLE ${parent!} DETACH PARTITION ${name}; DROP TABLE ${name}`;
    await asGuest(ends, owner, (guest) =>
        Session.with(guest, (session) => session.run(statements)),
    );
    log(`partition ${name} is dropped, as on ${ends.source.host}`);
}
