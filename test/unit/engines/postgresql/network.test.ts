// No password goes to a server that is not a member. The driver and TLS are real, and the servers are rogues on this machine.
import { readFileSync } from "node:fs";

import { once } from "node:events";
import { type AddressInfo, createServer as createPlainServer } from "node:net";
import { TLSSocket } from "node:tls";
import { expect, onTestFinished, test } from "vitest";

import { type Login, openSession } from "../../../../components/engines/postgresql/pod/session.js";
import { Authority } from "../../../../sandbox/test/authority.js";
import { Scene } from "../../pod/scene.js";

const PASSWORD = "Sesame-0pen-Sesame";

/** The cluster's CA, and the key and certificate of a server. They are of another CA unless `isOurs`. */
function certificates(isOurs: boolean) {
    const scene = new Scene();
    const ours = new Authority(scene.folder("ours"));
    const signer = isOurs ? ours : new Authority(scene.folder("theirs"));
    const pair = readFileSync(signer.issue("server", "IP:127.0.0.1"), "utf8");
    return { pair, authority: readFileSync(ours.file("ca.crt"), "utf8") };
}

function message(type: string, body: string): Buffer {
    const length = Buffer.alloc(4);
    length.writeInt32BE(body.length + 4);
    return Buffer.concat([Buffer.from(type), length, Buffer.from(body, "latin1")]);
}

/** A server's first answer to a login (https://www.postgresql.org/docs/18/protocol-message-formats.html). */
const ANSWERS = {
    "clear text": message("R", "\0\0\0\x03"),
    MD5: message("R", "\0\0\0\x05salt"),
    "SCRAM without channel binding": message("R", "\0\0\0\x0aSCRAM-SHA-256\0\0"),
    "no password": Buffer.concat([message("R", "\0\0\0\0"), message("Z", "I")]),
};

/** A server that sends the next of these answers for each message. `responses` are the client's messages about its password. */
async function rogue(isOurs: boolean, answers: Buffer[]) {
    const { pair, authority } = certificates(isOurs);
    const heard: string[] = [];
    const server = createPlainServer((socket) =>
        socket.once("data", () => {
            socket.write("S");
            const secured = new TLSSocket(socket, { isServer: true, key: pair, cert: pair });
            secured
                .on("error", () => undefined)
                .on("data", (data: Buffer) => {
                    heard.push(data.toString());
                    secured.write(answers.shift() ?? "");
                });
        }),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const target = { host: "127.0.0.1", port, database: "app", user: "app", seconds: 3 };
    return {
        login: { ...target, password: PASSWORD, authority },
        responses: () => heard.filter((text) => text.startsWith("p")),
    };
}

test.each<[Login["to"], boolean, keyof typeof ANSWERS, string]>([
    ["member", false, "clear text", "certificate"],
    ["member", true, "clear text", "in a way that does not protect it"],
    ["member", true, "MD5", "in a way that does not protect it"],
    ["member", true, "SCRAM without channel binding", "in a way that does not protect it"],
    ["member", true, "no password", "has not proved that it knows the password"],
    ["pooler", false, "clear text", "certificate"],
    ["pooler", true, "clear text", "in a way that does not protect it"],
    ["pooler", true, "no password", "has not proved that it knows the password"],
])(
    "a login to a %s (with the cluster's certificate: %s) fails if it asks for %s",
    async (to, isOurs, answer, refusal) => {
        const { login, responses } = await rogue(isOurs, [ANSWERS[answer]]);
        await expect(openSession({ ...login, to })).rejects.toThrow(refusal);
        expect(responses()).toEqual([]);
    },
);

test.each<[Login["to"], keyof typeof ANSWERS]>([
    ["pooler", "clear text"],
    ["pooler", "MD5"],
    ["member", "clear text"],
    ["member", "SCRAM without channel binding"],
])("a login to a %s fails if it begins with SCRAM, and then asks for %s", async (to, answer) => {
    const offer = message("R", "\0\0\0\x0aSCRAM-SHA-256-PLUS\0SCRAM-SHA-256\0\0");
    const { login, responses } = await rogue(true, [offer, ANSWERS[answer]]);
    const error = await openSession({ ...login, to }).catch((error: unknown) => error);
    expect(responses()).toEqual([expect.stringContaining("SCRAM-SHA-256")]);
    expect(String(error)).toContain("in a way that does not protect it");
});
