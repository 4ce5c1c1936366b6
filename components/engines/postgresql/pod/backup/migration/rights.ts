// The rights of the owners while their objects are created (dump.ts).

import { respelled } from "./keywords";
import { FOLLOWER } from "../../accounts";
import { isSuperuser, type Role } from "./roles";
import { codeOf, type Session } from "./session";
import { quoteName } from "../../sql";

const GUARD = `${FOLLOWER}_guard`;

/**
 * Refuses every change of a definition that a function makes. Such a function belongs to an owner. It could use its owner's temporary
 * rights, for example to place another function where that of a second owner finds it.
 */
export const GUARDING = `CREATE SCHEMA ${GUARD}; CREATE FUNCTION ${GUARD}.refuse() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    DECLARE
        callers text;
    BEGIN
        GET DIAGNOSTICS callers = PG_CONTEXT;
        IF callers ~ '\\n' THEN RAISE 'a function may not run % while the database is copied', tg_tag; END IF;
    END $$;
    CREATE EVENT TRIGGER ${GUARD} ON ddl_command_start EXECUTE FUNCTION ${GUARD}.refuse()`;
export const UNGUARDING = `DROP SCHEMA ${GUARD} CASCADE`;

/** A condition on `pg_proc p`. An aggregate may call the functions that its owner may. */
export const LENDS_RIGHTS = `(p.prosecdef OR p.prokind = 'a' AND EXISTS (SELECT FROM pg_depend JOIN pg_proc f ON (refclassid, refobjid) = (f.tableoid, f.oid)
    WHERE (classid, objid) = (p.tableoid, p.oid) AND f.prosecdef))`;

/**
 * Closes the functions that lend their owner's rights to all others, and opens them again as they were. While schemas are on loan and rows
 * lack their policies, such a function could give more than on the old server. Both statements need the same session.
 */
export const DEFINERS = {
    closing: `CREATE TEMPORARY TABLE definers AS SELECT oid AS id, proacl::text AS rights FROM pg_proc p WHERE oid >= 16384 AND ${LENDS_RIGHTS};
        UPDATE pg_proc SET proacl = ARRAY[makeaclitem(proowner, proowner, 'EXECUTE', false)] FROM definers WHERE oid = id`,
    opening:
        "UPDATE pg_proc SET proacl = rights::aclitem[] FROM definers WHERE oid = id; DROP TABLE definers",
};

/** The objects of the owner $1. The catalog does not list those of the first superuser, so a superuser ($2) counts as the owner of all. */
const OWNED = `WITH owned AS (SELECT classid, objid FROM pg_shdepend WHERE deptype = 'o' AND refobjid = $1::regrole
        AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
    UNION SELECT classid, objid FROM pg_depend WHERE $2 AND objid >= 16384)`;
const ownsTable = (column: string) => `('pg_class'::regclass::oid, ${column}) IN (TABLE owned)`;

/** Each selects what follows GRANT. */
const NEEDED = {
    "pre-data": `${OWNED} SELECT 'ALL ON SCHEMA ' || schema FROM owned, pg_identify_object(classid, objid, 0) WHERE schema !~ '^(pg_|information_schema$)'
        UNION SELECT 'USAGE ON SCHEMA ' || quote_ident(nspname) FROM pg_namespace
            WHERE nspname !~ '^(pg_|information_schema$)' AND has_schema_privilege($1::regrole::oid, oid, 'USAGE')`,
    "post-data": `${OWNED} SELECT 'REFERENCES ON ' || confrelid::regclass FROM pg_constraint WHERE contype = 'f' AND ${ownsTable("conrelid")}
        UNION SELECT 'EXECUTE ON FUNCTION ' || tgfoid::regprocedure FROM pg_trigger WHERE NOT tgisinternal AND ${ownsTable("tgrelid")}
        UNION SELECT 'USAGE ON SCHEMA ' || pronamespace::regnamespace FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid
            WHERE NOT tgisinternal AND ${ownsTable("tgrelid")}
        UNION SELECT 'USAGE ON SCHEMA ' || relnamespace::regnamespace FROM pg_constraint JOIN pg_class t ON t.oid = confrelid WHERE ${ownsTable("conrelid")}`,
};

/** A superuser may have created an owner's objects. So each owner gets a temporary role, with the rights that these objects need. Before the rows are there, it gets only the schemas that it may use or has objects in. */
export class TemporaryGrants {
    private readonly owners: readonly (readonly [owner: Role, role: string])[];

    public constructor(
        private readonly old: Session,
        private readonly superuser: Session,
        roles: readonly Role[],
    ) {
        this.owners = roles
            .filter(({ isOwner }) => isOwner)
            .map((owner, at) => [owner, `${FOLLOWER}_loan_${at}`]);
    }

    /** With CREATE on the database, an owner may create its trusted extensions. */
    public async begin(database: string): Promise<void> {
        for (const [{ name }, role] of this.owners) {
            await this.superuser.run(
                `CREATE ROLE ${role}; GRANT ${role} TO ${quoteName(name)} WITH INHERIT true; GRANT CREATE ON DATABASE ${quoteName(database)} TO ${role}`,
            );
        }
    }

    /** Grants what the entries of a section of the dump need. */
    public async grant(section: keyof typeof NEEDED): Promise<void> {
        for (const [owner, role] of this.owners) {
            const rights = await this.old.column(
                NEEDED[section],
                quoteName(owner.name),
                isSuperuser(owner),
            );
            // Only an extension creates its own schema.
            for (const right of rights)
                await this.superuser
                    .run(`GRANT ${respelled(right)} TO ${role}`)
                    .catch(ignoreMissing);
        }
    }

    public async end(): Promise<void> {
        const roles = this.owners.map(([, role]) => role).join();
        await this.superuser.run(`DROP OWNED BY ${roles}; DROP ROLE ${roles}`);
    }
}

const NO_SUCH_SCHEMA = "3F000";

function ignoreMissing(error: unknown): void {
    if (codeOf(error) !== NO_SUCH_SCHEMA) throw error;
}
