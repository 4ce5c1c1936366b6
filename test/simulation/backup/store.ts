// An object store and a pod's local files, in memory. Nothing is compressed or encrypted; test/servers/backup has the real formats.
import type { Files } from "../../../components/pod/backup/files.js";
import type { Header } from "../../../components/pod/backup/pieces.js";
import type { Content, Store } from "../../../components/pod/backup/store.js";
import { type Time, timeOn } from "../../../components/pod/backup/time.js";
import { inFormat1 } from "../../unit/pod/backup/format-1.js";
import type { History } from "../driver/history.js";
import type { Process } from "./process.js";

// eslint-disable-next-line @typescript-eslint/require-await -- The content is there already.
async function* contentOf(bytes: Buffer | undefined): Content {
    if (bytes) yield bytes;
}

const bytesOf = async (content: Content | Buffer): Promise<Buffer> =>
    Buffer.isBuffer(content) ? content : Buffer.concat(await Array.fromAsync(content));

/** The files of one pod. A data directory is one file. Of a piece only the header is kept, because the names of its parts say everything. */
export class Disk implements Files {
    public readonly files = new Map<string, Buffer>();

    public constructor(public readonly isFull: () => boolean) {}

    public write(file: string, bytes: Buffer): void {
        // A write that fails has destroyed the previous content.
        this.files.set(file, this.isFull() ? bytes.subarray(0, 1) : bytes);
        if (this.isFull()) throw new Error("no space left on device");
    }

    public readonly spaceOf = () => Promise.resolve({ free: 2 ** 30, size: 2 ** 30 });
    public readonly exists = (file: string) => this.files.has(file);
    public readonly read = (file: string) => contentOf(this.files.get(file));

    public readonly remove = (folder: string): void => {
        for (const file of this.files.keys()) if (file.startsWith(folder)) this.files.delete(file);
    };

    public readonly emptied = (folder: string): string => {
        this.remove(folder);
        return folder;
    };

    public readonly writePiece: Files["writePiece"] = (file, piece) =>
        Promise.try(() => this.write(file, Buffer.from(JSON.stringify(piece))));

    public readonly readPiece: Files["readPiece"] = async (content) =>
        JSON.parse((await bytesOf(content)).toString()) as Header;

    public readonly sizeOf: Files["sizeOf"] = () => Promise.resolve(0);

    public readonly pack: Files["pack"] = async (data, store) => {
        const { length } = this.files.get(data)!;
        await store(this.read(data), length);
        return length;
    };

    public readonly unpack: Files["unpack"] = (data, read) =>
        read(async (content) => this.write(data, await bytesOf(content)));
}

/** The folder of one archive. */
export class Bucket {
    public readonly objects = new Map<string, { content: Buffer; modified: Time }>();
    /** Each chain that has got beyond its first piece. */
    public readonly chains = new Set<string>();
    /** `failing`: some requests fail, before or after their effect. `mute`: many uploads of pieces succeed, and get no answer. */
    public state: "well" | "away" | "slow" | "failing" | "mute" = "well";

    /** `copy` gets each change, in format 1. So the processes of this bucket act as those of that release, which see no later format. */
    public constructor(
        private readonly history: History,
        private readonly copy?: Bucket,
    ) {}

    private change(path: string, content?: Buffer): void {
        if (content) this.objects.set(path, { content, modified: timeOn(this.history.clock) });
        else this.objects.delete(path);
        const older = inFormat1(path, content);
        if (older) this.copy?.change(...older);
    }

    /** The bucket as one process reaches it. */
    public storeFor(process: Process, disk: Disk, url: string): Store {
        const { objects } = this;
        const send = <T>(what: string, effect: () => T) => this.send(process, what, effect);
        const put = (path: string, content: Buffer) =>
            send(`the upload of ${path}`, () => {
                if (/^log\/\d+\/0*1-/.test(path)) this.chains.add(path.split("/")[1]!);
                this.change(path, content);
            });
        const unused = () => Promise.reject(new TypeError("the model lacks this request"));
        return {
            url,
            isEncrypted: false,
            checksumKey: () => Promise.resolve(undefined),
            folders: unused,
            login: unused,
            list: (folder) => send(`the listing of ${folder}`, () => this.list(`${folder}/`)),
            read: async (path, use) =>
                use(
                    contentOf(
                        await send(`the download of ${path}`, () => objects.get(path)?.content),
                    ),
                ),
            put: (path, file) => put(path, disk.files.get(file)!),
            putStream: async (path, content) => put(path, await bytesOf(content)),
            fetch: (paths, folder) =>
                send("a download of pieces", () => {
                    for (const path of paths.filter((each) => objects.has(each)))
                        disk.files.set(`${folder}/${path}`, objects.get(path)!.content);
                }),
            delete: async (paths) => {
                // A request may fail between two objects.
                const half = paths.length >> 1;
                for (const some of [paths.slice(half), paths.slice(0, half)])
                    await send("a deletion", () => some.forEach((path) => this.change(path)));
                this.history.count("expired objects", paths.length);
            },
        };
    }

    private list(prefix: string) {
        const listed = [];
        for (const [path, { content, modified }] of this.objects)
            if (path.startsWith(prefix)) listed.push({ path, bytes: content.length, modified });
        return listed;
    }

    private async send<T>(process: Process, what: string, effect: () => T): Promise<T> {
        if (process.isInstant) return effect();
        const { random } = this.history;
        const { state } = this;
        const isLost =
            state === "mute"
                ? what.startsWith("the upload of log/") && random.chance(0.4)
                : state === "failing" && random.chance(0.1);
        if (isLost) {
            await process.request(what, 5, effect);
            process.log(`the answer to ${what} is lost`);
        } else if (state === "away" || (state === "failing" && random.chance(0.15))) {
            await process.request(what, 3, () => undefined);
        } else return process.request(what, state === "slow" ? 6 : 0.1, effect);
        throw new Error("connection refused");
    }
}
