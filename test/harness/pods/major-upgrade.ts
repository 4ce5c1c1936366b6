// What the tests and the benchmark of PostgreSQL's major upgrade share: a cluster of 17 with a shop's schema, and clients that write.
import { readFileSync } from "node:fs";
import path from "node:path";
import { type ClusterRecord, recordOf } from "../../../components/pod/record.js";
import { contentOf } from "../../servers/migration/postgresql/content.js";
import { Database, NUMBERED, type Writers } from "./backup.js";
import { eventually } from "./kubernetes.js";
import { type Config, succeeded } from "./stack.js";
import { postgresql } from "./subjects.js";

/** Both images have both versions. */
export const OLD = { image: "localhost/postgresql:17", version: "17" };
export const NEW = { image: "localhost/postgresql:18", version: "18" };

/** With an image that has both, only the version changes. The entry is needed because the sandbox's tag names 18. */
export const OLD_IN_NEW_IMAGE = { ...NEW, version: "17", allowChanges: [`image:${NEW.image}`] };

/** The shop has pg_stat_statements in a schema in which these roles can create functions. */
export const SHOP_OWNERS = "owner:app,deployer";

const SHOP = readFileSync(
    path.join(import.meta.dirname, "../../servers/migration/postgresql/shop.sql"),
    "utf8",
)
    // Quorum has an account of that name.
    .replace(/^CREATE ROLE replication .*$/m, "");

const ONE_LETTER = String.raw`'$.n ? (@ like_regex "^\\w$")'`;
const [IS_ONE_LETTER, HAS_ONE_LETTER] = [
    `document @? ${ONE_LETTER}`,
    `json_exists(document, ${ONE_LETTER})`,
];

/** Rows of a kilobyte with an index, relations that a replica links in another way, a letter that has a capital only in 18,
 * an extension of the application, more subscriptions than a server allows by default, and statistics that are not UTF-8. */
const ballast = (megabytes: number) => `
    CREATE TABLE ballast (id int PRIMARY KEY, pad text);
    SELECT format('INSERT INTO ballast SELECT n, repeat(md5(n::text), 32) FROM generate_series(%s, %s) n', first, first + 4499)
        FROM generate_series(1, ${megabytes * 900}, 4500) AS first \\gexec
    CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 1000) AS id;
    SELECT lo_from_bytea(4711, repeat('large object', 10000)::bytea);
    SET ROLE app; CREATE EXTENSION ltree; RESET ROLE;
    CREATE TABLE words AS SELECT U&'b\\0264n' AS word;
    CREATE UNIQUE INDEX ON words (upper(word));
    CREATE EXTENSION IF NOT EXISTS citext;
    CREATE TABLE tagged AS SELECT ARRAY[word]::citext[] AS tags, jsonb_build_object('n', word) AS document
        FROM (SELECT U&'\\0400' || generate_series(1, 2000) UNION SELECT U&'\\A7CB') AS words (word);
    CREATE INDEX ON tagged USING gin (tags);
    CREATE INDEX ON tagged ((1)) WHERE ${IS_ONE_LETTER};
    CREATE INDEX ON tagged ((1)) WHERE ${HAS_ONE_LETTER};
    CREATE TABLE paths AS SELECT (CASE WHEN n > 3000 THEN U&'top.\\00C9cole.n' ELSE 'a.b' END || n)::ltree AS path FROM generate_series(1, 5000) n;
    CREATE INDEX ON paths USING gist (path);
    GRANT CONNECT ON DATABASE app TO quorum;
    CREATE STATISTICS orders_statistics ON customer, state FROM orders;
    SET client_min_messages = error;
    SELECT format('CREATE SUBSCRIPTION s%s CONNECTION %L PUBLICATION p WITH (connect = false)', n, 'host=nowhere') FROM generate_series(1, 11) n \\gexec
    SELECT count(pg_replication_origin_advance(roname, '0/4711')) FROM pg_replication_origin;
    CHECKPOINT;
    VACUUM ANALYZE;
    CREATE DATABASE legacy TEMPLATE template0 ENCODING SQL_ASCII LOCALE_PROVIDER libc LOCALE 'C';
    \\connect legacy
    CREATE TABLE names AS SELECT E'M\\xfcller' AS name FROM generate_series(1, 100);
    ANALYZE names;`;

/** Runs statements as the superuser in the application's database. Default member: the primary. */
export async function inApp(database: Database, statements: string, member?: string) {
    const on = member ?? (await postgresql.leader(database.namespace));
    return (await database.asSuperuser(on, `\\connect app\n${statements}`)).trim();
}

/** Loads the shop's schema, and so many megabytes of rows. */
export const fillShop = (database: Database, megabytes: number): Promise<string> =>
    inApp(database, SHOP + ballast(megabytes));

export async function openShop(name: string, megabytes: number, config: Config) {
    const database = await Database.open(postgresql, name);
    succeeded(await database.up(config));
    await fillShop(database, megabytes);
    await database.ask(NUMBERED);
    return database;
}

/** A line for each table and large object of a member, read without Quorum's code. It leaves out what clients change, and what a replica lacks. */
export async function shopOn(database: Database, member?: string): Promise<string[]> {
    const run = (statements: string) =>
        inApp(
            database,
            statements.replace(
                "WHERE schemaname",
                "WHERE tablename NOT IN ('cache', 'writes') AND schemaname",
            ),
            member,
        );
    const sequences = /\|[tf]$/;
    const lines = (await contentOf(run)).split("\n").filter((line) => !sequences.test(line));
    const others = `SELECT md5(lo_get(4711)); SELECT count(*) FROM pg_replication_origin_status WHERE remote_lsn = '0/4711';
        SELECT extname, extowner::regrole, (SELECT count(*) FROM pg_shdepend WHERE classid = e.tableoid AND objid = e.oid)
        FROM pg_extension e WHERE extname = 'ltree'`;
    return [...lines, await inApp(database, others, member)];
}

/** Whether indexes find the same rows as scans. 17 has computed their entries in another way than 18 would. */
export async function findsByIndex(database: Database, member?: string): Promise<boolean> {
    const counts = [
        "words WHERE upper(word) = upper(U&'b\\0264n')",
        "tagged WHERE tags @> ARRAY[U&'\\A7CB']::citext[]",
        `tagged WHERE ${IS_ONE_LETTER}`,
        `tagged WHERE ${HAS_ONE_LETTER}`,
        "paths WHERE path ~ U&'*.\\00C9cole.*'",
    ]
        .map((rows) => `SELECT count(*) FROM ${rows};`)
        .join("");
    const without = (scans: string[]) =>
        inApp(
            database,
            scans.map((scan) => `SET enable_${scan}scan = off;`).join("") + counts,
            member,
        );
    return (await without(["seq"])) === (await without(["index", "indexonly", "bitmap"]));
}

export const versionOn = (database: Database, member?: string): Promise<string> =>
    inApp(database, "SELECT current_setting('server_version_num')::int / 10000", member);

export const recordIn = async ({ namespace, name }: Database): Promise<ClusterRecord> =>
    recordOf(await namespace.get("endpointslice", `${name}-write`));

/** The longest time between two acknowledged writes since a time, in seconds. It waits for the end of a gap that still lasts. */
export async function longestGap({ writes }: Writers, since: number): Promise<number> {
    const now = Date.now();
    await eventually("writes to continue", 120, () =>
        Promise.resolve(writes.some(({ acknowledged = 0 }) => acknowledged > now)),
    );
    const times = writes.flatMap(({ acknowledged = 0 }) =>
        acknowledged > since ? acknowledged : [],
    );
    const all = [since, ...times.sort((one, other) => one - other), Date.now()];
    return all.reduce((most, time, at) => Math.max(most, time - (all[at - 1] ?? time)), 0) / 1000;
}
