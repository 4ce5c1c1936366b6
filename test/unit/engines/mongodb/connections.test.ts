// The real driver against an imitated server that speaks MongoDB's wire protocol over TLS.
import { createHook } from "node:async_hooks";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { sender } from "../../../../components/engines/mongodb/pod/connections.js";
import { Authority } from "../../../../sandbox/test/authority.js";
import { CommandFailure, wireServer } from "./wire.js";
import { ORDERS, Scene } from "../../pod/scene.js";

/** The port is fixed, so the member has an address of its own in the loopback network: its name is that address's first number. */
const [MEMBER, DOMAIN] = ["127", `27.0.${(process.pid % 250) + 1}`];
const ANONYMOUS = { member: MEMBER, isAnonymous: true };
const onLinux = test.runIf(process.platform === "linux");

async function open(...names: string[]) {
    const scene = new Scene({}, { cluster: { ...ORDERS, memberDomain: DOMAIN } });
    const authority = new Authority(scene.folder("certificates"));
    scene.mount("credentials", { "admin-password": "p@ss/w:rd%" });
    const commands: string[] = [];
    const sockets: Socket[] = [];
    const server = wireServer(authority.issue("member", ...names), (command) => {
        const [name = ""] = Object.keys(command);
        commands.push(name);
        if (!/^(hello|ismaster)$/i.test(name))
            return Promise.reject(new CommandFailure("refused", 18, "AuthenticationFailed"));
        return Promise.resolve({ isWritablePrimary: true, minWireVersion: 0, maxWireVersion: 25 });
    });
    server.on("connection", (socket: Socket) => sockets.push(socket));
    const listen = () => once(server.listen(27017, `${MEMBER}.${DOMAIN}`), "listening");
    const close = () => {
        server.close();
        for (const socket of sockets) socket.destroy();
    };
    onTestFinished(close);
    await listen();
    return { scene, send: sender(scene.pod), commands, sockets, listen, close };
}

const OWN = `IP:${MEMBER}.${DOMAIN}`;

onLinux(
    "a connection stays open, also after a refusal, and is opened again after the server has restarted",
    async () => {
        const { send, sockets, listen, close } = await open(OWN);
        await send(ANONYMOUS, { hello: 1 });
        const { length } = sockets;
        await expect(send(ANONYMOUS, { buildInfo: 1 })).rejects.toMatchObject({
            name: "MongoServerError",
            code: 18,
        });
        await send(ANONYMOUS, { hello: 1 });
        expect(sockets).toHaveLength(length);
        close();
        await expect(send(ANONYMOUS, { hello: 1 })).rejects.toThrow();
        await expect(send(ANONYMOUS, { hello: 1 })).rejects.toMatchObject({
            name: "MongoNetworkError",
        });
        await listen();
        expect(await send(ANONYMOUS, { hello: 1 })).toMatchObject({ isWritablePrimary: true });
    },
);

onLinux("a server gets no command without a certificate of the CA for its name", async () => {
    const { scene, send, commands } = await open("DNS:outside.example.com");
    await expect(send({ member: MEMBER }, { hello: 1 })).rejects.toThrow(
        "does not match certificate's altnames",
    );
    const outside = { ...ANONYMOUS, certifiedAs: "outside.example.com" };
    const other = readFileSync(new Authority(scene.folder("other")).file("ca.crt"), "utf8");
    await expect(sender(scene.pod, () => [other])(outside, { hello: 1 })).rejects.toThrow(
        /certificate/,
    );
    expect(commands).toEqual([]);
    expect(await send(outside, { hello: 1 })).toMatchObject({ isWritablePrimary: true });
});

onLinux("a password with special characters reaches the login", async () => {
    const { send, commands } = await open(OWN);
    await expect(send({ member: MEMBER }, { buildInfo: 1 })).rejects.toMatchObject({ code: 18 });
    expect(commands).toContain("saslStart");
});

onLinux("an idle connection does not wake the agent", async () => {
    const { send } = await open(OWN);
    await send(ANONYMOUS, { hello: 1 });
    const created: string[] = [];
    const hook = createHook({ init: (_, type) => void created.push(type) }).enable();
    await sleep(1500);
    hook.disable();
    // The test and its runner have timers, too. The driver would add ten each second.
    expect(created.filter((type) => type === "Timeout").length).toBeLessThan(5);
});
