// The client that counts acknowledged writes. It runs in a pod beside the database; here its commands run on this machine.
import { execa } from "execa";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { CommandFailure, wireServer } from "../engines/mongodb/wire.js";
import type { Kubectl } from "../../harness/pods/kubernetes.js";
import { ClientPod } from "../../verify/client-pod.js";
import type { ClientSettings } from "../../verify/client/main.js";
import { Authority } from "../../../sandbox/test/authority.js";

/** Each write to this address is refused and counted. A developer's own database may listen at 127.0.0.1. */
const NOBODY = "127.0.9.9";
const SETTINGS = { cluster: "orders", services: [NOBODY], password: "secret" };

let folder: string;
beforeEach(() => {
    folder = mkdtempSync(path.join(tmpdir(), "quorum-verify-"));
});
afterEach(() => {
    rmSync(folder, { recursive: true });
});

const inPod: Kubectl = async (args, input = "") => {
    const shell = args.includes("exec") ? args.slice(args.indexOf("--") + 1) : ["true"];
    const { stdout } = await execa(shell[0]!, shell.slice(1), { cwd: folder, input });
    return stdout;
};

test("it goes on writing while connections to it break, and is not started twice", async () => {
    let calls = 0;
    const breaking: Kubectl = async (...call) => {
        const output = await inPod(...call);
        if (++calls % 2 === 1) throw new Error("error: unexpected EOF");
        return output;
    };
    const client = await ClientPod.open(breaking, "node", {
        ...SETTINGS,
        protocol: "postgresql",
        port: 5432,
    });
    const hosts = { write: NOBODY, read: NOBODY };
    const writer = await client.start(hosts, 1);
    const { message } = (await writer.lap().catch((error: unknown) => error)) as Error;
    expect((await writer.stop()).acknowledged).toBe(0);
    const failed = Number(/(\d+) failed/.exec(message)?.[1]);
    expect(failed).toBeGreaterThan(10);
    expect(message).toBe(
        `Writes did not continue within 1 s. 0 were acknowledged, and ${failed} failed: connect ECONNREFUSED ${NOBODY}:5432`,
    );
    expect(readdirSync(folder).filter((name) => name.endsWith(".began"))).toHaveLength(1);
    await expect(client.ids(NOBODY)).rejects.toThrow(`connect ECONNREFUSED ${NOBODY}:5432`);
}, 120_000);

test.each<[ClientSettings["protocol"], number]>([
    ["mongodb", 27017],
    ["mysql", 3306],
    ["postgresql", 26257],
    ["simulator", 5433],
])("it speaks %s", async (protocol, port) => {
    const client = await ClientPod.open(inPod, "node", { ...SETTINGS, protocol, port });
    await expect(client.write(NOBODY, 1)).rejects.toThrow(
        new RegExp(`ECONNREFUSED ${NOBODY}:${port}`),
    );
});

test("it speaks TLS with MongoDB's members, and with no server of another CA", async () => {
    const [ours, theirs] = ["ours", "theirs"].map((name) => new Authority(`${folder}/${name}`));
    const certificateKeyFile = ours!.issue("member", "DNS:*.orders.svc.cluster.local");
    const server = wireServer(certificateKeyFile, (command) =>
        "hello" in command || "ismaster" in command
            ? Promise.resolve({ isWritablePrimary: true, minWireVersion: 0, maxWireVersion: 25 })
            : Promise.reject(new CommandFailure("it was reached", 18, "AuthenticationFailed")),
    );
    const member = "127.0.27.17";
    await new Promise<void>((done) => server.listen(27017, member, done));
    try {
        for (const [authority, answer] of [
            [ours!, /it was reached/],
            [theirs!, /unable to verify|self-signed/],
        ] as const) {
            const client = await ClientPod.open(inPod, "node", {
                ...SETTINGS,
                protocol: "mongodb",
                port: 27017,
                authority: readFileSync(authority.file("ca.crt"), "utf8"),
            });
            await expect(client.write(member, 1)).rejects.toThrow(answer);
        }
    } finally {
        server.close();
    }
});
