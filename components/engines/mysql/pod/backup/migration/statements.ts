// The statement at which the channel has stopped. A statement about tables may only be worded for the old server: it names the old
// database, or has an unquoted name that the new release reserves. The follower runs such a statement in other words.

import type { Both } from "../../../../../pod/backup/migration/link";
import { quoteName, quoteString } from "../../sql";
import type { Session } from "./session";

export interface Statement {
    readonly gtid: string;
    /** Each character is one byte. */
    readonly text: string;
    /** The default database of its session on the old server, in backticks; "" for none. */
    readonly database: string;
    /** The query that shows it in full. */
    readonly query: string;
}

const asBytes = (text: string): string => Buffer.from(text).toString("latin1");

/** How many events of the relay log one query reads. */
const PAGE = 1000;

/** Reads a transaction from the relay log. `undefined` if it is not one statement, but has rows. */
export async function statementOf(primary: Session, gtid: string): Promise<Statement | undefined> {
    const [place = []] = await primary.rows("SHOW REPLICA STATUS FOR CHANNEL 'origin'");
    // Relay_Log_File and Relay_Log_Pos: all before this place is applied.
    let [file, position] = [place[7]!, place[8]!];
    let isNext = false;
    for (;;) {
        const show = (from: string, limit: number) =>
            `SHOW RELAYLOG EVENTS IN ${quoteString(file)} FROM ${from} LIMIT ${limit} FOR CHANNEL 'origin'`;
        const events = (await primary.bytes(show(position, PAGE))).map((event) =>
            event.map((value) => value?.toString("latin1") ?? ""),
        );
        for (const [, at, type, , , info] of events) {
            if (type!.startsWith("Gtid")) isNext = info!.includes(`'${gtid}'`);
            if (!isNext || type !== "Query") continue;
            if (/^(BEGIN$|XA START )/.test(info!)) return undefined;
            const [, database = "", text] =
                /^(?:use (`(?:[^`]|``)*`); )?(.*?)(?: \/\* xid=\d+ \*\/)?$/s.exec(info!)!;
            return { gtid, text: text!, database, query: show(at!, 1) };
        }
        const [, last, type, , , info] = events.at(-1) ?? [];
        if (events.length === PAGE) position = last!;
        else if (type === "Rotate" && !info!.startsWith(`${file};`))
            [file, position] = [info!.split(";")[0]!, "4"];
        else return undefined;
    }
}

const TEXT = String.raw`'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"`;
/** The server runs what a comment with an exclamation mark has. */
const COMMENT = String.raw`/\*(?!!).*?\*/|(?:#|--(?=\s))[^\n]*`;
const NAME = "`(?:[^`]|``)*`|[\\w$\\x80-\\xff]+";
const TOKEN = new RegExp(`${TEXT}|${COMMENT}|${NAME}`, "gs");

/** One line without texts and comments, which may have the application's data. */
function outlineOf({ text }: Statement): string {
    const bare = text.replaceAll(TOKEN, (token) =>
        /^['"]/.test(token) ? "'...'" : /^[/#-]/.test(token) ? " " : token,
    );
    return Buffer.from(bare, "latin1").toString().replaceAll(/\s+/g, " ").trim();
}

const SHOWN_CHARACTERS = 150;

/** The beginning of a statement, for a message. */
export function beginningOf(statement: Statement): string {
    const outline = outlineOf(statement);
    return outline.length > SHOWN_CHARACTERS
        ? `${outline.slice(0, SHOWN_CHARACTERS)} ...`
        : outline;
}

/** A stored program keeps its text and its session's settings, so it would differ after any translation. */
const ABOUT_TABLES = /^(TRUNCATE|(CREATE|ALTER|DROP|RENAME) (TABLES?|(\w+ )?INDEX))\b/i;

/**
 * The log does not show a statement's SQL mode and character set, and they decide where a text or a name ends. A server's release decides
 * whether a versioned comment is code. So what was a text on the old server could run as code here.
 */
const AMBIGUOUS = /[\\"]|[^\t\n\r -~]|\/\*!/;

/** Other schema changes that do not depend on their session's settings. */
const PLAIN = /^(DROP (VIEW|TRIGGER|PROCEDURE|FUNCTION|EVENT)|ALTER (DATABASE|SCHEMA))\b/i;

/**
 * The statement in words for the new cluster. `undefined` if it needs no other words; a reason if it cannot get them.
 *
 * @param needsSession whether the channel has refused it although a session may accept it, also in the same words.
 */
export async function translate(
    statement: Statement,
    servers: Both<Session>,
    needsSession = false,
) {
    const outline = outlineOf(statement);
    if (!ABOUT_TABLES.test(outline) && !(needsSession && PLAIN.test(outline))) return undefined;
    const reservedBy = (session: Session) =>
        session.list("SELECT word FROM information_schema.keywords WHERE reserved");
    const reserved = new Set(await reservedBy(servers.new));
    for (const word of await reservedBy(servers.old)) reserved.delete(word);
    const [from, to] = [servers.old.database, servers.new.database];
    const oldNames = from === to ? [] : [from, quoteName(from)].map(asBytes);
    const { text } = statement;
    const translated = text.replaceAll(TOKEN, (token, at: number) => {
        const isDatabase =
            oldNames.includes(token) &&
            text[at - 1] !== "." &&
            /^\s*\./.test(text.slice(at + token.length));
        if (isDatabase) return asBytes(quoteName(to));
        return reserved.has(token.toUpperCase()) ? quoteName(token) : token;
    });
    if (translated === text && !needsSession) return undefined;
    if (AMBIGUOUS.test(text)) {
        const need = translated === text ? "a session before MySQL 9.7" : "other names";
        return `it needs ${need}, but a backslash, a double quote, a versioned comment or a character beyond ASCII makes it ambiguous: read all of it first, because a text in it may run as code`;
    }
    /** Runs it in a session of the applier, in the place of the old server's transaction. */
    return async (applier: Session): Promise<void> => {
        if (statement.database === asBytes(quoteName(from)))
            await applier.run(`USE ${quoteName(to)}`);
        // The log does not show the settings of the statement's session. The old server has checked the foreign keys, if it was asked to.
        await applier.run(
            `SET sql_mode=DEFAULT, time_zone=DEFAULT, foreign_key_checks=OFF, gtid_next=${quoteString(statement.gtid)}`,
        );
        await applier.run(Buffer.from(translated, "latin1"), Infinity);
    };
}
