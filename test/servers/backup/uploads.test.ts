// Uploads by the real rclone, to an imitation of a bucket with KMS: its ETags are no MD5 sums (Amazon's API reference, "Object").
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { buffer } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { partBytes, RcloneStore } from "../../../components/pod/backup/rclone.js";
import { FOLDERS } from "../../../components/pod/backup/task.js";
import { encoded, Kubernetes } from "../../../components/pod/kubernetes.js";
import { backup } from "../../../sandbox/images/backup.js";
import { rootOf } from "../../harness/servers/container.js";

vi.mock(import("../../../components/pod/backup/task.js"), async (original) => {
    const task = await original();
    const rclone = mkdtempSync(`${tmpdir()}/quorum-rclone-`) as typeof task.FOLDERS.rclone;
    return { ...task, FOLDERS: { ...task.FOLDERS, rclone } };
});

/** Path -> bytes, of the objects and of the uploads in parts that have not ended. */
const [objects, unfinished] = [new Map<string, number>(), new Map<string, number>()];

const bucket = createServer((request, response) => {
    const { pathname: path, searchParams: query } = new URL(request.url!, "http://store");
    const etag = `"${randomBytes(16).toString("hex")}"`;
    const answer = ({ length }: Buffer) => {
        const { method } = request;
        if (method === "HEAD") {
            const headers = { etag, "content-length": objects.get(path) ?? 0 };
            return response.writeHead(objects.has(path) ? 200 : 404, headers).end();
        }
        if (query.has("uploads")) unfinished.set(path, 0);
        else if (query.has("partNumber")) unfinished.set(path, unfinished.get(path)! + length);
        else if (method === "PUT") objects.set(path, length);
        else if (query.has("uploadId")) {
            if (method === "POST") objects.set(path, unfinished.get(path)!);
            unfinished.delete(path);
        }
        const result = `<Result><UploadId>1</UploadId><ETag>${etag}</ETag></Result>`;
        return response.writeHead(200, { etag }).end(result);
    };
    buffer(request).then(answer, () => undefined);
});

let store: RcloneStore;
beforeAll(async () => {
    symlinkSync(`${await rootOf(backup)}/usr/bin/rclone`, `${FOLDERS.rclone}/rclone`);
    await once(bucket.listen(0, "127.0.0.1"), "listening");
    const endpoint = `http://127.0.0.1:${(bucket.address() as AddressInfo).port}`;
    const body = { data: encoded({ AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "its-key" }) };
    const kubernetes = new Kubernetes(() => Promise.resolve({ status: 200, body }), "shop");
    const secret = { namespace: "shop", name: "store" };
    store = new RcloneStore(kubernetes, { bucket: "backups", endpoint, secret }, "orders");
});
afterAll(() => {
    bucket.close();
    rmSync(FOLDERS.rclone, { recursive: true });
});

const PARTS = Buffer.alloc(2 * partBytes(0) + 1);

test("a file is stored in a bucket with KMS", async () => {
    writeFileSync(`${FOLDERS.rclone}/piece`, "log");
    await store.put("piece", `${FOLDERS.rclone}/piece`);
    expect(objects.get("/backups/orders/piece")).toBe(3);
});

test.each([3, PARTS.length])("so is a stream of %d bytes", async (bytes) => {
    await store.putStream(`${bytes}`, PARTS.subarray(0, bytes), bytes);
    expect(objects.get(`/backups/orders/${bytes}`)).toBe(bytes);
});

test("a stream that fails leaves no parts, which the store would bill and no listing shows", async () => {
    async function* failing() {
        yield PARTS;
        await vi.waitUntil(() => unfinished.get("/backups/orders/failed"), 60_000);
        throw new Error("the server has gone");
    }
    await expect(store.putStream("failed", failing(), 0)).rejects.toThrow("the server has gone");
    expect([...unfinished.keys()]).toEqual([]);
});
