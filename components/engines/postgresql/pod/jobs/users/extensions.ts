// Creates extensions as the superuser, in a database whose owner is not trusted.
//
// The script of an extension runs with its schema and those of the required extensions in `search_path`. A function that the owner has put
// there could run as the superuser (https://www.postgresql.org/docs/18/extend-extensions.html#EXTEND-EXTENSIONS-SECURITY). So the script runs in
// a schema in which only superusers can create anything. Afterwards the extension moves to `public` if it can, where applications expect it.

import { Refused } from "../../../../../pod/log";
import type { Database } from "../../../../../pod/plans";
import type { Job } from "../../../../../pod/jobs/job";
import { runEach } from "../../network";
import type { Session } from "../../session";
import { quoteName } from "../../sql";

const SCHEMA = "extensions";

interface Available {
    readonly isInstalled: boolean;
    /** Whether its makers have written the script for a hostile owner, who may create it without the superuser. */
    readonly trusted: boolean;
    readonly relocatable: boolean;
    /** The only schema that it accepts. */
    readonly schema: string | null;
    readonly requires: readonly string[];
}

const AVAILABLE = `SELECT installed_version IS NOT NULL AS "isInstalled", trusted, relocatable, schema, coalesce(requires::text[], '{}') AS requires
    FROM pg_available_extensions e JOIN pg_available_extension_versions v ON v.name = e.name AND version = default_version WHERE e.name = $1`;

/** A schema and those of some extensions, and whether only superusers can create objects in each. Nobody else can rename such a schema. */
const SCHEMAS = `SELECT nspname AS name,
        NOT EXISTS (SELECT FROM pg_roles r WHERE NOT rolsuper AND (r.oid = nspowner OR has_schema_privilege(r.oid, n.oid, 'CREATE'))) AS "isSafe"
    FROM pg_namespace n WHERE nspname = $1 OR oid IN (SELECT extnamespace FROM pg_extension WHERE extname = ANY ($2))`;

const HAS_PATH = `SELECT setrole FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
    WHERE datname = current_database() AND setrole = 0 AND EXISTS (SELECT FROM unnest(setconfig) AS setting WHERE setting ^@ 'search_path=')`;

/** Creates the missing extensions and those that they require, all or none. `session` is in that database. */
export async function createExtensions(job: Job, session: Session, database: Database) {
    const created = new Map<string, Available>();
    const create = async (name: string): Promise<void> => {
        const [extension] = await session.rows<Available>(AVAILABLE, name);
        if (!extension) {
            throw new Refused(
                `the members' image has no extension ${name}. Correct quorum:databases.${database.name}.extensions, or name another quorum:image.`,
            );
        }
        if (extension.isInstalled) return;
        for (const required of extension.requires) await create(required);
        const schema = extension.schema ?? SCHEMA;
        // CREATE SCHEMA IF NOT EXISTS refuses the name pg_catalog.
        if (!(await hasSchema(session, schema)))
            await session.rows(`CREATE SCHEMA ${quoteName(schema)}`);
        const searched = await session.rows<{ name: string; isSafe: boolean }>(
            SCHEMAS,
            schema,
            extension.requires,
        );
        // The owner may have renamed its own schema of that name for a moment.
        const unsafe = searched.some((each) => each.name === schema)
            ? searched.find(({ isSafe }) => !isSafe)
            : { name: schema };
        if (unsafe && !extension.trusted) {
            throw new Refused(
                `extension ${name} needs the schema ${quoteName(unsafe.name)} of database ${database.name}, where its owner could have put code that ` +
                    `would run as the superuser. If you trust the owner, run this with quorum sql --admin in that database, and then pulumi up again: ` +
                    `CREATE EXTENSION ${quoteName(name)} CASCADE`,
            );
        }
        await job.step(`create extension ${name} in database ${database.name}`);
        await session.rows(`CREATE EXTENSION ${quoteName(name)} SCHEMA ${quoteName(schema)}`);
        created.set(name, extension);
    };

    await session.rows("BEGIN");
    const hadSchema = await hasSchema(session, SCHEMA);
    for (const name of database.extensions) await create(name);
    for (const [name, { relocatable }] of [...created].reverse()) {
        if (relocatable)
            await tryTo(session, `ALTER EXTENSION ${quoteName(name)} SET SCHEMA public`);
    }
    // The schema can be dropped only if it is empty.
    if (!hadSchema && !(await tryTo(session, `DROP SCHEMA IF EXISTS ${SCHEMA}`))) {
        await session.rows(`GRANT USAGE ON SCHEMA ${SCHEMA} TO PUBLIC`);
        if ((await session.rows(HAS_PATH)).length === 0) {
            await session.rows(
                `ALTER DATABASE ${quoteName(database.name)} SET search_path = "$user", public, ${SCHEMA}`,
            );
        }
    }
    await session.rows("COMMIT");
}

const hasSchema = async (session: Session, name: string): Promise<boolean> =>
    (await session.rows("SELECT oid FROM pg_namespace WHERE nspname = $1", name)).length > 0;

/** Runs a statement whose failure does not end the transaction. Resolves to whether it has succeeded. */
const tryTo = (session: Session, statement: string): Promise<boolean> =>
    runEach(session, ["SAVEPOINT attempt", statement]).then(
        () => true,
        () => session.rows("ROLLBACK TO attempt").then(() => false),
    );
