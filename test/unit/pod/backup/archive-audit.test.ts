// What the audit reads, and which clock expiry believes. The store is a map here; test/servers/backup/archive.test.ts has a real one.
import { createHash, createHmac } from "node:crypto";
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { Archive } from "../../../../components/pod/backup/archive.js";
import { Auditor } from "../../../../components/pod/backup/audit.js";
import {
    type Base,
    dataOf,
    filesOf,
    INDEX,
    manifestOf,
    piecePath,
    piecesIn,
    stemOf,
} from "../../../../components/pod/backup/catalogue.js";
import { sealed } from "../../../../components/pod/backup/checksums.js";
import { dumpOf } from "../../../../components/pod/backup/dumps/take.js";
import { expire } from "../../../../components/pod/backup/expiry.js";
import { LOCAL_FILES } from "../../../../components/pod/backup/files.js";
import { restore } from "../../../../components/pod/backup/restore.js";
import type { Store } from "../../../../components/pod/backup/store.js";
import { DAY, formatTime, now } from "../../../../components/pod/backup/time.js";
import { Scene } from "../scene.js";
import { contextOf } from "./context.js";

const idOf = (day: number) => formatTime(day * DAY).replaceAll(":", "");

/** An archive with a dump for each of the first days. */
async function archiveOf(days: number, key?: Buffer) {
    const objects = new Map<string, { content: Buffer; modified: number }>();
    const reads: string[] = [];
    let clock = 0;
    const put = (path: string, text: string | Buffer) =>
        objects.set(path, { content: Buffer.from(text), modified: clock++ });
    const store: Partial<Store> = {
        list: (folder) =>
            Promise.resolve(
                [...objects]
                    .filter(([path]) => path.startsWith(`${folder}/`))
                    .map(([path, { content, modified }]) => ({
                        path,
                        bytes: content.length,
                        modified,
                    })),
            ),
        read: (path, use) => (
            reads.push(path),
            use(Readable.from([objects.get(path)?.content ?? Buffer.alloc(0)]))
        ),
        fetch: () => Promise.resolve(),
        checksumKey: () => Promise.resolve(key),
        putStream: async (path, content) =>
            void put(path, Buffer.isBuffer(content) ? content : await buffer(content)),
        delete: (paths) => Promise.resolve(void paths.map((path) => objects.delete(path))),
    };
    const archive = new Archive(store as Store, LOCAL_FILES);
    const addDump = (day: number) => {
        const [id, time, modified] = [idOf(day), day * DAY, clock];
        put(dataOf(id), "data");
        put(`${filesOf(id)}/1.sst`, "file");
        return archive.putManifest(id, {
            ...{
                engine: "cockroachdb",
                version: "26.2.2",
                database: "app",
                settings: {},
                namespace: "shop",
            },
            ...{ time, since: time, modified, size: 4, bytes: 8, fileBytes: 4 },
            sha256: createHash("sha256").update("data").digest("hex"),
        });
    };
    for (let day = 1; day <= days; day++) {
        clock = day * DAY;
        await addDump(day);
    }
    return {
        archive,
        objects,
        put,
        addDump,
        dataReads: () => reads.filter((path) => path.endsWith(".gz")),
    };
}

test("data is read only after it was overwritten, and then once", async () => {
    const { archive, put, dataReads } = await archiveOf(3);
    const auditor = new Auditor(now, archive, {});
    const damaged = async () => (await auditor.audit()).damage.map(({ path }) => path);
    expect([await damaged(), dataReads()]).toEqual([[], []]);
    const path = dataOf(idOf(1));
    put(path, "date");
    expect([await damaged(), await damaged(), dataReads()]).toEqual([[path], [path], [path]]);
    put(path, "data");
    expect(await damaged()).toEqual([]);
});

test("damage that only a verification has seen is read again, and known after a restart", async () => {
    const { archive, objects } = await archiveOf(3);
    const damaged = dataOf(idOf(1));
    objects.get(damaged)!.content.fill(0);
    const auditor = new Auditor(now, archive, {});
    expect((await auditor.audit()).damage).toEqual([]);
    await auditor.audit({ verification: { archive: "", at: 1, seconds: 1, damaged } });
    const rest = { archive: "", at: 0, began: 0, ranges: [], isAnchored: true, bases: 0, bytes: 0 };
    const restarted = new Auditor(now, archive, { receiver: { ...rest, ...auditor.summary } });
    expect((await restarted.audit()).damage).toMatchObject([{ path: damaged }]);
});

test("an empty manifest, and a lost file of the database, cost only their own dump", async () => {
    const { archive, objects, put } = await archiveOf(3);
    put(manifestOf(idOf(1)), "");
    objects.delete(`${filesOf(idOf(2))}/1.sst`);
    const { bases, damage } = await archive.survey();
    expect(bases.map(({ id }) => id)).toEqual([idOf(3)]);
    expect(damage.map(({ path }) => path)).toEqual([manifestOf(idOf(1)), filesOf(idOf(2))]);
});

/** A piece without parts, with the checksum that a key gives it, or none. */
function pieceOf(number: number, from: string, to: string, key?: Buffer) {
    const place = { chain: 1, number, until: number };
    const content = gzipSync(`${JSON.stringify({ salt: "", from, to, parts: [] })}\n`);
    const hash = key ? createHmac("sha256", key) : createHash("sha256");
    const sha256 = hash.update(stemOf(place)).update(content).digest("hex");
    return [piecePath({ ...place, bytes: content.length, sha256 }), content] as const;
}

test("an encrypted archive refuses a piece and an index whose checksums were made without its key", async () => {
    const key = Buffer.from("key");
    const { archive, put } = await archiveOf(0, key);
    const [own, forged] = [pieceOf(1, "", "", key), pieceOf(2, "", "")];
    put(...own);
    put(...forged);
    put(INDEX.log, sealed(INDEX.log, { ends: [], position: "" }));
    const { damage } = await new Auditor(now, archive, {}).audit();
    expect(damage.map(({ path, reason }) => `${path} ${reason}`)).toEqual(
        [INDEX.log, forged[0]].map((path) => `${path} does not match its checksum`),
    );
});

test("a piece that begins at the empty position continues no other", async () => {
    const { archive, objects, put } = await archiveOf(0);
    put(...pieceOf(1, "a", "ab"));
    put(...pieceOf(2, "", "ab"));
    const folder = realpathSync(mkdtempSync(`${tmpdir()}/quorum-restore-`));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const database = { includes: (all: string, part: string) => all.startsWith(part) };
    const way = {
        base: { position: "a", size: 0 } as Base,
        pieces: piecesIn([...objects.keys()].map((path) => ({ path }))),
    };
    await expect(
        restore(contextOf(new Scene(), { folder, database }), archive, way, ""),
    ).rejects.toThrow(/0002-.* does not continue the piece before it/);
});

test.each([
    [9, 9, 4],
    [400, 9, 4],
    [9, 400, 4],
])(
    "with the pod's clock at day %d and the store's at day %d, %d dumps stay",
    async (pod, store, left) => {
        const { archive } = await archiveOf(9);
        const context = contextOf(new Scene(), {
            task: { backup: { keepDays: 3 } },
            now: () => pod * DAY,
        });
        await expire(context, archive, await archive.survey(), store * DAY);
        const { bases, damage } = await archive.survey();
        expect([bases.length, damage]).toEqual([left, []]);
    },
);

test("a backup that is ahead of the store's clock is refused", async () => {
    await expect((await archiveOf(1)).addDump(400)).rejects.toThrow("correct the wrong clock");
});

test("a database that writes to the store by itself is refused with an encryption key", async () => {
    const store = { login: () => Promise.resolve({ url: "", encryptionKey: "key" }) };
    const dump = dumpOf(
        contextOf(new Scene()),
        new Archive(store as unknown as Store, LOCAL_FILES),
        "",
    );
    await expect(dump.files()).rejects.toThrow("Quorum cannot encrypt its dumps");
});
