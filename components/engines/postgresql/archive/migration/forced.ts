// FORCE ROW LEVEL SECURITY during a migration. The replication writes as a table's owner, so it cannot write while the policies apply to that
// owner. Until the cutover such a table is not forced, and has a policy without effect as a mark. Its owner's views would show all rows, so
// only superusers log in while a mark exists (state.ts). The marks are part of the data, so a restore can force the tables again.

import { NAME, OWN_RELATIONS, relations } from "./relations";
import { FOLLOWER } from "./roles";
import type { Session } from "./session";

export const MARK = `${FOLLOWER}_forced`;

/** A condition on pg_policy. Another policy with that name is its owner's. */
export const IS_MARK = `(polname = '${MARK}' AND NOT polpermissive AND polwithcheck IS NULL AND pg_get_expr(polqual, polrelid) = 'true') IS TRUE`;
const IS_MARKED = `EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid AND ${IS_MARK})`;

const forEach = async (session: Session, condition: string, statements: (name: string) => string) =>
    (await relations(session, condition)).map(statements).join("");

/** The statements that stop forcing the tables of `session`, and mark them. */
export const lifting = (session: Session): Promise<string> =>
    forEach(
        session,
        "relforcerowsecurity",
        (
            name,
        ) => `ALTER TABLE ${name} NO FORCE ROW LEVEL SECURITY; DROP POLICY IF EXISTS ${MARK} ON ${name};
            CREATE POLICY ${MARK} ON ${name} AS RESTRICTIVE USING (true);`,
    );

/** The statements that remove the marks, and force exactly the tables that are forced on the old server. */
export const forcingAsOld = async (old: Session, own: Session): Promise<string> =>
    (await forEach(
        own,
        `relforcerowsecurity OR ${IS_MARKED}`,
        (name) =>
            `ALTER TABLE ${name} NO FORCE ROW LEVEL SECURITY; DROP POLICY IF EXISTS ${MARK} ON ${name};`,
    )) +
    (await forEach(
        old,
        "relforcerowsecurity",
        (name) => `ALTER TABLE ${name} FORCE ROW LEVEL SECURITY;`,
    ));

/** For psql: forces the marked tables of a database that was restored or copied during its migration. */
export const FORCING_MARKED = `SELECT format('ALTER TABLE %1$s FORCE ROW LEVEL SECURITY; DROP POLICY ${MARK} ON %1$s', ${NAME})
    FROM ${OWN_RELATIONS} AND ${IS_MARKED} \\gexec`;
