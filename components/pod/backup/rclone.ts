// The object store, through rclone. Its keys are only in rclone's environment: in no argument, and in no file.
//
// With ENCRYPTION_KEY in the store's Secret, rclone's `crypt` encrypts the content of every object, and adds `.bin` to its name. The rest of
// the name stays readable. So a listing shows whether a key is missing, wrong or new, and never looks like an empty archive.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { checksumKeyOf, Damaged } from "./checksums";
import { readSecret } from "./cluster";
import type { Kubernetes } from "../kubernetes";
import { Refused } from "../log";
import { type Content, ENCRYPTION_KEY, type Login, type Store } from "./store";
import type { Stored } from "./survey";
import { FOLDERS, type StoreSettings, urlOf } from "./task";
import { parseTime } from "./time";

const RCLONE = `${FOLDERS.rclone}/rclone`;

/** The caller repeats a failed request. rclone's own defaults would hide a store that is away for a quarter of an hour. */
const OPTIONS = [
    ...["--config=", "--contimeout=5s", "--timeout=60s", "--retries=1", "--low-level-retries=3"],
    ...["--log-level=ERROR", "--s3-no-check-bucket", "--s3-upload-concurrency=2"],
    // rclone takes an ETag for an MD5 sum, which it is not in a bucket with KMS. The archive has its own checksums.
    ...["--ignore-checksum", "--s3-use-multipart-etag=false"],
];

/** rclone's exit status after SIGTERM. */
const STOPPED = 143;

/** An upload of unknown length has at most 10,000 parts. With rclone's default of 5 MiB, a base would end at 48.8 GiB. */
const MOST_PARTS = 9000;
const LEAST_PART = 8 * 1024 * 1024;
/** The size of the parts in which so many bytes are uploaded. rclone holds three of them in memory. */
export const partBytes = (bytes: number): number =>
    Math.max(LEAST_PART, Math.ceil(bytes / MOST_PARTS));

/** The kinds of S3 that rclone treats specially, by their hosts. */
const PROVIDERS = { "amazonaws.com": "AWS", "googleapis.com": "GCS" };

/** rclone stretches the key by scrypt, which does not protect a short one. */
const LEAST_KEY = 32;
const ENCRYPTED = ".bin";

/** The size of an encrypted object's content: it has a header of 32 bytes, and 16 more bytes for each block of 64 KiB. */
export const decryptedBytes = (bytes: number): number =>
    Math.max(0, bytes - 32 - 16 * Math.ceil(Math.max(0, bytes - 32) / (65_536 + 16)));

/** rclone's errors about an object that it cannot decrypt (backend/crypt/cipher.go). */
const UNDECRYPTABLE =
    /failed to authenticate decrypted block|too short to be encrypted|bad magic string|truncated block header/;

/** How rclone reaches the store. */
interface Access {
    readonly env: NodeJS.ProcessEnv;
    readonly options: readonly string[];
    /** The remote that has the content of objects. */
    readonly remote: string;
    readonly isEncrypted: boolean;
    readonly checksumKey?: Buffer;
}

export class RcloneStore implements Store {
    public readonly url: string;
    /** The encryption key, or its absence, that was found to fit the archive. */
    private admitted: { key: string | undefined; env: Promise<NodeJS.ProcessEnv> } | undefined;

    public constructor(
        private readonly kubernetes: Kubernetes,
        private readonly settings: StoreSettings,
        private readonly folder: string,
    ) {
        this.url = urlOf(settings, folder);
    }

    public isEncrypted: boolean | undefined;

    public async list(folder: string): Promise<Stored[]> {
        const access = await this.access();
        const objects = await this.listAsStored(access, folder);
        if (!access.isEncrypted) return objects;
        return objects.map(({ path, bytes, modified }) =>
            path.endsWith(ENCRYPTED)
                ? { path: path.slice(0, -ENCRYPTED.length), bytes: decryptedBytes(bytes), modified }
                : { path, bytes, modified, isForeign: true },
        );
    }

    public async folders(): Promise<string[]> {
        const words = ["lsf", "--dirs-only", "--dir-slash=false", this.root];
        const lines = await this.rclone(this.plainAccess(await this.login()), words, text);
        return lines.split("\n").filter(Boolean);
    }

    public async read<T>(path: string, use: (content: Content) => Promise<T>): Promise<T> {
        return this.readBy(await this.access(), path, use);
    }

    public async put(path: string, file: string): Promise<void> {
        const access = await this.access();
        await this.rclone(access, ["copyto", "--no-check-dest", file, access.remote + path], text);
    }

    public async putStream(path: string, content: Content | Buffer, bytes: number): Promise<void> {
        const access = await this.access();
        const size = `--s3-chunk-size=${partBytes(bytes)}B`;
        const input = Buffer.isBuffer(content) ? Readable.from([content]) : content;
        // Without a checksum, rclone would compare the time in the object's metadata, which not every store keeps.
        await this.rclone(access, ["rcat", "--size-only", size, access.remote + path], text, input);
    }

    public async fetch(paths: readonly string[], folder: string): Promise<void> {
        const access = await this.access();
        const options = ["--files-from-raw=-", "--no-traverse", "--transfers=8", "--buffer-size=0"];
        await this.rclone(
            access,
            ["copy", ...options, access.remote, folder],
            text,
            linesOf(paths),
        );
    }

    public async delete(paths: readonly string[]): Promise<void> {
        if (paths.length === 0) return;
        const access = await this.access();
        const options = ["--files-from-raw=-", "--no-traverse"];
        await this.rclone(access, ["delete", ...options, access.remote], text, linesOf(paths));
    }

    public async checksumKey(): Promise<Buffer | undefined> {
        return (await this.access()).checksumKey;
    }

    private get root(): string {
        return `store:${this.url.slice("s3://".length)}/`;
    }

    private async listAsStored(access: Access, folder: string): Promise<Stored[]> {
        // The store's own time comes with the listing, and a writer cannot choose it.
        const times = ["--use-server-modtime", "--time-format=RFC3339"];
        const words = ["lsf", "--recursive", "--files-only", "--format=tsp", ...times];
        const lines = await this.rclone(access, [...words, `${this.root}${folder}/`], text);
        return [...lines.matchAll(/^([^;\n]+);(\d+);(.*)$/gm)].map(([, time, bytes, name]) => ({
            path: `${folder}/${name!}`,
            bytes: Number(bytes),
            modified: parseTime(time!),
        }));
    }

    private async readBy<T>(access: Access, path: string, use: (content: Content) => Promise<T>) {
        try {
            return await this.rclone(access, ["cat", access.remote + path], use);
        } catch (error) {
            const isContent = error instanceof Error && UNDECRYPTABLE.test(String(error.cause));
            throw isContent ? new Damaged(path, "was changed, or has another key") : error;
        }
    }

    private async rclone<T>(
        { env, options }: Access,
        words: readonly string[],
        use: (output: Content) => Promise<T>,
        input: Content = linesOf([]),
    ): Promise<T> {
        const child = spawn(RCLONE, [...words, ...OPTIONS, ...options], {
            env,
        });
        const killing = (error: unknown) => {
            // rclone then aborts its upload in parts, within its own time limits. The store would bill those parts for ever.
            child.kill("SIGTERM");
            throw error;
        };
        const [ending, said, used, written] = await Promise.allSettled([
            once(child, "close") as Promise<[number | null]>,
            text(child.stderr),
            use(child.stdout).catch(killing),
            pipeline(input, child.stdin).catch(killing),
        ]);
        if (ending.status === "rejected") throw ending.reason;
        const status = ending.value[0] === STOPPED ? null : ending.value[0];
        const errors = said.status === "fulfilled" ? said.value.trim() : "";
        if (status !== 0 && (status !== null || errors !== "")) {
            throw new Error(`${this.url} cannot be used: ${reasonIn(errors)}`, { cause: errors });
        }
        if (used.status === "rejected") throw used.reason;
        if (status === null) {
            throw written.status === "rejected" ? written.reason : new Error("rclone was killed");
        }
        return used.value;
    }

    /** The Secret is read for each request, so that new keys are used at once. */
    public async login(): Promise<Login> {
        const { endpoint, region, secret } = this.settings;
        const keys = secret ? await readSecret(this.kubernetes, secret) : {};
        // `echo` leaves a line break in a Secret.
        const [id, key, token] = ["ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "SESSION_TOKEN"].map(
            (name) => keys[`AWS_${name}`]?.trim(),
        );
        if (secret && (id === undefined || key === undefined)) {
            throw new Refused(
                `Secret ${secret.namespace}/${secret.name} needs the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`,
            );
        }
        const encryptionKey = keys[ENCRYPTION_KEY]?.trim();
        const isPoor = (given: string) => given.length < LEAST_KEY || /[^ -~]/.test(given);
        if (encryptionKey !== undefined && isPoor(encryptionKey)) {
            throw new Refused(
                `${this.keyName} must be one line of at least ${LEAST_KEY} ASCII characters: make one with openssl rand -hex 32`,
            );
        }
        const authority = keys["ca.crt"];
        return { url: this.url, endpoint, region, id, key, token, authority, encryptionKey };
    }

    private get keyName(): string {
        const { secret } = this.settings;
        return `${ENCRYPTION_KEY} in ${secret ? `Secret ${secret.namespace}/${secret.name}` : "a Secret of the store"}`;
    }

    /** Another encryption key is used only if it fits the archive. Otherwise one archive would have objects of two keys. */
    private async access(): Promise<Access> {
        const login = await this.login();
        const [plain, key] = [this.plainAccess(login), login.encryptionKey];
        const accessBy = (env: NodeJS.ProcessEnv): Access =>
            key === undefined
                ? plain
                : {
                      ...plain,
                      env: { ...plain.env, ...env },
                      remote: "crypt:",
                      isEncrypted: true,
                      checksumKey: checksumKeyOf(key, this.folder),
                  };
        if (!this.admitted || this.admitted.key !== key) {
            const env = key === undefined ? {} : this.cryptOf(key);
            this.admitted = { key, env: this.admit(accessBy(env)).then(() => env) };
            this.admitted.env.catch(() => (this.admitted = undefined));
        }
        const access = accessBy(await this.admitted.env);
        this.isEncrypted = access.isEncrypted;
        return access;
    }

    /** The archive's own name is the salt. So an object of another archive is refused, although both have one key. */
    private cryptOf(key: string): NodeJS.ProcessEnv {
        const obscured = (input: string) =>
            execFileSync(RCLONE, ["obscure", "--config=", "-"], { input, encoding: "utf8" }).trim();
        return {
            RCLONE_CONFIG_CRYPT_TYPE: "crypt",
            RCLONE_CONFIG_CRYPT_REMOTE: this.root,
            RCLONE_CONFIG_CRYPT_FILENAME_ENCRYPTION: "off",
            RCLONE_CONFIG_CRYPT_PASSWORD: obscured(key),
            RCLONE_CONFIG_CRYPT_PASSWORD2: obscured(this.folder),
        };
    }

    /** Refuses a key, or its absence, that does not fit the indexes and manifests. */
    private async admit(access: Access): Promise<void> {
        const lists = ["index", "base"].map((folder) => this.listAsStored(access, folder));
        const paths = (await Promise.all(lists)).flat().map(({ path }) => path);
        const encrypted = paths.filter((path) => path.endsWith(`.json${ENCRYPTED}`));
        const refuse = (reason: string) =>
            new Refused(
                `${this.url} ${reason}. An archive keeps its key. Backups with another key need another quorum:backup.store.prefix`,
            );
        if (!access.isEncrypted) {
            if (encrypted.length > 0)
                throw refuse(`is encrypted: put its key into ${this.keyName}`);
            return;
        }
        for (const path of encrypted) {
            try {
                if (await this.readBy(access, path.slice(0, -ENCRYPTED.length), text)) return;
            } catch (error) {
                if (!(error instanceof Damaged)) throw error;
            }
        }
        if (encrypted.length > 0) {
            throw refuse(`does not open with ${this.keyName}: put the archive's own key there`);
        }
        if (paths.some((path) => path.endsWith(".json"))) {
            throw refuse(
                `is not encrypted, and there is an ${this.keyName}: if you made this archive without a key, use a Secret without one`,
            );
        }
    }

    private plainAccess({ endpoint, region, id, key, token, authority }: Login): Access {
        const host = endpoint === undefined ? "amazonaws.com" : new URL(endpoint).hostname;
        const remote = {
            TYPE: "s3",
            PROVIDER: Object.entries(PROVIDERS).find(([end]) => host.endsWith(end))?.[1] ?? "Other",
            ENDPOINT: endpoint,
            REGION: region,
            ENV_AUTH: `${id === undefined}`,
            ACCESS_KEY_ID: id,
            SECRET_ACCESS_KEY: key,
            SESSION_TOKEN: token,
        };
        const file = `${FOLDERS.rclone}/store-ca.crt`;
        // Another rclone may be reading the file.
        if (authority) writeFileSync(`${file}.new`, authority);
        if (authority) renameSync(`${file}.new`, file);
        const own = Object.entries(remote).map(
            ([name, value]) => [`RCLONE_CONFIG_STORE_${name}`, value] as const,
        );
        return {
            env: { ...process.env, ...Object.fromEntries(own) },
            options: authority ? [`--ca-cert=${file}`] : [],
            remote: this.root,
            isEncrypted: false,
        };
    }
}

const linesOf = (lines: readonly string[]): Content =>
    Readable.from(lines.map((line) => Buffer.from(`${line}\n`)));

/** The cause in rclone's last error: the store's own answer, or that of the network. */
function reasonIn(errors: string): string {
    const last = errors.split("\n").at(-1) ?? "";
    const cause = /(?:api error |\w+ "[^"]*": |Failed to \w+[^:]*: )(?!.*(?:api error |": ))(.*)/;
    return cause.exec(last)?.[1] ?? last;
}
