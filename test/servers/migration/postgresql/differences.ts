// Kinds of difference that can arise while a cluster follows shop.sql. Each has the side on which it is planted, the statements that plant
// it and take it back, and what the refusal must say.
import type { Side } from "../move.js";

type Kind = readonly [side: Side, plant: string, undo: string, refusal: RegExp];

const values = (table: string) =>
    new RegExp(`table public.${table} has other values in at least 1 of its`);
/** The old server rewrites a column without logging its rows for the replication. */
const rewriting = (expression: string) =>
    `ALTER TABLE products ALTER weight TYPE real USING ${expression}`;
const inRow = (table: string, id: number, before: string, after: string): Kind => [
    "new",
    `UPDATE ${table} SET ${after} WHERE id = ${id}`,
    `UPDATE ${table} SET ${before} WHERE id = ${id}`,
    values(table),
];
const alter = (side: Side, object: string, plant: string, undo: string, refusal: RegExp): Kind => [
    side,
    `ALTER ${object} ${plant}`,
    `ALTER ${object} ${undo}`,
    refusal,
];

export const DIFFERENCES: Readonly<Record<string, Kind>> = {
    "a rewrite of values that the replication does not carry": [
        "old",
        rewriting("weight * 2"),
        rewriting("weight / 2"),
        /table public.products has other values in at least \d+ of its 102 rows/,
    ],
    "the last digit of a float": inRow("other_types", 1, "f8 = 0.1::float8 + 0.2", "f8 = 0.3"),
    "row-level security that is off": alter(
        "new",
        "TABLE documents",
        "DISABLE ROW LEVEL SECURITY",
        "ENABLE ROW LEVEL SECURITY",
        /documents: row-level security is "on" on the old server, and "off"/,
    ),
    "row-level security that is forced on the old server": alter(
        "old",
        "TABLE documents",
        "FORCE ROW LEVEL SECURITY",
        "NO FORCE ROW LEVEL SECURITY",
        /documents: row-level security is "on, forced" on the old server, and "on"/,
    ),
    "a foreign key that is not checked": alter(
        "new",
        `TABLE "Back Office"."In""voices\n"`,
        "DISABLE TRIGGER ALL",
        "ENABLE TRIGGER ALL",
        /disabled check of .*customer_fkey.* exists only in the new cluster/s,
    ),
    "a missing row": [
        "new",
        "DELETE FROM counters",
        "INSERT INTO counters VALUES (1, 0)",
        /table public.counters has 1 rows on the old server, and 0 in the new/,
    ],
    "an added row": [
        "new",
        "INSERT INTO documents VALUES (99)",
        "DELETE FROM documents WHERE id = 99",
        /documents has 30 rows on the old server, and 31/,
    ],
    "NULL in place of an empty text": inRow("plain_types", 1, "t = ''", "t = NULL"),
    "a trailing blank": inRow("plain_types", 2, "v = 'a  '", "v = 'a '"),
    "the scale of a number": inRow("plain_types", 4, "n = 1.500", "n = 1.5"),
    "the sign of zero": inRow("other_types", 3, "f8 = '-0'", "f8 = 0"),
    "the case of a citext": inRow("other_types", 1, "ct = 'MiXed'", "ct = 'mixed'"),
    "the last byte of a large value": inRow(
        "plain_types",
        4,
        "t = repeat(md5('large'), 100000)",
        "t = left(t, -1) || 'X'",
    ),
    "values swapped between two rows": [
        "new",
        ...(Array<string>(2).fill(
            "UPDATE documents SET id = -id WHERE id < 3; UPDATE documents SET id = 3 + id WHERE id < 0",
        ) as [string, string]),
        /documents has other values/,
    ],
    "one of two equal rows changed into another pair": [
        "new",
        "UPDATE lines SET product = 1 WHERE order_id = 401",
        "UPDATE lines SET product = 2 WHERE order_id = 401",
        /table public.lines has other values/,
    ],
    "a row that a policy hides from its owner": [
        "new",
        `UPDATE "Back Office".ledger SET amount = -6 WHERE id = 2`,
        `UPDATE "Back Office".ledger SET amount = -5 WHERE id = 2`,
        /"Back Office".ledger has other values/,
    ],
    "a row of one partition": [
        "new",
        "UPDATE ONLY orders_2026 SET total = 1 WHERE id = 400",
        "UPDATE ONLY orders_2026 SET total = 400 WHERE id = 400",
        /orders_2026 has other values/,
    ],
    "a publication without deletes": [
        "old",
        ...(["insert, update, truncate", "insert, update, delete, truncate"].map(
            (kinds) =>
                `SELECT format('ALTER PUBLICATION %I SET (publish = ''${kinds}'')', pubname) FROM pg_publication \\gexec`,
        ) as [string, string]),
        /publication \S+ was changed or dropped/,
    ],
    "a column": alter(
        "old",
        "TABLE products",
        "ADD cents int DEFAULT 0",
        "DROP cents",
        /products: column cents exists only on the old server/,
    ),
    "a column's type": alter(
        "old",
        "TABLE plain_types",
        "ALTER v TYPE varchar(6)",
        "ALTER v TYPE varchar(5)",
        /column v is "character varying\(6\)" on the old/,
    ),
    "a default": alter(
        "old",
        "TABLE documents",
        "ALTER body SET DEFAULT ''",
        "ALTER body DROP DEFAULT",
        /column body: default exists only on the old/,
    ),
    "NOT NULL": alter(
        "new",
        "TABLE documents",
        "ALTER body SET NOT NULL",
        "ALTER body DROP NOT NULL",
        /column body is "text" on the old server, and "text NOT NULL"/,
    ),
    "an index": [
        "old",
        "CREATE UNIQUE INDEX one ON products (price)",
        "DROP INDEX one",
        /products: index public.one exists only on the old/,
    ],
    "a constraint": alter(
        "old",
        "TABLE documents",
        "ADD CONSTRAINT small CHECK (id < 1000)",
        "DROP CONSTRAINT small",
        /documents: constraint small exists only/,
    ),
    "a table": [
        "old",
        "CREATE TABLE fresh (id int PRIMARY KEY)",
        "DROP TABLE fresh",
        /table public.fresh exists only on the old server/,
    ],
    "a table in the new cluster": [
        "new",
        "CREATE TABLE fresh (id int)",
        "DROP TABLE fresh",
        /table public.fresh exists only in the new cluster/,
    ],
    "a renamed table": [
        "old",
        "ALTER TABLE counters RENAME TO tallies",
        "ALTER TABLE tallies RENAME TO counters",
        /table public.counters exists only in the new/,
    ],
    "an unlogged table": [
        "old",
        "CREATE UNLOGGED TABLE fleeting (id int PRIMARY KEY)",
        "DROP TABLE fleeting",
        /public.fleeting are unlogged/,
    ],
    "a large object": ["old", "SELECT lo_create(7)", "SELECT lo_unlink(7)", /it has large objects/],
    "a view's options": alter(
        "new",
        "VIEW totals",
        "RESET (security_barrier)",
        "SET (security_barrier)",
        /view public.totals: options/,
    ),
    "a view whose text differs between the releases": alter(
        "old",
        "VIEW totals",
        "RENAME sum TO total",
        "RENAME total TO sum",
        /totals: column sum exists only in the new/,
    ),
    "a number in a view": [
        "old",
        ...(["0.19", "19"].map(
            (rate) =>
                `CREATE OR REPLACE VIEW taxes AS SELECT id * ${rate}::float8 AS tax FROM products`,
        ) as [string, string]),
        /view public.taxes: definition/,
    ],
    "a function": alter(
        "old",
        "FUNCTION note",
        "SECURITY INVOKER",
        "SECURITY DEFINER",
        /function public.note\(\): definition differs/,
    ),
    "a disabled trigger": alter(
        "new",
        "TABLE written",
        "DISABLE TRIGGER noting",
        "ENABLE TRIGGER noting",
        /written: trigger noting differs/,
    ),
    "a disabled rule": alter(
        "new",
        "TABLE schema_migrations",
        "DISABLE RULE kept",
        "ENABLE RULE kept",
        /schema_migrations: rule kept differs/,
    ),
    "a value of an enum": alter(
        "old",
        "TYPE mood",
        "RENAME VALUE 'sad' TO 'blue'",
        "RENAME VALUE 'blue' TO 'sad'",
        /type public.mood: definition is/,
    ),
    "a sequence's step": alter(
        "old",
        "SEQUENCE tickets",
        "INCREMENT 2",
        "INCREMENT 1",
        /sequence public.tickets: limits/,
    ),
    "an extension": [
        "old",
        "CREATE EXTENSION ltree",
        "DROP EXTENSION ltree",
        /extension ltree exists only on the old/,
    ],
    "an owner": alter(
        "new",
        "TABLE counters",
        "OWNER TO billing",
        "OWNER TO deployer",
        /counters: owner is "deployer" on the old server, and "billing"/,
    ),
    "a right on a table": [
        "old",
        "GRANT DELETE ON audit TO readers",
        "REVOKE DELETE ON audit FROM readers",
        /audit: rights of readers is "DELETE, SELECT"/,
    ],
    "a right on a column": [
        "new",
        "GRANT SELECT (weight) ON products TO shop",
        "REVOKE SELECT (weight) ON products FROM shop",
        /column weight: rights of shop exists only in the new/,
    ],
    "a right on an extension's function": [
        "old",
        "REVOKE EXECUTE ON FUNCTION akeys FROM PUBLIC",
        "GRANT EXECUTE ON FUNCTION akeys TO PUBLIC",
        /akeys\S+ revoked rights of PUBLIC exists only on the old/,
    ],
    "a right on the catalog": [
        "old",
        "GRANT SELECT ON pg_statistic TO shop",
        "REVOKE SELECT ON pg_statistic FROM shop",
        /pg_statistic: granted rights of shop exists only on the old/,
    ],
    "a table inside of an extension": [
        "old",
        "CREATE TABLE kept (id int); ALTER EXTENSION citext ADD TABLE kept",
        "ALTER EXTENSION citext DROP TABLE kept; DROP TABLE kept",
        /table public.kept of an extension exists only on the old/,
    ],
    "a time zone that the administrator's own hides": alter(
        "old",
        "ROLE postgres",
        "SET TimeZone = UTC",
        "RESET TimeZone",
        /the user's own TimeZone hide what other clients get/,
    ),
    "a right on the database": [
        "old",
        "GRANT CREATE ON DATABASE shop TO shop",
        "REVOKE CREATE ON DATABASE shop FROM shop",
        /database: rights of shop is "CONNECT, CREATE" on the old/,
    ],
    "default privileges": alter(
        "old",
        "DEFAULT PRIVILEGES FOR ROLE billing",
        "GRANT SELECT ON TABLES TO shop",
        "REVOKE SELECT ON TABLES FROM shop",
        /default privileges for role billing/,
    ),
    "a policy's condition": alter(
        "new",
        "POLICY own ON documents",
        "USING (true)",
        "USING (tenant = current_user)",
        /policy own: conditions/,
    ),
    "a role": [
        "old",
        "CREATE ROLE intern LOGIN",
        "DROP ROLE intern",
        /role intern exists only on the old/,
    ],
    "a role's attribute": alter("new", "ROLE shop", "BYPASSRLS", "NOBYPASSRLS", /role shop is/),
    "a membership": [
        "old",
        "GRANT readers TO shop",
        "REVOKE readers FROM shop",
        /role shop: membership in readers exists only on the old/,
    ],
    "the time zone": alter(
        "old",
        "DATABASE shop",
        "SET TimeZone = 'Asia/Tokyo'",
        "RESET TimeZone",
        /setting TimeZone is "Asia\/Tokyo" on the old server, and "UTC"/,
    ),
    "a role's setting": alter(
        "old",
        "ROLE deployer",
        "SET lock_timeout = '1s'",
        "RESET lock_timeout",
        /role deployer: setting lock_timeout/,
    ),
    "a prepared transaction": [
        "old",
        "BEGIN; INSERT INTO documents VALUES (99); PREPARE TRANSACTION 'open'; SELECT pg_sleep(1)",
        "ROLLBACK PREPARED 'open'",
        /the transactions 'open' are prepared/,
    ],
};
