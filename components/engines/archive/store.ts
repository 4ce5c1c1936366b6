// The object store, through rclone. Its keys are only in rclone's environment: in no argument, and in no file.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { readSecret } from "./kubernetes";
import { Refused } from "./log";
import { FOLDERS, type StoreSettings, urlOf } from "./task";

/** The caller repeats a failed request. rclone's own defaults would hide a store that is away for a quarter of an hour. */
const OPTIONS = [
    ...["--config=", "--contimeout=5s", "--timeout=60s", "--retries=1", "--low-level-retries=3"],
    ...["--log-level=ERROR", "--s3-no-check-bucket", "--s3-upload-concurrency=2"],
];

/** An upload of unknown length has at most 10,000 parts. With rclone's default of 5 MiB, a base would end at 48.8 GiB. */
const MOST_PARTS = 9000;
const LEAST_PART = 8 * 1024 * 1024;
/** The size of the parts in which so many bytes are uploaded. rclone holds three of them in memory. */
export const partBytes = (bytes: number): number =>
    Math.max(LEAST_PART, Math.ceil(bytes / MOST_PARTS));

/** The kinds of S3 that rclone treats specially, by their hosts. */
const PROVIDERS = { "amazonaws.com": "AWS", "googleapis.com": "GCS" };

type Source = AsyncIterable<Buffer>;

/** What a client needs to use a folder of the store. Without `id` and `key`, the client's own identity has access. */
export interface Login extends Pick<StoreSettings, "endpoint" | "region"> {
    readonly url: string;
    readonly id?: string | undefined;
    readonly key?: string | undefined;
    readonly token?: string | undefined;
    /** The certificate of a private CA. */
    readonly authority?: string | undefined;
}

/** A folder of the store. Paths are below it. */
export class Store {
    public readonly url: string;

    public constructor(
        private readonly settings: StoreSettings,
        folder: string,
    ) {
        this.url = urlOf(settings, folder);
    }

    /** All objects below a folder. */
    public async list(folder: string): Promise<{ path: string; bytes: number }[]> {
        const options = ["--recursive", "--files-only", "--format=sp"];
        const lines = await this.rclone(["lsf", ...options, this.remote(folder)], text);
        return [...lines.matchAll(/^(\d+);(.*)$/gm)].map(([, bytes, name]) => ({
            path: `${folder}/${name!}`,
            bytes: Number(bytes),
        }));
    }

    /** The names of the folders here. */
    public async folders(): Promise<string[]> {
        const options = ["--dirs-only", "--dir-slash=false"];
        const lines = await this.rclone(["lsf", ...options, this.remote("")], text);
        return lines.split("\n").filter(Boolean);
    }

    /** Passes an object's content to `use`, which must read all of it. */
    public read<T>(path: string, use: (content: Source) => Promise<T>): Promise<T> {
        return this.rclone(["cat", this.remote(path)], use);
    }

    /** Stores a local file. */
    public async put(path: string, file: string): Promise<void> {
        await this.rclone(["copyto", "--no-check-dest", file, this.remote(path)], text);
    }

    /** Stores a stream of about so many bytes. If the stream fails, an incomplete object may stay. */
    public async putStream(path: string, content: Source, bytes: number): Promise<void> {
        const size = `--s3-chunk-size=${partBytes(bytes)}B`;
        await this.rclone(["rcat", size, this.remote(path)], text, content);
    }

    /** Copies objects into a local folder, with their paths. */
    public async fetch(paths: readonly string[], folder: string): Promise<void> {
        const options = ["--files-from-raw=-", "--no-traverse", "--transfers=8", "--buffer-size=0"];
        await this.rclone(["copy", ...options, this.remote(""), folder], text, linesOf(paths));
    }

    public async delete(paths: readonly string[]): Promise<void> {
        if (paths.length === 0) return;
        const options = ["--files-from-raw=-", "--no-traverse"];
        await this.rclone(["delete", ...options, this.remote("")], text, linesOf(paths));
    }

    private remote(path: string): string {
        return `store:${this.url.slice("s3://".length)}/${path}`;
    }

    private async rclone<T>(
        words: readonly string[],
        use: (output: Source) => Promise<T>,
        input: Source = linesOf([]),
    ): Promise<T> {
        const { env, options } = await this.access();
        const child = spawn(`${FOLDERS.rclone}/rclone`, [...words, ...OPTIONS, ...options], {
            env,
        });
        const killing = (error: unknown) => {
            child.kill("SIGKILL");
            throw error;
        };
        const [ending, said, used, written] = await Promise.allSettled([
            once(child, "close") as Promise<[number | null]>,
            text(child.stderr),
            use(child.stdout).catch(killing),
            pipeline(input, child.stdin).catch(killing),
        ]);
        if (ending.status === "rejected") throw ending.reason;
        const [status] = ending.value;
        const errors = said.status === "fulfilled" ? said.value.trim() : "";
        if (status !== 0 && (status !== null || errors !== "")) {
            throw new Error(`${this.url} cannot be used: ${reasonIn(errors)}`);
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
        const keys = secret ? await readSecret(secret) : {};
        // `echo` leaves a line break in a Secret.
        const [id, key, token] = ["ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "SESSION_TOKEN"].map(
            (name) => keys[`AWS_${name}`]?.trim(),
        );
        if (secret && (id === undefined || key === undefined)) {
            throw new Refused(
                `Secret ${secret.namespace}/${secret.name} needs the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`,
            );
        }
        return { url: this.url, endpoint, region, id, key, token, authority: keys["ca.crt"] };
    }

    private async access() {
        const { endpoint, region, id, key, token, authority } = await this.login();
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
        if (authority) writeFileSync(file, authority);
        const own = Object.entries(remote).map(
            ([name, value]) => [`RCLONE_CONFIG_STORE_${name}`, value] as const,
        );
        return {
            env: { ...process.env, ...Object.fromEntries(own) },
            options: authority ? [`--ca-cert=${file}`] : [],
        };
    }
}

const linesOf = (lines: readonly string[]): Source =>
    Readable.from(lines.map((line) => Buffer.from(`${line}\n`)));

/** The cause in rclone's last error: the store's own answer, or that of the network. */
function reasonIn(errors: string): string {
    const last = errors.split("\n").at(-1) ?? "";
    const cause = /(?:api error |\w+ "[^"]*": |Failed to \w+[^:]*: )(?!.*(?:api error |": ))(.*)/;
    return cause.exec(last)?.[1] ?? last;
}
