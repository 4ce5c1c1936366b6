// The copy builds FULLTEXT indexes anew. No comparison reads their words, and a setting that is corrected later does not change them.

import type { Both } from "../../../archive/migration/link";
import { FULLTEXT } from "../../stored";
import { quoted } from "../servers";
import { qualified } from "./rows";
import type { Session } from "./session";

export const fulltextTablesOf = (session: Session): Promise<string[]> =>
    session.list(`SELECT DISTINCT table_name FROM information_schema.statistics
        WHERE table_schema = ${quoted(session.database)} AND index_type = 'FULLTEXT'`);

/** Why the new cluster's FULLTEXT indexes would have other words than the old server's. */
export async function fulltextObstacles({ old, new: own }: Both<Session>): Promise<string[]> {
    if ((await fulltextTablesOf(old)).length === 0) return [];
    const obstacles = [];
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
