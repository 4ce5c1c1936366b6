// What the program needs of an object store. rclone.ts has the real one.

import type { Stored } from "./survey";
import type { StoreSettings } from "./task";

/** The key in the store's Secret. */
export const ENCRYPTION_KEY = "ENCRYPTION_KEY";

export type Content = AsyncIterable<Buffer>;

/** What a client needs to use a folder of the store. Without `id` and `key`, the client's own identity has access. */
export interface Login extends Pick<StoreSettings, "endpoint" | "region"> {
    readonly url: string;
    readonly id?: string | undefined;
    readonly key?: string | undefined;
    readonly token?: string | undefined;
    /** The certificate of a private CA. */
    readonly authority?: string | undefined;
    readonly encryptionKey?: string | undefined;
}

/** A folder of the store. Paths are below it. A request that fails may have been carried out all the same. */
export interface Store {
    readonly url: string;
    /** Whether the archive is encrypted; `undefined` until the store has confirmed that the Secret fits it. */
    readonly isEncrypted: boolean | undefined;
    /** All objects below a folder. */
    list(folder: string): Promise<Stored[]>;
    /** The names of the folders here. */
    folders(): Promise<string[]>;
    /** Passes an object's content to `use`, which must read all of it. A missing object is empty. @throws Damaged */
    read<T>(path: string, use: (content: Content) => Promise<T>): Promise<T>;
    /** Stores a local file. */
    put(path: string, file: string): Promise<void>;
    /** Stores a stream of about so many bytes. If the stream fails, an incomplete object may stay. */
    putStream(path: string, content: Content | Buffer, bytes: number): Promise<void>;
    /** Copies objects into a local folder, with their paths. */
    fetch(paths: readonly string[], folder: string): Promise<void>;
    delete(paths: readonly string[]): Promise<void>;
    /** The key of the archive's checksums; `undefined` if it is not encrypted. */
    checksumKey(): Promise<Buffer | undefined>;
    login(): Promise<Login>;
}
