// The checksum of a table's rows, whatever their order. Its memory does not depend on the table's size. Pure.

import { hash } from "node:crypto";

/** Each row belongs to one chunk, by its hash. The chunks that differ show how many rows differ at least. */
const CHUNKS = 256;
/** A chunk has the number of its rows, and the sums of three words of their hashes: 96 bits. */
const WORDS = 4;

export class Checksum {
    public rows = 0;
    private readonly sums = new Uint32Array(CHUNKS * WORDS);

    /** Adds a row. Other values must give other bytes, and equal values the same bytes on both servers. */
    public add(row: Buffer): void {
        const digest = hash("sha256", row, "buffer");
        const words = [0, 4, 8].map((at) => digest.readUInt32LE(at));
        this.addChunk(digest[12]!, 1, words);
    }

    /** Adds rows that a server has summed up by itself: a chunk from 0 to 255, its number of rows, and three sums modulo 2 ** 32. */
    public addChunk(chunk: number, rows: number, words: readonly number[]): void {
        this.rows += rows;
        this.sums[chunk * WORDS]! += rows;
        for (let at = 1; at < WORDS; at++) this.sums[chunk * WORDS + at]! += words[at - 1]!;
    }

    /** A text that equal checksums share. */
    public digest(): string {
        return hash("sha256", Buffer.from(this.sums.buffer), "base64");
    }

    /** The least number of rows that differ. A changed row leaves one chunk, and enters another. */
    public rowsDifferingFrom(other: Checksum): number {
        const chunks = new Set<number>();
        this.sums.forEach(
            (sum, at) => sum !== other.sums[at] && chunks.add(Math.floor(at / WORDS)),
        );
        return Math.max(Math.ceil(chunks.size / 2), Math.abs(this.rows - other.rows));
    }
}
