// A server quotes the names that are keywords of its own release. So two releases spell some names differently, and the newer one may not
// accept the older one's spelling.

/** The words that 14 does not quote and 18 does, from pg_get_keywords(). */
export const NEWER_KEYWORDS =
    `json json_array json_arrayagg json_exists json_object json_objectagg json_query json_scalar json_serialize
    json_table json_value merge_action system_user`.split(/\s+/);

const TOKEN = /'[^']*'|"(?:[^"]|"")*"|[\p{L}\d_$]+/gu;

/** The names in a text as the new cluster spells them. */
export const respelled = (text: string): string =>
    text.replaceAll(TOKEN, (token) => (NEWER_KEYWORDS.includes(token) ? `"${token}"` : token));

/** One spelling for a text of either release, which may also use these words as keywords. */
export const unquoted = (text: string): string =>
    text.replaceAll(
        TOKEN,
        (token) => NEWER_KEYWORDS.find((word) => token === `"${word}"`) ?? token,
    );
