// The login of a migration, against a server that asks for the password in clear text.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, test } from "vitest";
import type { Source } from "../../../../components/pod/backup/migration/source.js";
import { openOld } from "../../../../components/engines/mysql/pod/backup/migration/session.js";

const CLEAR = "mysql_clear_password";

const packet = (sequence: number, body: string): Buffer =>
    Buffer.concat([Buffer.from([body.length, 0, 0, sequence]), Buffer.from(body, "latin1")]);

/** Protocol 10, with the capabilities PROTOCOL_41, SECURE_CONNECTION and PLUGIN_AUTH. */
const greeting = (plugin: string): Buffer =>
    packet(
        0,
        `\x0a8.0.40\0\x01\0\0\0saltsalt\0\0\x82\x21\x02\0\x08\0\x15${"\0".repeat(10)}saltsaltsalt\0${plugin}\0`,
    );

test.each([CLEAR, "caching_sha2_password"])(
    "a server that greets with %s, and asks for the clear-text plugin, does not get the password",
    async (plugin) => {
        let received = "";
        const server = createServer((socket) => {
            socket.on("error", () => undefined).write(greeting(plugin));
            socket.on("data", (data: Buffer) => {
                if (received === "") socket.write(packet(2, `\xfe${CLEAR}\0`));
                else socket.end();
                received += data.toString("latin1");
            });
        });
        await once(server.listen(0, "127.0.0.1"), "listening");
        const { port } = server.address() as AddressInfo;
        const login = { host: "127.0.0.1", port, username: "mover", password: "top-secret" };
        const outcome = await openOld({ ...login, tls: "off" } as Source).catch(String);
        await once(server.close(), "close");
        expect(received).toContain("mover");
        expect(received).not.toContain("top-secret");
        expect(outcome).toContain(CLEAR);
    },
);
