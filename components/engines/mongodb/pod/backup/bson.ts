// BSON documents as bytes. JavaScript's objects would change data on its way: they sort keys that look like numbers, and they have neither
// duplicate keys nor all of BSON's types (https://bsonspec.org/spec.html).

import { BSON } from "mongodb";

/** A value, with the byte that says its type. */
export interface Value {
    readonly type: number;
    readonly bytes: Buffer;
}

const [DOCUMENT, ARRAY] = [3, 4];
const END = Buffer.of(0);

/** The fields of a document. */
export function fieldsOf(bytes: Buffer): Map<string, Value> {
    const elements = [...BSON.onDemand.parseToElements(bytes)];
    return new Map(
        elements.map(([type, nameAt, nameLength, at, length]) => [
            bytes.toString("utf8", nameAt, nameAt + nameLength),
            { type, bytes: bytes.subarray(at, at + length) },
        ]),
    );
}

/** A document with these fields in their order. */
export function documentOf(fields: Iterable<readonly [string, Value]>): Value {
    const parts = [...fields].flatMap(([name, value]) => [
        Buffer.of(value.type),
        Buffer.from(name),
        END,
        value.bytes,
    ]);
    const bytes = Buffer.concat([Buffer.alloc(4), ...parts, END]);
    bytes.writeInt32LE(bytes.length);
    return { type: DOCUMENT, bytes };
}

export const arrayOf = (elements: readonly Value[]): Value => ({
    ...documentOf(elements.map((element, at) => [`${at}`, element])),
    type: ARRAY,
});

export const encoded = (value: unknown): Value =>
    fieldsOf(Buffer.from(BSON.serialize({ value }))).get("value")!;

/** Splits bytes into documents, or into messages of a server. Both begin with their length. */
export async function* documentsIn(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let [waiting, length, needed] = [[] as Buffer[], 0, 4];
    for await (const chunk of chunks) {
        waiting.push(chunk);
        length += chunk.length;
        if (length < needed) continue;
        let rest = Buffer.concat(waiting);
        for (;;) {
            needed = rest.length < 4 ? 4 : Math.max(4, rest.readInt32LE());
            if (rest.length < needed) break;
            yield rest.subarray(0, needed);
            rest = rest.subarray(needed);
        }
        [waiting, length] = [[rest], rest.length];
    }
    if (length > 0) throw new Error("the last BSON document is incomplete");
}
