// Creates and drops the partitions that the old server has created and dropped. Many applications do that every day.

import { log, messageOf } from "../../../../../pod/log";
import { pairsOf, propertiesOfNew, propertiesOfOld } from "./description";
import type { Ends } from "./ends";
import { type Entry, entriesIn, isKind, listOption, ownerOf, TRIGGERS } from "./entries";
import { withTemporaryLogin } from "./temporary-login";
import { unquoted } from "./keywords";
import { type StoredTable, storedTables } from "./relations";
import { awaitConfirmation } from "./replication";
import { newName } from "./roles";
import { type Address, loginOptions, Session } from "./session";
import { addEntries, PAIRS } from "./state";

/** Resolves to the tables that the new cluster has then, and to the partitions that have failed, each with the reason. */
export async function followPartitions(
    ends: Ends,
    old: readonly StoredTable[],
    followed: ReadonlySet<string>,
) {
    const { source, sessions } = ends;
    const current = await storedTables(sessions.new, source.label);
    const namesOf = (tables: readonly StoredTable[]) => new Set(tables.map(({ name }) => name));
    const [theirs, ours] = [namesOf(old), namesOf(current)];
    const failures: string[] = [];
    const failing = (name: string) => (error: unknown) =>
        failures.push(`${name} (${messageOf(error)})`);
    for (const table of current) {
        const { name, parent, hasRows } = table;
        const isDropped =
            parent !== null &&
            theirs.has(parent) &&
            !theirs.has(name) &&
            (followed.has(name) || !hasRows);
        // Without the partition, the replication would stop at an earlier write to it.
        if (isDropped && (await awaitConfirmation(ends.context.clock, sessions.old, source, 2)))
            await dropPartition(ends, table).catch(failing(name));
    }
    const missing = old.filter(({ name, parent }) => !ours.has(name) && parent !== null);
    if (missing.length === 0) return { failures, ours };
    const before = await propertiesOfOld(sessions.old);
    for (const table of missing) {
        if (ours.has(table.parent!))
            await createPartition(ends, table).then(
                () => ours.add(table.name),
                failing(table.name),
            );
    }
    const own = before.filter(({ key }) =>
        missing.some(({ name }) => key.startsWith(`table ${unquoted(name)}: `)),
    );
    await addEntries(ends.outside, PAIRS, pairsOf(own, await propertiesOfNew(sessions)));
    return { failures, ours };
}

async function createPartition(ends: Ends, table: StoredTable): Promise<void> {
    const { runner, folder } = ends.context;
    const [file, owner] = [`${folder}/partition.dump`, newName(table.owner)];
    const run = (words: readonly string[], name: string, address: Address) =>
        runner.run([...words, ...loginOptions(runner, name, address)], { seconds: 60 });
    const dump = [
        "pg_dump",
        "--format=custom",
        "--schema-only",
        "--no-publications",
        "--encoding=UTF8",
        "--quote-all-identifiers",
    ];
    await run([...dump, `--file=${file}`, `--table=${table.name}`], "source", ends.source);
    // A dump expects a parent without indexes. So the partition gets its own first, and attaching it attaches them too.
    const entries = entriesIn(await runner.run(["pg_restore", "--list", file])).filter(
        (entry) => !isKind(entry, "INDEX ATTACH"),
    );
    // The dump has found the table by its name. Another owner's table under that name would run its code with this owner's rights.
    const roles = await ends.sessions.old.column("SELECT rolname FROM pg_roles");
    if (entries.some((entry) => ownerOf(entry, roles) !== table.owner))
        throw new Error("it has another owner now");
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
    await withTemporaryLogin(ends.sessions.new, ends.primary, owner, (login) =>
        run(restore, "owner", login),
    );
}

/** A partition to which a foreign key refers must be detached first. */
async function dropPartition(ends: Ends, { name, parent, owner }: StoredTable): Promise<void> {
    const statements = `SET LOCAL lock_timeout = '2s'; ALTER TABLE ${parent!} DETACH PARTITION ${name}; DROP TABLE ${name}`;
    await withTemporaryLogin(ends.sessions.new, ends.primary, owner, (login) =>
        Session.with(login, (session) => session.run(statements)),
    );
    log(`partition ${name} is dropped, as on ${ends.source.host}`);
}
