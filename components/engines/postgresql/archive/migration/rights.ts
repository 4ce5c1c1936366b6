// The rights of the owners while their objects are created (dump.ts).

import { FOLLOWER, isSuperuser, type Role } from "./roles";
import { codeOf, named, type Session } from "./session";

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

/** The objects of the owner $1 with their parts, such as indexes and triggers. A superuser ($2) may have created anything. */
const OBJECTS = `WITH owned AS (SELECT classid, objid FROM pg_shdepend WHERE deptype = 'o' AND refobjid = $1::regrole
            AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
        UNION SELECT classid, objid FROM pg_depend WHERE $2 AND objid >= 16384),
    parts AS (TABLE owned UNION SELECT d.classid, d.objid FROM pg_depend d JOIN owned o ON (refclassid, refobjid) = (o.classid, o.objid)
        WHERE deptype IN ('a', 'i') AND (d.classid <> 'pg_class'::regclass OR refclassid = 'pg_class'::regclass)),
    used AS (SELECT DISTINCT refclassid AS classid, refobjid AS objid FROM pg_depend JOIN parts USING (classid, objid))`;
const schemasOf = (objects: string) =>
    `(SELECT DISTINCT schema FROM ${objects}, pg_identify_object(classid, objid, 0) WHERE schema !~ '^(pg_|information_schema$)') AS schemas`;

/** Each selects what follows GRANT. */
const NEEDED = {
    "pre-data": `${OBJECTS} SELECT 'ALL ON SCHEMA ' || schema FROM ${schemasOf("owned")} UNION SELECT 'USAGE ON SCHEMA ' || schema FROM ${schemasOf("used")}`,
    "post-data": `${OBJECTS} SELECT 'REFERENCES ON ' || confrelid::regclass FROM pg_constraint JOIN parts ON (classid, objid) = (tableoid, oid) WHERE contype = 'f'
        UNION SELECT 'EXECUTE ON FUNCTION ' || tgfoid::regprocedure FROM pg_trigger JOIN parts ON (classid, objid) = (tableoid, oid) WHERE NOT tgisinternal`,
};

/** A superuser may have created an owner's objects. So each owner gets a temporary role, with the rights that these objects need. */
export class Loan {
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
                `CREATE ROLE ${role}; GRANT ${role} TO ${named(name)} WITH INHERIT true; GRANT CREATE ON DATABASE ${named(database)} TO ${role}`,
            );
        }
    }

    /** Grants what the entries of a section of the dump need. */
    public async grant(section: keyof typeof NEEDED): Promise<void> {
        for (const [owner, role] of this.owners) {
            const rights = await this.old.column(
                NEEDED[section],
                named(owner.name),
                isSuperuser(owner),
            );
            // Only an extension creates its own schema.
            for (const right of rights)
                await this.superuser.run(`GRANT ${right} TO ${role}`).catch(ignoreMissing);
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
