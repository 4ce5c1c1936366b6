// The copy builds FULLTEXT indexes again, so Quorum compares what decides their words. A setting that is corrected later changes no index.

import { isDeepStrictEqual } from "node:util";
import type { Both } from "../../../../../pod/backup/migration/link";
import { about } from "../../../../../pod/backup/migration/source";
import { FULLTEXT } from "../../stored";
import { quoteString } from "../../sql";
import { qualified } from "./rows";
import { type Session, tolerating } from "./session";

const fulltextTablesOf = (session: Session): Promise<string[]> =>
    session.list(`SELECT DISTINCT table_name FROM information_schema.statistics
        WHERE table_schema = ${quoteString(session.database)} AND index_type = 'FULLTEXT'`);

/** The stopwords that the session had which built a table's FULLTEXT indexes. No definition shows them, and the binary log lacks them. */
export interface Stopwords {
    readonly isEnabled: boolean;
    /** Empty for the built-in list. */
    readonly table: string;
}

/** Access denied, and a table that does not exist any more. */
const REFUSED = [1227, 1231];

/** Leaves out the tables that cannot be asked. InnoDB shows one table at a time, which a global variable names. */
export async function stopwordsOf(session: Session): Promise<Map<string, Stopwords>> {
    const found = new Map<string, Stopwords>();
    const tables = await fulltextTablesOf(session);
    if (tables.length === 0) return found;
    const show = (path: string) =>
        session
            .run(`SET GLOBAL innodb_ft_aux_table = ${path === "" ? "NULL" : quoteString(path)}`)
            .then(() => true, tolerating(...REFUSED));
    const previous = await session.value("SELECT IFNULL(@@global.innodb_ft_aux_table, '')");
    // InnoDB encodes the name of a table, and not that of the table's own tablespace.
    const stored =
        await session.rows(`SELECT t.name, IFNULL(s.name, '') FROM information_schema.innodb_tables t
        LEFT JOIN information_schema.innodb_tablespaces_brief s USING (space)`);
    for (const table of tables) {
        const name = `${session.database}/${table}`;
        const path = stored.find((names) => names.includes(name))?.[0];
        if (path === undefined || !(await show(path))) continue;
        const rows =
            await session.rows(`SELECT \`key\`, value FROM information_schema.innodb_ft_config
            WHERE @@global.innodb_ft_aux_table = ${quoteString(path)}`);
        const values = new Map(rows.map(([key, value]) => [key!, value!]));
        if (!values.has("use_stopword")) continue;
        const isEnabled = values.get("use_stopword") === "1";
        found.set(table, {
            isEnabled,
            table: isEnabled ? (values.get("stopword_table_name") ?? "") : "",
        });
    }
    if (!(await show(previous))) await show("");
    return found;
}

async function stopwordObstacles(sessions: Both<Session>) {
    const [theirs, ours] = [await stopwordsOf(sessions.old), await stopwordsOf(sessions.new)];
    const where = (condition: (stopwords: Stopwords, name: string) => boolean) =>
        [...theirs].filter(([name, stopwords]) => condition(stopwords, name)).map(([name]) => name);
    return [
        about(
            where(({ table }) => table !== ""),
            (names) =>
                `the FULLTEXT indexes of ${names} use a stopword table, which the copy cannot: drop them, and create them after the cutover`,
        ),
        about(
            where(
                (stopwords, name) =>
                    stopwords.table === "" &&
                    !isDeepStrictEqual(stopwords, ours.get(name) ?? stopwords),
            ),
            (names) =>
                `the FULLTEXT indexes of ${names} have other stopwords in the new cluster, because the replication does not carry a ` +
                "session's innodb_ft_enable_stopword: drop them on the old server and create them after the cutover, or begin again with a new stack",
        ),
    ].filter((obstacle) => obstacle !== undefined);
}

/** The note about the tables whose stopwords cannot be compared. */
export async function fulltextNote(sessions: Both<Session>): Promise<string | undefined> {
    const [theirs, ours] = [await stopwordsOf(sessions.old), await stopwordsOf(sessions.new)];
    return about(
        (await fulltextTablesOf(sessions.old)).filter(
            (name) => !theirs.has(name) || !ours.has(name),
        ),
        (names) =>
            `the stopwords of the FULLTEXT indexes of ${names} are not compared (that needs SYSTEM_VARIABLES_ADMIN, and in a shared tablespace a plain name): ` +
            "after the cutover, create again those that a session has built with its own stopword settings",
    );
}

/** Why the new cluster's FULLTEXT indexes would have other words than the old server's. */
export async function fulltextObstacles({ old, new: own }: Both<Session>): Promise<string[]> {
    if ((await fulltextTablesOf(old)).length === 0) return [];
    const obstacles = await stopwordObstacles({ old, new: own });
    for (const name of Object.keys(FULLTEXT)) {
        const query = `SELECT IFNULL(@@global.${name}, '')`;
        const [theirs, ours] = [await old.value(query), await own.value(query)];
        if (name.endsWith("_stopword_table") && theirs !== "") {
            obstacles.push(
                `its ${name} is set, and the copy would build FULLTEXT indexes without that table: ` +
                    "drop them, and create them after the cutover",
            );
        } else if (theirs !== ours) {
            obstacles.push(
                `its FULLTEXT indexes depend on ${name}, which is ${theirs || "empty"}: set the same in quorum:settings`,
            );
        }
    }
    return obstacles;
}

const NAME = "`(?:[^`]|``)*`";
/** An index's comment comes before its parser. */
const WITH_PARSER = new RegExp(
    String.raw`\n  FULLTEXT KEY (${NAME}) \(${NAME}(?:,${NAME})*\)(?:'[^']*'|[^'\n])*? WITH PARSER (${NAME})`,
    "g",
);
const unquoted = (name: string): string => name.slice(1, -1).replaceAll("``", "`");

/** The FULLTEXT indexes that have a parser. Only SHOW CREATE TABLE shows it. */
export async function parsersOf(session: Session) {
    const tables = await fulltextTablesOf(session);
    const parsers = [];
    for (const table of tables) {
        const [row] = await session.rows(`SHOW CREATE TABLE ${qualified(session, table)}`);
        for (const [, index, parser] of row![1]!.matchAll(WITH_PARSER))
            parsers.push({ table, index: unquoted(index!), parser: unquoted(parser!) });
    }
    return parsers;
}
