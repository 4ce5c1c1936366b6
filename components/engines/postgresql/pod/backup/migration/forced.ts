// FORCE ROW LEVEL SECURITY during a migration. The replication writes as a table's owner, so it cannot write while the policies apply to that
// owner. Until the cutover such a table is not forced, and has a policy without effect as a mark. Its owner's views would show all rows, so
// only superusers log in while a mark exists (state.ts). The marks are part of the data, so a restore can force the tables again.

import { NAME, OWN_RELATIONS, relations } from "./relations";
import { FOLLOWER } from "../../accounts";
import type { Session } from "./session";

export const MARK = `${FOLLOWER}_forced`;

/** A condition on pg_policy. Another policy with that name is its owner's. */
export const IS_MARK = `(polname = '${MARK}' AND NOT polpermissive AND polwithcheck IS NULL AND pg_get_expr(polqual, polrelid) = 'true') IS TRUE`;
export const IS_MARKED = `EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid AND ${IS_MARK})`;

/**
 * A condition on the old server's tables. The copy and the replication run the code of other owners, such as CHECK constraints. It
 * could read this table through a view or a function of this table's owner while it is not forced.
 */
export const IS_EXPOSED = `relforcerowsecurity
    AND EXISTS (SELECT FROM (SELECT relowner FROM pg_class WHERE relpersistence <> 't' UNION SELECT typowner FROM pg_type WHERE typtype = 'd')
        AS others (owner) WHERE NOT pg_has_role(owner, c.relowner, 'usage'))
    AND EXISTS (SELECT FROM pg_roles WHERE NOT rolsuper AND NOT rolbypassrls AND pg_has_role(oid, c.relowner, 'usage') AND oid IN (
        SELECT proowner FROM pg_proc WHERE prosecdef
        UNION SELECT v.relowner FROM pg_depend JOIN pg_rewrite w ON (classid, objid) = (w.tableoid, w.oid) JOIN pg_class v ON v.oid = ev_class
            WHERE (refclassid, refobjid) = (c.tableoid, c.oid) AND v.relkind <> 'm' AND (rulename <> '_RETURN' OR NOT EXISTS (
                SELECT FROM pg_options_to_table(v.reloptions) WHERE CASE option_name WHEN 'security_invoker' THEN option_value::bool END))))`;

/** The statements that stop forcing the tables of `session`, and mark them. */
export const lifting = async (session: Session): Promise<string> =>
    (await relations(session, "relforcerowsecurity"))
        .map(
            (
                name,
            ) => `ALTER TABLE ${name} NO FORCE ROW LEVEL SECURITY; DROP POLICY IF EXISTS ${MARK} ON ${name};
                CREATE POLICY ${MARK} ON ${name} AS RESTRICTIVE USING (true);`,
        )
        .join("");

/** Selects the statements that force the marked tables again. */
export const FORCING = `SELECT format('ALTER TABLE %1$s FORCE ROW LEVEL SECURITY; DROP POLICY ${MARK} ON %1$s;', ${NAME})
    FROM ${OWN_RELATIONS} AND ${IS_MARKED}`;

export const forcing = async (session: Session): Promise<string> =>
    (await session.column(FORCING)).join("");
