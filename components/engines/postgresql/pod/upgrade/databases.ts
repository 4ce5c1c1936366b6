// How the steps of a major upgrade ask a server. Members do that with the driver, and the origin job with psql.

/** Resolves to the column `name` of a statement's rows. A query begins with SELECT. */
export type AskNames = (database: string, statement: string) => Promise<string[]>;

export const DATABASES =
    "SELECT datname AS name FROM pg_database WHERE datallowconn AND datconnlimit <> -2";
