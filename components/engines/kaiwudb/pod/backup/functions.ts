// The statements of the functions in Lua. The server prints none, and has their code only in a protocol buffer.

import { quoteName, quoteString } from "../../../cockroachdb/pod/sql";
import type { Session } from "../session";

/** The field `function_body` of FunctionDescriptor (pkg/sql/sqlbase/structured.proto). Those before it are numbers and strings. */
const BODY = 5;

export function bodyOf(descriptor: Buffer): string {
    let at = 0;
    const varint = (): number => {
        const byte = descriptor.readUInt8(at++);
        return byte < 128 ? byte : byte - 128 + 128 * varint();
    };
    for (;;) {
        const [tag, value] = [varint(), varint()];
        if (tag >> 3 === BODY) return descriptor.toString("utf8", at, at + value);
        if (tag % 8 === 2) at += value;
    }
}

/** In SQL, FLOAT has eight bytes. */
const typeOf = (printed: string): string => (printed === "FLOAT" ? "FLOAT4" : printed);

/** Name -> statement. */
export async function functionsIn(session: Session): Promise<Record<string, string>> {
    const rows = await session.rows<"name" | "argument_types" | "return_type" | "descriptor">(
        `SELECT name, argument_types, return_type, encode(descriptor, 'hex') AS descriptor FROM kwdb_internal.kwdb_functions
        JOIN system.user_defined_routine ON name = function_name AND db_id = 0`,
    );
    return Object.fromEntries(
        rows.map((row) => {
            const types = row.argument_types.split(", ").filter(Boolean);
            const parameters = types.map((type, at) => `p${at} ${typeOf(type)}`).join();
            const body = quoteString(bodyOf(Buffer.from(row.descriptor, "hex")));
            return [
                row.name,
                `CREATE FUNCTION ${quoteName(row.name)}(${parameters}) RETURNS ${typeOf(row.return_type)} LANGUAGE LUA BEGIN ${body} END`,
            ];
        }),
    );
}
