// Checksums of an archive's objects. Each covers the object's name too, so an object under another name is refused. They find accidents.
//
// In an encrypted archive they have a key (HMAC), and also find attacks. rclone authenticates each block of an object, but not its name, its
// beginning or its end. So a block with a value that the application has stored can be made an object of its own, without the key.

import { createHash, createHmac, randomBytes } from "node:crypto";

/** An object of the archive is not what was written. */
export class Damaged extends Error {
    public constructor(
        public readonly path: string,
        /** What follows the path in a sentence: "is missing". */
        public readonly reason: string,
    ) {
        super(`${path} ${reason}`);
    }
}

export const WRONG_CHECKSUM = "does not match its checksum";

/** The key of an archive's checksums. As with its encryption, the archive's folder is the salt. */
export const checksumKeyOf = (encryptionKey: string, folder: string): Buffer =>
    createHmac("sha256", encryptionKey).update(`checksums of ${folder}`).digest();

/** Counts and hashes the bytes that pass. */
export class Digest {
    public bytes = 0;
    private readonly hash;

    public constructor(key: Buffer | undefined, name = "") {
        this.hash = key ? createHmac("sha256", key) : createHash("sha256");
        this.hash.update(name);
    }

    public async *of(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
        for await (const chunk of chunks) {
            this.bytes += chunk.length;
            this.hash.update(chunk);
            yield chunk;
        }
    }

    public sha256(): string {
        return this.hash.digest("hex");
    }
}

/** Random text for a piece's content. Its checksum is in its name, and must say nothing about that content. */
export const newSalt = (): string => randomBytes(16).toString("hex");

/** The text of a JSON object with a checksum of itself and of its path. */
export function sealed(path: string, content: object, key?: Buffer): string {
    const checksum = new Digest(key, `${path}\n${JSON.stringify(content)}`).sha256();
    return `${JSON.stringify({ ...content, checksum }, undefined, 2)}\n`;
}

/** Reads what {@link sealed} has written. @throws Damaged */
export function unsealed(path: string, text: string, key?: Buffer): object {
    if (text === "") throw new Damaged(path, "is missing or empty");
    try {
        const content = { ...(JSON.parse(text) as object), checksum: undefined };
        if (sealed(path, content, key) === text) return content;
    } catch {
        // Text that is no JSON does not match either.
    }
    throw new Damaged(path, WRONG_CHECKSUM);
}
