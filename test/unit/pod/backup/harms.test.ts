// With any one object of an archive harmed, a restore is exact or refused. The store is a map, and the database is a text with one letter for
// each row. test/servers/backup/archive.test.ts has real ones, and rclone's encryption.
import { createReadStream, readFileSync, writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import { Archive } from "../../../../components/pod/backup/archive.js";
import { sealed } from "../../../../components/pod/backup/checksums.js";
import type { Replay } from "../../../../components/pod/backup/database.js";
import type { Dump, Dumper } from "../../../../components/pod/backup/dumps/dumper.js";
import type { Code } from "../../../../components/pod/owners.js";
import { checkOrigin, loadOrigin } from "../../../../components/pod/backup/dumps/origin.js";
import { type Files, LOCAL_FILES } from "../../../../components/pod/backup/files.js";
import { fromArchive } from "../../../../components/pod/backup/origin.js";
import type { Store } from "../../../../components/pod/backup/store.js";
import { originStatus } from "../../../../components/pod/backup/task.js";
import { DAY, formatTime } from "../../../../components/pod/backup/time.js";
import { Writer } from "../../../../components/pod/backup/writer.js";
import { failureLine } from "../../../../components/pod/process.js";
import { Scene } from "../scene.js";
import { contextOf } from "./context.js";
import { inFormat1 } from "./format-1.js";

const KIND = { engine: "postgresql", version: "18.1", database: "app", settings: {} };
const ORIGIN = { from: "archive", store: { bucket: "backups" }, archive: "shop" } as const;
const FOLDER = "shop/uid/";

const idOf = (time: number) => formatTime(time).replaceAll(":", "");
const rowsIn = (data: string) => readFileSync(`${data}/rows`, "utf8");

class Bucket {
    public objects = new Map<string, Buffer>();
    private readonly scene = new Scene();
    private readonly piece = `${this.scene.root}/piece.gz`;
    /** The pod's folder for rclone does not exist here. */
    private readonly files: Files = {
        ...LOCAL_FILES,
        exists: () => false,
        remove: (folder) => {
            if (folder.startsWith(this.scene.root)) LOCAL_FILES.remove(folder);
        },
        read: () => createReadStream(this.piece),
        writePiece: (_, piece) => LOCAL_FILES.writePiece(this.piece, piece),
    };

    public constructor(private readonly key?: Buffer) {}

    public get archive(): Archive {
        return new Archive(this.storeAt(FOLDER.slice(0, -1)), this.files);
    }

    public toFormat1(): this {
        const older = [...this.objects].flatMap(([path, content]) => {
            const [name, bytes] = inFormat1(path.slice(FOLDER.length), content) ?? [];
            return bytes ? [[FOLDER + name!, bytes] as const] : [];
        });
        this.objects = new Map(older);
        return this;
    }

    private storeAt(folder: string): Store {
        const below = (start: string) =>
            [...this.objects]
                .filter(([path]) => path.startsWith(`${folder}/${start}`))
                .map(([path, { length }]) => ({
                    path: path.slice(folder.length + 1),
                    bytes: length,
                }));
        const putStream: Store["putStream"] = async (path, content) =>
            void this.objects.set(`${folder}/${path}`, await buffer(Readable.from(content)));
        return {
            url: folder,
            list: (start) =>
                Promise.resolve(below(start).map((each) => ({ ...each, modified: DAY }))),
            folders: () =>
                Promise.resolve([...new Set(below("").map(({ path }) => path.split("/")[0]!))]),
            read: (path, use) => use(Readable.from(this.objects.get(`${folder}/${path}`) ?? [])),
            put: (path) => putStream(path, readFileSync(this.piece), 0),
            putStream,
            fetch: () => Promise.resolve(),
            checksumKey: () => Promise.resolve(this.key),
        } satisfies Partial<Store> as unknown as Store;
    }

    /** Stores the rows `a` to `d`, one in each second. There are base backups after `a` and after `b`, or else dumps. */
    public async fill(hasLog: boolean): Promise<this> {
        const { archive } = this;
        const data = this.scene.folder("original");
        for (const [number, to] of ["a", "ab", "abc", "abcd"].entries()) {
            const time = (number + 1) * 1_000_000;
            if (hasLog) {
                const place = { chain: 1, number, until: time };
                const parts = [{ name: "log", at: number, content: [Buffer.from(to.at(-1)!)] }];
                const cut = { parts, to, release: () => Promise.resolve() };
                const piece = await archive.preparePiece(place, to.slice(0, -1), cut);
                await archive.putPiece(piece);
                const { path } = piece;
                await archive.putLogIndex({ ends: [{ ...place, path }], position: to });
            }
            if (number > 1) continue;
            writeFileSync(`${data}/rows`, to);
            await archive.putManifest(idOf(time), {
                ...{ ...KIND, namespace: "sales", time, since: time },
                ...(await archive.putData(idOf(time), data)),
                ...(hasLog && { position: to, log: { chain: 1, first: number + 1 } }),
            });
        }
        return this;
    }

    /** Resolves to the restored rows, or to the job's last line. */
    public async restore(hasLog: boolean, time?: string, code: Code[] = []): Promise<string> {
        const scene = new Scene();
        scene.api.put("configmaps", originStatus(scene.pod.cluster).name);
        let rows = "";
        const open = (data: string, replay?: Replay) => {
            rows = rowsIn(data);
            if (replay) rows += readFileSync(`${replay.folder}/log`, "utf8").slice(rows.length);
            return Promise.resolve({ notes: () => Promise.resolve([]) });
        };
        const includes = (all: string, part: string) => all.startsWith(part);
        const context = contextOf(scene, {
            task: { cluster: { ...scene.pod.cluster, ...KIND }, origin: ORIGIN },
            storeAt: (_: unknown, folder: string) => this.storeAt(folder),
            files: this.files,
            recordId: "new",
            folder: LOCAL_FILES.emptied(`${this.scene.root}/work`),
            database: { open, includes, cannotOpen: () => undefined, storedSettings: {} },
        });
        const dumper = {
            load: ({ folder }: Dump) => Promise.resolve(open(folder)).then(() => []),
            code: () => code,
        } as unknown as Dumper;
        const work = hasLog
            ? fromArchive(context, { ...ORIGIN, time, trustOwners: false })
            : checkOrigin(context, dumper).then(() => loadOrigin(context, dumper));
        return work.then(() => rows, failureLine);
    }
}

/** The content that takes an object's place. `sibling` is another object of its kind. */
const HARMS: Record<string, (content: Buffer, sibling: Buffer) => Buffer | undefined> = {
    deleted: () => undefined,
    emptied: () => Buffer.alloc(0),
    "changed by one byte": (content) =>
        Buffer.from(content.map((byte, at) => (at === content.length >> 1 ? byte ^ 1 : byte))),
    "replaced by another one of its kind": (_, sibling) => sibling,
};

/** The part of a path by which a refusal names the object. */
const nameOf = (path: string) => path.slice(FOLDER.length).replace(/(?<=^log.*?)-.*/, "");
const kindOf = (path: string) => nameOf(path).replace(/\/[\w-]+/, "");

describe.each([
    // The older base backup and the log reach the same end. The newer one needs the last two pieces.
    { subject: "a log", hasLog: true, all: "abcd", objects: 10, needed: /^index|^log.*[23]$/ },
    { subject: "dumps", hasLog: false, all: "ab", objects: 5, needed: /^index|^base\/.*2Z\// },
])("an archive with $subject", ({ hasLog, all, objects, needed }) => {
    describe.each(["no key", "a key"])("with %s for its checksums", (key) => {
        test.each(Object.entries(HARMS))("each object in turn is %s", async (_, harm) => {
            const bucket = await new Bucket(key === "a key" ? Buffer.from(key) : undefined).fill(
                hasLog,
            );
            const whole = bucket.objects;
            expect([whole.size, await bucket.restore(hasLog)]).toEqual([objects, all]);
            for (const [path, content] of whole) {
                const others = [...whole.keys()].filter((other) => other !== path);
                const sibling = others.find((other) => kindOf(other) === kindOf(path));
                const harmed = harm(content, whole.get(sibling ?? others[0]!)!);
                bucket.objects = new Map([...whole].filter(([other]) => other !== path));
                if (harmed) bucket.objects.set(path, harmed);
                const name = nameOf(path);
                const refusal = new RegExp(`^REFUSED: .*${name}.* quorum:origin\\.time`);
                const outcome = needed.test(name) ? refusal : new RegExp(`^${all}$`);
                expect(await bucket.restore(hasLog), name).toMatch(outcome);
            }
        });
    });
});

describe("an archive of format 1", () => {
    test.each([
        { subject: "a log", hasLog: true, all: "abcd", last: /^log.*3$/ },
        { subject: "dumps", hasLog: false, all: "ab", last: /2Z\/data/ },
    ])("with $subject is restored, and refused if its end is harmed", async (each) => {
        const bucket = (await new Bucket().fill(each.hasLog)).toFormat1();
        expect(await bucket.restore(each.hasLog)).toBe(each.all);
        const [path, content] = [...bucket.objects].find(([name]) => each.last.test(nameOf(name)))!;
        for (const harm of ["emptied", "changed by one byte"]) {
            bucket.objects.set(path, HARMS[harm]!(content, content)!);
            expect(await bucket.restore(each.hasLog), harm).toMatch(
                new RegExp(`^REFUSED: .*${nameOf(path)}.* quorum:origin\\.time`),
            );
        }
    });

    test.each(["base", "log"])("lends no object in %s/ to an encrypted one", async (folder) => {
        const bucket = await new Bucket(Buffer.from("key")).fill(true);
        const older = (await new Bucket().fill(true)).toFormat1();
        const isPlanted = ([path]: [string, Buffer]) => path.startsWith(FOLDER + folder);
        const own = [...bucket.objects].filter((object) => !isPlanted(object));
        bucket.objects = new Map([...own, ...[...older.objects].filter(isPlanted)]);
        const time = formatTime(3_000_000);
        expect(await bucket.restore(true, time)).toMatch(/^REFUSED: .*does not match its checksum/);
    });
});

test("an archive with any record of a newer format is not restored, and not taken over", async () => {
    const bucket = await new Bucket().fill(true);
    await new Writer(bucket.archive).takeOver();
    const whole = bucket.objects;
    for (const [path, content] of [...whole].filter(([each]) => each.endsWith(".json"))) {
        const record = { ...(JSON.parse(content.toString()) as object), checksum: undefined };
        expect(record).toMatchObject({ format: 2 });
        const text = sealed(path.slice(FOLDER.length), { ...record, format: 3 });
        const newer = new Map(whole).set(path, Buffer.from(text));
        bucket.objects = new Map(newer);
        const outcome = path.endsWith("writer.json")
            ? new Writer(bucket.archive).takeOver().catch(failureLine)
            : bucket.restore(true);
        expect(await outcome).toContain(
            `REFUSED: ${path} was written by a newer Quorum: it has format 3, and this release reads up to 2. Use the release`,
        );
        expect(bucket.objects).toEqual(newer);
    }
});

test("a piece under the name of a later time is refused", async () => {
    const bucket = await new Bucket().fill(true);
    const [path, content] = [...bucket.objects].findLast(([each]) => each.includes("/log/"))!;
    bucket.objects.set(path.replace(/4000000-/, "9000000-"), content);
    expect(await bucket.restore(true)).toMatch(/^REFUSED: .* does not match its checksum/);
});

test("of two archives with one name, none is chosen, and the refusal names the namespace", async () => {
    const bucket = await new Bucket().fill(true);
    for (const [path, content] of [...bucket.objects])
        bucket.objects.set(path.replace("/uid/", "/other/"), content);
    expect(await bucket.restore(true)).toMatch(
        /^REFUSED: shop has several archives.* shop\/uid \(of namespace sales, 1970.*; shop\/other /,
    );
});

test("a dump with an owner's code is not loaded without an entry", async () => {
    const bucket = await new Bucket(undefined).fill(false);
    expect(await bucket.restore(false, undefined, [{ owner: "app", what: "its tables" }])).toMatch(
        /^REFUSED: .* app by its tables\. .*\["owner:app"\]/,
    );
});
