// The format of a piece of the log: one line of JSON, and then the bytes of its parts, all compressed by gzip.

import { createReadStream, createWriteStream } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { newSalt } from "./checksums";
import type { Bytes, Part, Position } from "./database";
import { openShared, writeAt } from "../shared-files";

/** The fastest level. Higher ones cost three times the processor time for a tenth less size. */
export const FAST = { level: 1, chunkSize: 256 * 1024 } as const;

export interface Header {
    readonly from: Position;
    readonly to: Position;
    readonly salt: string;
    readonly parts: readonly { name: string; at: number; length: number }[];
}

/** Writes a piece into a local file. */
export async function writePiece(
    file: string,
    { from, to, parts }: Pick<Header, "from" | "to"> & { readonly parts: readonly Part[] },
): Promise<void> {
    const sized = parts.map(({ name, at, content }) => ({
        name,
        at,
        length: content.reduce((sum, { length }) => sum + length, 0),
    }));
    async function* all() {
        yield `${JSON.stringify({ salt: newSalt(), from, to, parts: sized } satisfies Header)}\n`;
        for (const bytes of parts.flatMap(({ content }) => content)) yield* chunksOf(bytes);
    }
    await pipeline(all, createGzip(FAST), createWriteStream(file));
}

async function* chunksOf(bytes: Bytes): AsyncGenerator<Buffer> {
    if (Buffer.isBuffer(bytes)) {
        yield bytes;
        return;
    }
    const { path, start, length } = bytes;
    const stream = createReadStream(path, { fd: openShared(path), start, end: start + length - 1 });
    yield* stream as AsyncIterable<Buffer>;
    if (stream.bytesRead !== length) throw new Error(`${path} ends too early`);
}

/** Reads a piece. With a folder, its parts are written into the files there. */
export async function readPiece(packed: AsyncIterable<Buffer>, folder?: string): Promise<Header> {
    let header: Header | undefined;
    let line = Buffer.alloc(0);
    const waiting: Header["parts"][number][] = [];
    const chunks = createGunzip(FAST);
    // An error of the source or of gzip ends the loop below. With the loop inside of the pipeline, its own errors would be replaced.
    pipeline(packed, chunks).catch(() => undefined);
    for await (let chunk of chunks as AsyncIterable<Buffer>) {
        if (!header) {
            line = Buffer.concat([line, chunk]);
            const end = line.indexOf("\n");
            if (end === -1) continue;
            header = JSON.parse(line.subarray(0, end).toString()) as Header;
            waiting.push(...header.parts.map((part) => ({ ...part })));
            chunk = line.subarray(end + 1);
        }
        while (folder !== undefined && chunk.length > 0) {
            const part = waiting[0]!;
            const own = chunk.subarray(0, part.length);
            if (!/^\w[\w.-]*$/.test(part.name)) throw new Error(`it names the file ${part.name}`);
            writeAt(join(folder, part.name), part.at, own);
            part.at += own.length;
            part.length -= own.length;
            if (part.length === 0) waiting.shift();
            chunk = chunk.subarray(own.length);
        }
    }
    if (!header) throw new Error("it is empty");
    return header;
}
