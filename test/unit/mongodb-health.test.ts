// The probes of a MongoDB member against a server that speaks the wire protocol: the script's bytes go over a real connection.
import { execa } from "execa";
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import type { AddressInfo, Server } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { wireServer } from "./mongodb-wire.js";
import { Authority } from "../../sandbox/test/authority.js";
import { documentOf } from "./mongodb-transcript.js";
import type { Document } from "./mongodb-script.js";

const SCRIPT = path.resolve(
    import.meta.dirname,
    "../../components/engines/mongodb/scripts/health.sh",
);
const home = mkdtempSync(path.join(tmpdir(), "quorum-health-"));
const looking = path.join(home, "looking");
let hello: Document | undefined;
let member: Server;
const authority = new Authority(path.join(home, "certificates"));

beforeAll(async () => {
    // Without a document, the server accepts connections and does not answer.
    member = wireServer(authority.issue("member", "DNS:localhost", "IP:127.0.0.1"), () =>
        hello ? Promise.resolve(hello) : new Promise<Document>(() => undefined),
    );
    await new Promise<void>((done) => member.listen(0, "127.0.0.1", done));
    symlinkSync("/usr/bin/openssl", path.join(home, "openssl"));
});
afterAll(() => {
    member.close();
    rmSync(home, { recursive: true });
});

async function probe(
    verb: string,
    answer?: Document,
    { port = (member.address() as AddressInfo).port, ca = "ca.crt", of = [] as string[] } = {},
) {
    hello = answer;
    const text = readFileSync(SCRIPT, "utf8")
        .replaceAll("/run/quorum", home)
        .replaceAll("27017", `${port}`);
    const { exitCode, stdout } = await execa("bash", ["-c", text, "health.sh", verb, ...of], {
        env: {
            QUORUM_MEMBER: "orders-a-0",
            QUORUM_TOOLS: home,
            AUTHORITY: authority.file(ca),
        },
        reject: false,
    });
    return [exitCode, stdout];
}

const secondary = documentOf("hello--secondary") as Document;
const removed = documentOf("hello--before-initiate") as Document;

test("a member is ready when it is PRIMARY or SECONDARY", async () => {
    expect(await probe("ready", documentOf("hello--primary") as Document)).toEqual([0, ""]);
    expect(await probe("ready", secondary)).toEqual([0, ""]);
    const [exitCode, said] = await probe("ready", removed);
    expect([exitCode, said]).toEqual([1, "orders-a-0 is neither PRIMARY nor SECONDARY"]);
});

test("a probe reaches another member by its name, which is in that member's certificate", async () => {
    expect(await probe("ready", secondary, { of: ["localhost"] })).toEqual([0, ""]);
    const [exitCode] = await probe("ready", secondary, { of: ["127.0.0.1"] });
    expect(exitCode).not.toBe(0);
});

test("a probe accepts no other server as the member", async () => {
    new Authority(path.join(home, "certificates/other"));
    const [exitCode] = await probe("ready", secondary, { ca: "other/ca.crt" });
    expect(exitCode).not.toBe(0);
});

test("a probe waits for its child processes, because nothing else would reap them", async () => {
    const openssl = path.join(home, "openssl");
    const ended = path.join(home, "ended");
    rmSync(openssl);
    writeFileSync(openssl, `#!/bin/sh\n/usr/bin/openssl "$@"\nsleep 0.5\ntouch ${ended}\n`, {
        mode: 0o755,
    });
    expect(await probe("ready", secondary)).toEqual([0, ""]);
    expect(existsSync(ended)).toBe(true);
});

describe("the liveness probe", () => {
    const start = () => writeFileSync(looking, "");
    test("fails if the disk has a configuration and the member does not find itself in it", async () => {
        start();
        const [exitCode, said] = await probe("alive", removed);
        expect([exitCode, said]).toEqual([
            1,
            "orders-a-0 is in no replica set, and its disk has one (REMOVED)",
        ]);
        expect(existsSync(looking)).toBe(true);
    });
    test("passes once the member has found itself, even if it is removed later", async () => {
        start();
        expect(await probe("alive", secondary)).toEqual([0, ""]);
        expect(await probe("alive", removed)).toEqual([0, ""]);
    });
    test("passes while the server is too busy to answer", async () => {
        start();
        expect(await probe("alive")).toEqual([0, ""]);
        expect(existsSync(looking)).toBe(true);
    });
    test("fails if the server accepts no connections", async () => {
        const [exitCode] = await probe("alive", secondary, { port: 1 });
        expect(exitCode).toBe(1);
    });
});
