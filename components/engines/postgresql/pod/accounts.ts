// PostgreSQL's accounts, and the form in which statements contain their passwords.

import { createHash, createHmac, pbkdf2Sync, randomBytes } from "node:crypto";

/** The account of jobs and of other members. It is also the user of PgBouncer's console. */
export const ADMIN = "quorum";

/** In a migration: the role that owns the subscription, and through which {@link ADMIN} has the owners' rights until the cutover. */
export const FOLLOWER = "quorum_origin";

/** Without this the server would log a statement that fails, and so a password's verifier. */
export const HIDE_STATEMENTS = "SET log_min_error_statement = panic";

/** The same for the superuser, who can also keep its statements out of `log_statement` and of the statistics that `pg_monitor` reads. */
export const HIDE_ALL_STATEMENTS = `${HIDE_STATEMENTS}; SET log_statement = none; SET log_min_duration_statement = -1;
    SET pg_stat_statements.track_utility = off`;

/**
 * What PostgreSQL stores of a password (RFC 5803). Statements contain it in place of the password, so neither an error message nor a
 * server's log can contain the password itself. Quorum's passwords are ASCII, which SASLprep does not change.
 */
export function verifierOf(
    password: string,
    salt: Buffer = randomBytes(16),
    rounds = 4096,
): string {
    const salted = pbkdf2Sync(password, salt, rounds, 32, "sha256");
    const keyOf = (name: string) => createHmac("sha256", salted).update(name).digest();
    const stored = createHash("sha256").update(keyOf("Client Key")).digest("base64");
    return `SCRAM-SHA-256$${rounds}:${salt.toString("base64")}$${stored}:${keyOf("Server Key").toString("base64")}`;
}

/** Whether a stored verifier is that of another password. One that is not SCRAM's counts as unknown. */
export function isOfOtherPassword(verifier: string, password: string): boolean {
    const [, rounds, salt] = /^SCRAM-SHA-256\$(\d+):([^$]+)\$/.exec(verifier) ?? [];
    return (
        salt !== undefined &&
        verifier !== verifierOf(password, Buffer.from(salt, "base64"), Number(rounds))
    );
}

/** What pg_rewind calls (https://www.postgresql.org/docs/18/app-pgrewind.html). */
const OF_REWIND = [
    "pg_ls_dir(text, boolean, boolean)",
    "pg_stat_file(text, boolean)",
    "pg_read_binary_file(text)",
    "pg_read_binary_file(text, bigint, bigint, boolean)",
];

/**
 * The statements by which the superuser creates Quorum's accounts, each on one line. They can connect when all other connections are in
 * use. {@link ADMIN} may create databases and roles. It is no superuser, so it needs no certificate (pg_hba).
 */
export function accountsCreation(passwordOf: (account: string) => string): string[] {
    const password = (account: string) => `PASSWORD '${verifierOf(passwordOf(account))}'`;
    return [
        HIDE_STATEMENTS,
        `ALTER ROLE postgres ${password("superuser")}`,
        `CREATE ROLE ${ADMIN} LOGIN CREATEDB CREATEROLE ${password("admin")}`,
        `CREATE ROLE replication LOGIN REPLICATION ${password("replication")}`,
        `CREATE ROLE rewind LOGIN ${password("rewind")}`,
        `GRANT pg_monitor TO ${ADMIN}`,
        `GRANT pg_use_reserved_connections TO ${ADMIN}, replication, rewind`,
        `GRANT SET ON PARAMETER log_min_error_statement TO ${ADMIN}`,
        `GRANT EXECUTE ON FUNCTION ${OF_REWIND.join()} TO rewind`,
    ];
}
