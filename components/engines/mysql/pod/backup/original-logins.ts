// The accounts of `users` and Kine's, in a copy of another cluster's data. Their passwords are in that cluster's Secrets.

import { MANAGED } from "../../../../pod/notes";
import { type ClientSql, quoteString } from "../sql";

const HAS_NOTES = `SELECT 1 FROM information_schema.tables WHERE table_schema = 'quorum' AND table_name = 'users'`;
const MANAGED_USERS = `SELECT name FROM quorum.users WHERE note LIKE '${MANAGED}%'`;

/** The jobs of the new cluster give those that it names new passwords, and unlock them (../jobs/logins.ts). */
export async function lockOriginalLogins(sql: ClientSql): Promise<void> {
    const managed = (await sql(HAS_NOTES)).length > 0 ? await sql(MANAGED_USERS) : [];
    const users = ["kine", ...managed.map(([name]) => name!)];
    await sql(
        users
            .map((user) => `ALTER USER IF EXISTS ${quoteString(user)}@'%' ACCOUNT LOCK;`)
            .join("\n"),
    );
}
