// The first copy: the old database as of the first byte of a new replication slot, in a new data directory.

import { isDeepStrictEqual } from "node:util";
import type { BackupContext } from "../../../../../pod/backup/database";
import type { Opened } from "../../../../../pod/backup/opened";
import { writeShared } from "../../../../../pod/shared-files";
import { log, messageOf, Refused } from "../../../../../pod/log";
import { refuseDifferences } from "../../../../../pod/backup/migration/differences";
import { refuseObstacles, type Source } from "../../../../../pod/backup/migration/source";
import { FOLDERS } from "../../../../../pod/backup/task";
import type { Clock } from "../../../../../pod/wait";
import { FOLLOWER, accountsCreation } from "../../accounts";
import { INITDB_OPTIONS } from "../../plans";
import { opened, startServer } from "../recover";
import { describe, pairsOf, propertiesOfNew, propertiesOfOld } from "./description";
import { BOOTSTRAP, load } from "./dump";
import { lifting } from "./forced";
import { firstObstacles, obstaclesIn } from "./obstacles";
import { openOld, openOutside } from "./old-server";
import { relations, storedTables } from "./relations";
import { AUTHORITY_FILE, createSlot, dropPublication, dropSlot, subscribing } from "./replication";
import { completionOf, creationOf, newName, planRoles, type Role, rolesOf } from "./roles";
import type { Property } from "./schema";
import { type Address, Session } from "./session";
import { quoteName } from "../../sql";
import { copyBehaviour, copyStored, missingValues } from "./settings";
import { addEntries, createState, GUARDING_UNTIL_CUTOVER, PAIRS } from "./state";

const local = (username: string, database = "postgres"): Address => ({
    host: FOLDERS.run,
    username,
    database,
    tls: "off",
});

export async function copy(
    context: BackupContext,
    source: Source,
    data: string,
    passwordOf: (account: string) => string,
): Promise<Opened> {
    const { clock, kind } = context;
    const old = await openOld(source);
    const server = await initialise(context, data);
    await prepare(clock, old, source, kind.database, data);
    try {
        const definitions = await fill(context, old, source);
        await createAccounts(passwordOf);
        await complete(old, source, kind.database, definitions);
    } catch (error) {
        await Session.with(source, (session) => withdraw(clock, session, source)).catch(
            (cause: unknown) =>
                log(
                    `the replication slot ${source.label} may be left on ${source.host}: ${messageOf(cause)}. It keeps WAL there, so drop it (docs/migrate.md, "Give up")`,
                ),
        );
        throw error;
    } finally {
        old.end();
    }
    if (source.authority) writeShared(`${data}/${AUTHORITY_FILE}`, source.authority);
    const { renew, ...rest } = opened(context, data, server);
    return {
        ...rest,
        // `renew` disables all subscriptions, and forces all marked tables.
        renew: async (passwords) => {
            await renew(passwords);
            await Session.with(local("postgres", kind.database), async (target) => {
                await target.run(await lifting(target));
                await target.run(subscribing(source));
            });
        },
    };
}

/** A new server as a member would make it. Every role can log in by its socket. */
async function initialise(context: BackupContext, data: string) {
    const { runner } = context;
    await runner.run([
        "initdb",
        `--pgdata=${data}`,
        `--username=${BOOTSTRAP}`,
        "--no-sync",
        ...INITDB_OPTIONS,
    ]);
    const server = await startServer(context, data, {
        hba_file: runner.file("loading_hba.conf", "local all all trust\n"),
        // The only one is Quorum's own (rights.ts).
        event_triggers: "on",
        // What members get from initdb's file.
        default_text_search_config: "pg_catalog.english",
    });
    if (server.hasEnded()) throw server.failure();
    return server;
}

/** Selects the options that create the database as the old server has it. The columns for locales differ between releases. */
const DATABASE_OPTIONS = `SELECT format('TEMPLATE template0 ENCODING %L %s', pg_encoding_to_char(encoding),
        CASE WHEN d->>'datlocprovider' = 'i' THEN format('LOCALE_PROVIDER icu ICU_LOCALE %L', coalesce(d->>'datlocale', d->>'daticulocale')) ||
                coalesce(' ICU_RULES ' || quote_literal(d->>'daticurules'), '')
            WHEN d->>'datlocprovider' = 'b' THEN format('LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', d->>'datlocale')
            WHEN datcollate ~* '^C.UTF-?8$' AND datctype = datcollate THEN ''
            ELSE format('LOCALE_PROVIDER libc LC_COLLATE %L LC_CTYPE %L', datcollate, datctype) END)
    FROM pg_database, to_jsonb(pg_database) AS d WHERE datname = current_database()`;

/** Creates the empty database, or refuses with all obstacles. */
function prepare(
    clock: Clock,
    old: Session,
    source: Source,
    database: string,
    data: string,
): Promise<void> {
    return Session.with(local(BOOTSTRAP), async (target) => {
        const obstacles = await firstObstacles(clock, source, old, target, data);
        let outside: string | undefined;
        await openOutside(source).then(
            (session) => session.end(),
            (error: unknown) => (outside = messageOf(error)),
        );
        const creation = await target
            .run(`CREATE DATABASE ${quoteName(database)} ${await old.value(DATABASE_OPTIONS)}`)
            .then(
                () => copyBehaviour(old, target, database),
                (error: unknown) => [
                    `quorum:image lacks the database's locale (${messageOf(error)}): name an image that has it`,
                ],
            );
        refuseObstacles(source, [
            ...obstacles,
            outside,
            ...creation,
            ...(await missingValues(old, target, await propertiesOfOld(old))),
        ]);
    });
}

async function withdraw(clock: Clock, old: Session, source: Source): Promise<void> {
    await dropSlot(clock, old, source);
    await dropPublication(old, source);
}

/** Copies roles, definitions and rows. `old` stays in their snapshot. Resolves to the definitions that were copied. */
async function fill(
    { clock, runner, kind, folder }: BackupContext,
    old: Session,
    source: Source,
): Promise<Property[]> {
    await withdraw(clock, old, source);
    const published = (await relations(old, "relkind = 'r'")).map((name) => `ONLY ${name}`);
    await old.run(
        `CREATE PUBLICATION ${source.label} ${published.length > 0 ? `FOR TABLE ${published.join()}` : ""}`,
    );
    // The server prints the newest definition of an object, whatever the snapshot is. So it must be the same before and after the dump.
    const definitions = await propertiesOfOld(old);
    const onDumped = async () => {
        if (isDeepStrictEqual(await propertiesOfOld(old), definitions)) return;
        throw new Refused(
            `the schema on ${source.host} has changed just as the copy began: run pulumi up again`,
        );
    };
    const snapshot = await createSlot(clock, old, source);
    // Users may have changed something since the first check.
    refuseObstacles(source, await obstaclesIn(old, source));
    // The follower brings along a table that is newer than the publication.
    const tables = (await storedTables(old, source.label)).filter(({ isPublished }) => isPublished);
    const roles = await rolesOf(old);
    const planned = planRoles(roles, kind.database);
    const target = local(BOOTSTRAP, kind.database);
    await Session.with(local(BOOTSTRAP), (session) => session.run(creationOf(planned)));
    await load({
        runner,
        source,
        old,
        snapshot,
        target,
        roles,
        tables,
        file: `${folder}/definitions.dump`,
        onDumped,
    });
    await Session.with(target, async (session) => {
        await copyDatabaseRights(old, session, kind.database, roles);
        // A session cannot rename its own user.
        await session.run(`${completionOf(planned)}; CREATE ROLE ${FOLLOWER} SUPERUSER; SET SESSION AUTHORIZATION ${FOLLOWER};
            ALTER ROLE ${BOOTSTRAP} RENAME TO postgres; RESET SESSION AUTHORIZATION; DROP ROLE ${FOLLOWER}`);
    });
    return definitions;
}

async function copyDatabaseRights(
    old: Session,
    target: Session,
    name: string,
    roles: readonly Role[],
) {
    const [database, owner] = [
        quoteName(name),
        quoteName(roles.find(({ ownsDatabase }) => ownsDatabase)!.name),
    ];
    const rights = await old.rows<{
        privilege: string;
        grantee: string | null;
        isGrantable: boolean;
    }>(`
        SELECT privilege_type AS privilege, (SELECT rolname FROM pg_roles WHERE oid = grantee) AS grantee, is_grantable AS "isGrantable"
        FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba))) WHERE datname = current_database()`);
    const limit = await old.value(
        "SELECT datconnlimit FROM pg_database WHERE datname = current_database()",
    );
    const comment = await old.value(
        "SELECT quote_nullable(shobj_description(oid, 'pg_database')) FROM pg_database WHERE datname = current_database()",
    );
    const grants = rights.map(
        ({ privilege, grantee, isGrantable }) =>
            `GRANT ${privilege} ON DATABASE ${database} TO ${grantee === null ? "PUBLIC" : quoteName(grantee)} ${isGrantable ? "WITH GRANT OPTION" : ""};`,
    );
    await target.run(`ALTER DATABASE ${database} OWNER TO ${owner}; ALTER DATABASE ${database} CONNECTION LIMIT ${Number(limit)};
        COMMENT ON DATABASE ${database} IS ${comment}; REVOKE ALL ON DATABASE ${database} FROM PUBLIC, ${owner}; ${grants.join(" ")}`);
}

const createAccounts = (passwordOf: (account: string) => string): Promise<void> =>
    Session.with(local("postgres"), async (target) => {
        for (const statement of accountsCreation(passwordOf)) await target.run(statement);
    });

/** Copies the settings, compares all definitions, and gives the follower its rights. */
function complete(
    old: Session,
    source: Source,
    database: string,
    definitions: readonly Property[],
): Promise<void> {
    return Session.with(local("postgres"), async (outside) => {
        // The owners' code may have changed the settings of their own roles.
        await outside.run("DELETE FROM pg_db_role_setting WHERE setrole <> 0");
        await copyStored(old, outside, database);
        // The code and the tables of former superusers now belong to ordinary roles. An event trigger of later days may still use them.
        await outside.run("ALTER ROLE postgres SET event_triggers = off");
        const pairs = await Session.with(local("postgres", database), async (target) => {
            const sessions = { old, new: target };
            const found = pairsOf(definitions, await propertiesOfNew(sessions));
            refuseDifferences(
                source,
                await describe(sessions, database, new Set(found), definitions),
            );
            await target.run(GUARDING_UNTIL_CUTOVER);
            return found;
        });
        const owners = (await rolesOf(old)).filter(({ isOwner }) => isOwner);
        await createState(
            outside,
            database,
            owners.map(({ name }) => newName(name)),
        );
        await addEntries(outside, PAIRS, pairs);
    });
}
