// JSON values that their text does not give back. MySQL's JSON has decimals, dates and binary strings, which its text shows as plain
// numbers and strings. And its parser may change the last digit of a double. Pure.

import { hexString } from "../../sql";

/**
 * Selects the places of such types in a JSON value, as in `m2:DECIMAL,e5:DATE`: the second member of an object, the fifth element of an
 * array. The server counts the children of one container after the other, parents first.
 */
export const typesIn = (column: string): string =>
    `CONCAT_WS(',', ${Object.entries({ m: "$**.*", e: "$**[*]" })
        .map(
            ([
                mark,
                path,
            ]) => `(SELECT GROUP_CONCAT('${mark}', place, ':', JSON_TYPE(child) ORDER BY place)
                FROM JSON_TABLE(JSON_ARRAY(${column}), '${path}' COLUMNS (place FOR ORDINALITY, child JSON PATH '$')) AS children
                WHERE JSON_TYPE(child) NOT IN ('OBJECT', 'ARRAY', 'STRING', 'NULL', 'BOOLEAN', 'INTEGER', 'UNSIGNED INTEGER', 'DOUBLE'))`,
        )
        .join(", ")})`;

interface Node {
    /** A scalar's text, or the bracket that opens a container. */
    readonly token: string;
    readonly key: string | undefined;
    readonly children: Node[];
    type?: string | undefined;
}

/** The containers of a value, parents first. The first one is an array around the value. */
function containersOf(text: string): Node[] {
    const open: Node[] = [{ token: "[", key: undefined, children: [] }];
    const all = [...open];
    let key: string | undefined;
    for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[\w.+-]+/g)) {
        const parent = open.at(-1)!;
        if (token === "]" || token === "}") open.pop();
        else if (parent.token === "{" && key === undefined) key = token;
        else {
            const node: Node = { token, key, children: [] };
            parent.children.push(node);
            key = undefined;
            if (token === "[" || token === "{") [open, all].forEach((list) => list.push(node));
        }
    }
    return all;
}

const stringOf = (token: string): string => JSON.parse(token) as string;

/** The binary strings that SQL can create in JSON again: those that came from VARBINARY. */
const VARBINARY = "base64:type15:";

function expressionOf({ token, children, type }: Node): string {
    if (token === "[") return `JSON_ARRAY(${children.map(expressionOf).join()})`;
    if (token === "{") {
        const members = children.map((each) => [
            hexString(stringOf(each.key!)),
            expressionOf(each),
        ]);
        return `JSON_OBJECT(${members.join()})`;
    }
    if (type === "DECIMAL") {
        const [whole, fraction = ""] = token.replace("-", "").split(".") as [string, string?];
        const digits = Math.min(65, whole.length + fraction.length);
        return `CAST(${hexString(token)} AS DECIMAL(${digits},${fraction.length}))`;
    }
    if (type === "DATE") return `CAST(${hexString(stringOf(token))} AS DATE)`;
    if (type === "TIME") return `CAST(${hexString(stringOf(token))} AS TIME(6))`;
    if (type === "DATETIME" || type === "TIMESTAMP") {
        return `CAST(${hexString(stringOf(token))} AS DATETIME(6))`;
    }
    if (type === "BLOB" && stringOf(token).startsWith(VARBINARY)) {
        const hex = Buffer.from(stringOf(token).slice(VARBINARY.length), "base64").toString("hex");
        return `_binary x'${hex}'`;
    }
    if (type)
        throw new Error(
            `a JSON value contains a ${type}, which SQL cannot write again. Make it a string: UPDATE ... SET j = CAST(CAST(j AS CHAR) AS JSON)`,
        );
    if (/^-?\d+(\.\d+)?e[+-]?\d+$/.test(token)) return token;
    return /^-?\d+\.\d+$/.test(token) ? `${token}e0` : `CAST(${hexString(token)} AS JSON)`;
}

/** The parser is exact for a double of up to 15 digits without an exponent. */
const LONG_NUMBER = /(^|[[ ])-?([\d.]{16}|[\d.]+e)/;

/** The SQL expression of a JSON value, from its text and from what {@link typesIn} has selected. */
export function jsonExpression(text: string, types: string): string {
    if (types === "" && !LONG_NUMBER.test(text)) return hexString(text);
    const containers = containersOf(text);
    const typeAt = new Map(types.split(",").map((each) => each.split(":") as [string, string]));
    for (const [mark, bracket] of Object.entries({ m: "{", e: "[" })) {
        containers
            .flatMap(({ token, children }) => (token === bracket ? children : []))
            .forEach((child, at) => (child.type = typeAt.get(`${mark}${at + 1}`)));
    }
    return `CAST(${expressionOf(containers[0]!.children[0]!)} AS JSON)`;
}
