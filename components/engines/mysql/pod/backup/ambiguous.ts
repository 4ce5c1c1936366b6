// Statements that an applier may read in another way than the server that checked their rights. Only restores whose applier
// has all rights look for them: before MySQL 9.7, and after a base backup of an earlier release.
//
// Where a string or a quoted name ends depends on sql_mode and on the character set. The log can have other settings than those of the
// check: a user can prepare a statement under one, and execute it under another. Then a string can be SQL for the applier, which checks no
// rights (seen on 9.7.4). An ordinary statement has the same parts under all settings, or is a syntax error under the others. The rules for
// the parts: lex_one_token in sql/sql_lex.cc.

import { numberOf, type Session } from "./migration/session";

/** The first and the second byte of a character: in gbk and gb18030, in big5, in sjis and cp932. No other set has ` or \ in a character. */
const PAIRS = [
    String.raw`[\x81-\xfe][\x40-\x7e\x80-\xfe]`,
    String.raw`[\xa1-\xf9][\x40-\x7e\xa1-\xfe]`,
    String.raw`[\x81-\x9f\xe0-\xfc][\x40-\x7e\x80-\xfc]`,
];
/** Bytes that some character sets take for a space: latin1, cp850, macroman. */
const SPACES = ["\xa0", "\xff", "\xca"];
/** The quotes in which a backslash escapes: by default, with ANSI_QUOTES, with NO_BACKSLASH_ESCAPES. */
const ESCAPING = [`'"`, "'", ""];

interface Settings {
    readonly pair?: RegExp;
    readonly space?: string;
    readonly escaping: string;
}

const ALL_SETTINGS = [
    {},
    ...PAIRS.map((pair) => ({ pair: new RegExp(pair, "y") })),
    ...SPACES.map((space) => ({ space })),
].flatMap((charset) => ESCAPING.map((escaping): Settings => ({ ...charset, escaping })));

/** The server runs what is between the version of MySQL 8.0 or older and the end of its comment. */
const [EXECUTED, END] = [/\/\*!(?:[1-7]\d{4}|800\d\d)?(?!\d)/y, /\*\//y];
const COMMENT = /\/\*.*?\*\/|(?:#|--(?=[\0- \x7f]))[^\n\0]*/sy;
/** Hints, later versions, and a comment that only some character sets begin. This file does not know where they end. */
const UNKNOWN = /\/\*[+!]|--[\x80-\xff]/y;
/** It stands for each name or part of a name beyond ASCII. */
const LETTER = "é";

export interface Reading {
    /** Equal for readings with the same meaning. */
    readonly meaning: string;
    /** The statement without comments, and with only a word in each pair of quotes; `undefined` if that is not known. */
    readonly outline: string | undefined;
}

/** `undefined` if a quote does not end. */
function read(text: string, { pair, space, escaping }: Settings): Reading | undefined {
    let [at, outline, words, places, isExecuted] = [0, "", "", "", false];
    const add = (part: string, word = part) => ([outline, words] = [outline + part, words + word]);
    const skips = (pattern: RegExp | undefined): boolean => {
        if (pattern) pattern.lastIndex = at;
        const isFound = pattern?.test(text) === true;
        if (isFound) at = pattern.lastIndex;
        return isFound;
    };
    const skipsQuoted = (quote: string): boolean => {
        for (at++; at < text.length;) {
            if (skips(pair)) continue;
            const byte = text[at++];
            if (byte === quote && text[at] !== quote) return true;
            if (byte === quote || (byte === "\\" && escaping.includes(quote))) at++;
        }
        return false;
    };
    while (at < text.length) {
        const [start, byte] = [at, text[at]!];
        if ("'\"`".includes(byte)) {
            if (!skipsQuoted(byte)) return undefined;
            const [content, place] = [text.slice(start + 1, at - 1), ` ${start}-${at} `];
            const isLetters = byte === "`" && /[\x80-\xff]/.test(content);
            add(
                byte + (/^\w{1,64}$/.test(content) ? content : "00") + byte,
                isLetters ? ` ${LETTER} ` : place,
            );
            places += place;
        } else if (skips(isExecuted ? END : EXECUTED)) {
            isExecuted = !isExecuted;
            add(" ");
        } else if (skips(UNKNOWN)) return { meaning: "", outline: undefined };
        else if (skips(COMMENT)) add(" ");
        else if (skips(pair)) add(LETTER);
        else {
            add(byte === space ? " " : byte >= "\x80" ? LETTER : byte);
            at++;
        }
    }
    // Where a name beyond ASCII ends does not matter, unless it is that of a database.
    const parts =
        words.match(/[\w$é]+|\S/g)?.map((word) => (word.includes(LETTER) ? LETTER : word)) ?? [];
    const meaning = parts.join(" ");
    return {
        meaning: meaning.includes(`${LETTER} .`) ? meaning + places : meaning,
        outline: outline.replaceAll(/é+/g, LETTER),
    };
}

/** All settings find the same quotes and comments in ASCII without a backslash. */
const MAY_DIFFER = /[\\\x80-\xff]/;
/** In swe7 this is part of a name, and elsewhere the beginning of a query. Operators have no other way to another table. */
const SWE7_QUERY = /SELECT[{~^]/i;
/** The server writes these beginnings for views and stored programs. They run with their definer's rights, whatever their text is. */
const HAS_DEFINER = /^((CREATE|ALTER) (OR REPLACE )?ALGORITHM=|CREATE DEFINER=)/;

/**
 * A password's hash as the server writes it, after a beginning that all settings read alike. Its random salt may have a quote before a `#`.
 */
const HASH =
    /^((?:CREATE|ALTER) USER (?:[\w @,]|'[\w .:%/@+-]*')* AS )'\$(?:A\$[\dA-F]{3}|5)\$(?:[^'\\\x80-\xff]|\\[\0-\x7f]|''){20}\$?[\w./]{43}'/;

/** The readings of a statement, whose text has one character for each byte. There are none if it has one meaning under all settings. */
export function readingsOf(statement: string): Reading[] {
    let text = statement;
    while (HASH.test(text)) text = text.replace(HASH, "$1''");
    if (HAS_DEFINER.test(text)) return [];
    const variants = [text, ...(SWE7_QUERY.test(text) ? [text.replaceAll(/[{}~^]/g, "\x80")] : [])];
    if (variants.length === 1 && !MAY_DIFFER.test(text)) return [];
    const all = ALL_SETTINGS.flatMap((settings) =>
        variants.flatMap((variant) => read(variant, settings) ?? []),
    );
    const distinct = [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
    return differ(distinct) ? distinct : [];
}

const differ = (readings: readonly Reading[]): boolean =>
    readings.some(
        ({ meaning, outline }) => outline === undefined || meaning !== readings[0]!.meaning,
    );

/** The other modes that the lexer asks for (sql/sql_lex.cc), and the text on which each has an effect. */
const MODES = {
    ANSI_QUOTES: /"/,
    IGNORE_SPACE: /\w\s+[(.]/,
    PIPES_AS_CONCAT: /\|\|/,
    HIGH_NOT_PRECEDENCE: /NOT/i,
};

/** Each combination of those modes that matters for a text. */
const modesFor = (text: string): string[][] =>
    Object.entries(MODES)
        .filter(([, pattern]) => pattern.test(text))
        .reduce<string[][]>(
            (all, [mode]) => all.flatMap((modes) => [modes, [...modes, mode]]),
            [[]],
        );

const PARSE_ERROR = 3676;
/** These are letters in the character set swe7. */
const SWE7 = /[[\\\]^{}~]/g;

/** Whether the server's parser accepts readings with different meanings. It runs none of them. */
export async function isAmbiguous(
    session: Session,
    readings: readonly Reading[],
): Promise<boolean> {
    const isValid = async (outline: string): Promise<boolean> => {
        for (const modes of modesFor(outline)) {
            await session.run(`SET sql_mode='${modes.join()}'`);
            const isAccepted = await session
                .run(`SELECT STATEMENT_DIGEST(_utf8mb4 x'${Buffer.from(outline).toString("hex")}')`)
                .then(
                    () => true,
                    (error: unknown) => {
                        if (numberOf(error) !== PARSE_ERROR) throw error;
                        // Other errors may come from what replaces the names.
                        return !(error as Error).message.includes("error in your SQL syntax");
                    },
                );
            if (isAccepted) return true;
        }
        return false;
    };
    const valid: Reading[] = [];
    for (const reading of readings) {
        const { outline } = reading;
        if (
            outline === undefined ||
            (await isValid(outline)) ||
            (await isValid(outline.replaceAll(SWE7, LETTER)))
        )
            valid.push(reading);
    }
    return differ(valid);
}
