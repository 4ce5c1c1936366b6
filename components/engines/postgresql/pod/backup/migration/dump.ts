// Loads the old database into a private server.
//
// Creating an object can run its owner's code: a default, a CHECK constraint, the expression of an index. SET ROLE does not contain that
// code, because it can reset the role. So each object is created, and each table is filled, in a session that has logged in as its owner.

import { log, messageOf, Refused } from "../../../../../pod/log";
import type { Source } from "../../../../../pod/backup/migration/source";
import type { Runner } from "../../../../../pod/runner";
import {
    DEFAULT_RIGHTS,
    type Entry,
    entriesIn,
    EXTENSIONS,
    FUNCTIONS,
    isKind,
    listOption,
    ownerOf,
    RELATIONS,
    SCHEMAS,
    SUPERUSERS_OWN,
} from "./entries";
import { OWN_RELATIONS, type StoredTable } from "./relations";
import { DEFINERS, GUARDING, LENDS_RIGHTS, TemporaryGrants, UNGUARDING } from "./rights";
import { FOLLOWER } from "../../accounts";
import { isSuperuser, type Role } from "./roles";
import { copyTable } from "./rows";
import { type Address, AS_CLIENTS, codeOf, loginOptions, Session } from "./session";
import { quoteName } from "../../sql";
import { revokeServerRights } from "./system-rights";

/** The superuser of the private server during the load. Its usual name belongs to a role of the old server until then. */
export const BOOTSTRAP = `${FOLLOWER}_bootstrap`;
/** The catalogs of objects that have no expression. */
const WITHOUT_CODE = [SCHEMAS, EXTENSIONS, DEFAULT_RIGHTS, ...SUPERUSERS_OWN];

export interface Load {
    readonly runner: Runner;
    readonly source: Source;
    /** A session of the old server, in the snapshot. */
    readonly old: Session;
    readonly snapshot: string;
    /** The new database, for its superuser. */
    readonly target: Address;
    /** The roles as the old server has them. */
    readonly roles: readonly Role[];
    readonly tables: readonly StoredTable[];
    /** The file for the dump of the definitions. */
    readonly file: string;
    /** Called when the definitions are dumped. */
    readonly onDumped: () => Promise<void>;
}

export async function load(work: Load): Promise<void> {
    const { old, target, roles } = work;
    const section = await dumpDefinitions(work).catch(withRemedy);
    await work.onDumped();
    const [before, data, after] = [
        await section("pre-data"),
        await section("data"),
        await section("post-data"),
    ];
    const isRights = (entry: Entry) => entry.catalog === DEFAULT_RIGHTS || isKind(entry, "ACL");
    const isRefresh = (entry: Entry) => isKind(entry, "MATERIALIZED VIEW DATA");
    const { onSchemas, isLate, withEarly } = await timesOfRights(work);
    const isSchema = (entry: Entry) => entry.catalog === SCHEMAS;
    const ofExtensions = await old.column<number>("SELECT unnest(extconfig) FROM pg_extension");
    const restore = restorer(work, await extensionOwners(work));
    await Session.with(target, async (superuser) => {
        const grants = new TemporaryGrants(old, superuser, roles);
        const isExtension = (entry: Entry) => entry.catalog === EXTENSIONS;
        await adjustPublic(old, superuser);
        await grants.begin(target.database);
        await restore(before.filter(isSchema));
        await grants.grant("pre-data");
        await restore(before.filter(isExtension));
        await grants.grant("pre-data");
        await superuser.run(GUARDING);
        await restore(onSchemas);
        await restore(
            before
                .filter((entry) => !isSchema(entry) && !isExtension(entry) && !isRights(entry))
                .flatMap(withEarly),
        );
        await restore(before.filter((entry) => isRights(entry) && !isLate(entry)));
        await revokeServerRights(superuser);
        await superuser.run(DEFINERS.closing);
        await copyRows(work);
        await restore(
            data.filter(
                (entry) => isKind(entry, "SEQUENCE SET") || ofExtensions.includes(entry.oid),
            ),
        );
        await grants.grant("post-data");
        await restore(after.filter((entry) => !isRefresh(entry)));
        await grants.end();
        await superuser.run(DEFINERS.opening);
        await restore(before.filter(isLate));
        await superuser.run(AS_CLIENTS);
        const reindexing = (await superuser.column(REINDEXING)).join("");
        await superuser.run(reindexing, 0);
        const refreshes = [...data, ...after].filter(isRefresh);
        await restore(refreshes);
        // A materialized view may use such an index, and its function may read such a view.
        if (refreshes.length > 0) await superuser.run(reindexing, 0);
        await superuser.run("ANALYZE", 0);
        await superuser.run(UNGUARDING);
    }).catch(withRemedy);
}

function withRemedy(error: unknown): never {
    const said = messageOf(error);
    const remedy = REMEDIES.find(([pattern]) => pattern.test(said))?.[1];
    throw remedy === undefined ? error : new Refused(`${said}. ${remedy}`);
}

/** A dump expects the schema public as a new database has it. */
async function adjustPublic(old: Session, target: Session): Promise<void> {
    const [comment] = await old.column(
        "SELECT quote_nullable(obj_description(oid, 'pg_namespace')) FROM pg_namespace WHERE nspname = 'public'",
    );
    await target.run(
        comment === undefined ? "DROP SCHEMA public" : `COMMENT ON SCHEMA public IS ${comment}`,
    );
}

/** The first pattern that matches an error gives its remedy. */
const REMEDIES = [
    [
        /permission denied for schema/,
        "On the old server, GRANT USAGE on that schema to the owner of this object",
    ],
    [
        /does not exist.* Command was: (GRANT|REVOKE)/s,
        "The new version of an extension may lack this object. Take the right back on the old server, and give it again after the cutover",
    ],
    [
        /permission denied for .*REFRESH MATERIALIZED VIEW/s,
        "On the old server, grant that right directly to the view's owner: pg_read_all_data comes only at the cutover",
    ],
    [
        /permission denied for (table|view|function|aggregate)/,
        "No owner can use another owner's table or SECURITY DEFINER function during the copy. Drop the constraint, index or generated column that does, and create it after the cutover",
    ],
    [
        /violates foreign key/,
        "The old server has rows that violate this key: correct them, or create the key again as NOT VALID",
    ],
    [
        /violates partition constraint/,
        "The hash of an enum differs between servers. Partition the table by another column, or by a list",
    ],
    [
        /has no equivalent in encoding|invalid byte sequence/,
        "Texts are copied as UTF-8. Correct this row, comment or definition on the old server",
    ],
    [
        /violates check constraint|could not create unique index/,
        "Correct these rows on the old server, or drop this constraint or index, and create it again after the cutover",
    ],
    [
        /could not execute query|cannot be copied/,
        "If a function names objects without their schema, give it one on the old server: ALTER FUNCTION ... SET search_path = public. " +
            "Otherwise drop the view, constraint or other object that fails, and create it again after the cutover",
    ],
] as const;

/** Dumps everything but the rows of the tables. Resolves to a function that lists a section of that dump. */
async function dumpDefinitions({ runner, source, old, snapshot, file }: Load) {
    const names = await old.rows<{ schema: string; name: string }>(
        `SELECT (SELECT nspname FROM pg_namespace WHERE oid = relnamespace) AS schema, relname AS name FROM ${OWN_RELATIONS} AND relkind = 'r'`,
    );
    const pattern = (name: string) =>
        quoteName(name).replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
    const filter = names.map(
        ({ schema, name }) => `exclude table_data ${pattern(schema)}.${pattern(name)}\n`,
    );
    await runner.run([
        ...[
            "pg_dump",
            "--format=custom",
            `--file=${file}`,
            `--snapshot=${snapshot}`,
            "--encoding=UTF8",
            // The old server prints definitions, and does not know the new keywords.
            "--quote-all-identifiers",
        ],
        ...["--no-publications", "--no-subscriptions", "--no-tablespaces", "--no-security-labels"],
        `--filter=${runner.file("tables", filter.join(""))}`,
        ...loginOptions(runner, "source", source),
    ]);
    return async (section: string) =>
        entriesIn(await runner.run(["pg_restore", "--list", `--section=${section}`, file]));
}

/**
 * Without its rights, a function is open to all, and a table only to its owner. So a SECURITY DEFINER function gets them at once, before
 * another owner's code runs. Those on tables come last: until then policies and views hide no rows, and owners have schemas on loan. An
 * entry's words do not tell its object, because owners choose them.
 */
async function timesOfRights({ runner, old, file }: Load) {
    const all = entriesIn(await runner.run(["pg_restore", "--list", "--verbose", file]));
    const rights = all.filter((entry) => isKind(entry, "ACL"));
    const rightsOn = (wanted: number) => {
        const ids = new Set(all.filter(({ catalog }) => catalog === wanted).map(({ id }) => id));
        return rights.filter(({ needs }) => needs.some((id) => ids.has(id)));
    };
    const late = new Set(rightsOn(RELATIONS).map(({ id }) => id));

    const definers = await old.column<number>(`SELECT oid FROM pg_proc p WHERE ${LENDS_RIGHTS}`);
    return {
        // Who passes a right on needs the function's schema.
        onSchemas: rightsOn(SCHEMAS),
        isLate: ({ id }: Entry) => late.has(id),
        withEarly: (entry: Entry): Entry[] =>
            entry.catalog === FUNCTIONS && definers.includes(entry.oid)
                ? [entry, ...rights.filter(({ needs }) => needs.includes(entry.id))]
                : [entry],
    };
}

/** The indexes with a function or an operator that is not built in. One that reads a table may have got other answers before. */
export const REINDEXING = `SELECT DISTINCT format('REINDEX INDEX %s;', c.oid::regclass) FROM pg_class c JOIN pg_depend ON (classid, objid) = (c.tableoid, c.oid)
    WHERE relkind = 'i' AND refobjid >= 16384 AND refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass)`;

/** OID -> owner, of the extensions that their owners may create. A dump does not name them. */
async function extensionOwners({ old, target, roles }: Load): Promise<Map<number, string>> {
    const trusted = await Session.with(target, (session) =>
        session.column("SELECT name FROM pg_available_extension_versions WHERE trusted"),
    );
    const rows = await old.rows<{ oid: number; owner: string }>(
        "SELECT oid, pg_get_userbyid(extowner) AS owner FROM pg_extension WHERE extname = ANY ($1)",
        trusted,
    );
    const isOrdinary = (name: string) =>
        roles.some((role) => role.name === name && !isSuperuser(role));
    return new Map(
        rows.filter(({ owner }) => isOrdinary(owner)).map(({ oid, owner }) => [oid, owner]),
    );
}

/** Returns a function that restores entries in their order, each by the right login. */
function restorer({ runner, target, roles, file }: Load, extensions: ReadonlyMap<number, string>) {
    const loginOf = (entry: Entry): string => {
        if (entry.catalog === EXTENSIONS) return extensions.get(entry.oid) ?? BOOTSTRAP;
        const kinds = [
            "ACL",
            "COMMENT",
            "SEQUENCE SET",
            "SEQUENCE OWNED BY",
            "TABLE DATA",
            "USER MAPPING",
        ];
        if (WITHOUT_CODE.includes(entry.catalog) || isKind(entry, ...kinds)) return BOOTSTRAP;
        return ownerOf(
            entry,
            roles.map(({ name }) => name),
        );
    };
    return async (entries: readonly Entry[]) => {
        const logins = entries.map(loginOf);
        for (let first = 0, end = 1; first < entries.length; end++) {
            const username = logins[first]!;
            if (logins[end] === username) continue;
            await runner.run([
                ...["pg_restore", "--exit-on-error", "--no-tablespaces", file],
                listOption(runner, entries.slice(first, end)),
                // A materialized view has the rows that the policies show to its owner.
                ...(username === BOOTSTRAP ? [] : ["--no-owner", "--enable-row-security"]),
                ...loginOptions(runner, "target", { ...target, username }),
            ]);
            first = end;
        }
    };
}

/** The progress of smaller tables is not logged. */
const LARGE = 64 * 1024 * 1024;

async function copyRows({ old, source, target, tables }: Load): Promise<void> {
    log(`copy ${tables.length} tables from ${source.host}`);
    await Session.with(source, async (witness) => {
        for (const table of tables) {
            if (table.bytes > LARGE) log(`copy table ${table.name}`);
            await Session.with({ ...target, username: table.owner }, (owner) =>
                copyTable(table, { old, witness, new: owner }),
            ).catch((error: unknown) => {
                // Classes 22, 23 and 42 are errors of data, constraints and names. Others may pass at the next attempt.
                if (!/^(22|23|42)/.test(codeOf(error) ?? "")) throw error;
                throw new Error(`table ${table.name} cannot be copied: ${messageOf(error)}`);
            });
        }
    });
}
