// Changes on the old server that the replication does not carry: accounts, and programs whose definer does not come along (before 9.7,
// all programs). The follower repeats them on the new cluster.

import { log } from "../../../../../pod/log";
import type { Both } from "../../../../../pod/backup/migration/link";
import { accountsOf, createAccounts, grantRights } from "./accounts";
import { asApplier, refusesSchemaChanges } from "./applier";
import { accountEntry, programEntry } from "./description";
import {
    broughtAlong,
    createPrograms,
    DEADLOCK,
    isTrigger,
    needsDefiner,
    programsOf,
    titleOf,
} from "./programs";
import { type Login, type Session, tolerating } from "./session";

/** Waits a moment until the new cluster has the tables that the old server has now. False if it is too far behind. */
type IsNear = () => Promise<boolean>;

/** An account that was dropped on the old server stays. The comparison names it. */
export async function carryAccounts(servers: Both<Session>, isNear: IsNear): Promise<void> {
    const theirs = await accountsOf(servers.old, servers.new.database);
    const ours = new Map(
        [...(await accountsOf(servers.new, servers.new.database))].map(accountEntry),
    );
    const changed = [...theirs].filter((account) => {
        const [key, value] = accountEntry(account);
        return ours.get(key) !== value;
    });
    if (changed.length === 0 || !(await isNear())) return;
    log(`copy the accounts ${changed.map(([name]) => name).join(", ")} again`);
    await createAccounts(servers.new, new Map(changed));
    // A role that was created again has lost its members.
    await grantRights(servers.new, theirs);
}

interface Access {
    readonly whileOpen: (work: () => Promise<void>) => Promise<void>;
    readonly open: (login: Login) => Promise<Session>;
}

export async function carryPrograms(servers: Both<Session>, isNear: IsNear, access: Access) {
    const { database } = servers.new;
    const carriesAll = await refusesSchemaChanges(servers.new);
    const theirs = (
        await programsOf(servers.old, (each) => carriesAll || needsDefiner(each, database))
    ).map((program) => broughtAlong(program, database));
    const titles = new Set(theirs.map(titleOf));
    const read = () => programsOf(servers.new, (program) => titles.has(titleOf(program)));
    // The channel may be applying a statement. The next round reads the programs again.
    const found = await read().catch(tolerating(DEADLOCK));
    if (!found) return;
    const ours = new Map(found.map(programEntry));
    const changed = theirs.filter((program) => {
        const [key, value] = programEntry(program);
        return ours.get(key) !== value;
    });
    if (changed.length === 0 || !(await isNear())) return;
    log(`copy ${changed.map(titleOf).join(", ")} again`);
    // Triggers run in the order of their creation, so all are created again.
    const triggers = changed.some(isTrigger) ? await programsOf(servers.old, isTrigger) : [];
    const all = [
        ...changed.filter((program) => !isTrigger(program)),
        ...triggers.map((program) => broughtAlong(program, servers.new.database)),
    ];
    await access.whileOpen(() =>
        asApplier(servers.new, access.open, (applier) =>
            createPrograms(applier, all, () => Promise.resolve()),
        ),
    );
}
