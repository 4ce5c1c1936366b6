// A rogue server, such as an attacker in the pod network could run. It answers at the address of a member, without a certificate of the
// cluster's CA, and asks for a password in clear text. It records what a client sends after accepting its certificate.
import { createServer, type Server, type Socket } from "node:net";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { TLSSocket } from "node:tls";
import { Authority } from "../../../sandbox/test/authority.js";

/** The server's messages before TLS begins, and its request for the password after that. */
interface Protocol {
    readonly greeting?: Buffer;
    /** Length of the client's request for TLS, and the server's answer. */
    readonly wish?: { readonly bytes: number; readonly answer?: string };
    readonly asks?: (received: Buffer) => Buffer;
    /** Whether clients check the certificate only after the handshake. Otherwise a completed handshake counts as trust. */
    readonly checksLate?: true;
}

const text = (value: string): Buffer => Buffer.from(`${value}\0`, "latin1");
const bytes = (...values: number[]): Buffer => Buffer.from(values);

/**
 * The server's first packet:
 * https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_connection_phase_packets_protocol_handshake_v10.html
 */
function mysqlGreeting(): Buffer {
    const body = Buffer.concat([
        bytes(10),
        text("8.4.0"),
        bytes(1, 0, 0, 0),
        text("12345678"),
        // Capabilities (among them TLS and plugins), character set, status.
        bytes(0x0f, 0xaa, 255, 2, 0, 0xff, 0x01, 21),
        Buffer.alloc(10),
        text("123456789012"),
        text("caching_sha2_password"),
    ]);
    return Buffer.concat([bytes(body.length, 0, 0, 0), body]);
}

export const PROTOCOLS = {
    mysql: {
        greeting: mysqlGreeting(),
        wish: { bytes: 36 },
        // "Perform full authentication": the client sends the password as it is, because the connection is encrypted.
        asks: (received: Buffer) => bytes(2, 0, 0, received[3]! + 1, 1, 4),
    },
    postgresql: {
        wish: { bytes: 8, answer: "S" },
        // AuthenticationCleartextPassword.
        asks: () => Buffer.concat([Buffer.from("R"), bytes(0, 0, 0, 8, 0, 0, 0, 3)]),
    },
    mongodb: { checksLate: true },
} as const satisfies Record<string, Protocol>;

export class RogueServer {
    /** Number of clients that began TLS. */
    public attempts = 0;
    /** Data from clients that accepted the certificate. */
    public readonly heard: string[] = [];
    private readonly folder = mkdtempSync(path.join(tmpdir(), "quorum-rogue-"));
    private readonly servers: Server[] = [];
    private readonly pair: Buffer;

    public constructor(name: string) {
        this.pair = readFileSync(new Authority(this.folder).issue("rogue", `DNS:${name}`));
    }

    public async listen(host: string, port: number, protocol: Protocol): Promise<void> {
        const server = createServer((socket) => this.serve(socket, protocol));
        this.servers.push(server);
        await new Promise<void>((resolve, reject) => {
            server.on("error", reject).listen(port, host, resolve);
        });
    }

    private serve(socket: Socket, protocol: Protocol): void {
        const { greeting, wish } = protocol;
        socket.on("error", () => undefined);
        if (greeting) socket.write(greeting);
        if (!wish) {
            this.encrypt(socket, protocol);
            return;
        }
        socket.once("data", (data: Buffer) => {
            socket.pause();
            if (wish.answer) socket.write(wish.answer);
            // The client may have sent the first bytes of TLS together with its request.
            if (data.length > wish.bytes) socket.unshift(data.subarray(wish.bytes));
            this.encrypt(socket, protocol);
        });
    }

    private encrypt(socket: Socket, { asks, checksLate }: Protocol): void {
        this.attempts += 1;
        const secured = new TLSSocket(socket, { isServer: true, key: this.pair, cert: this.pair });
        let hasAsked = false;
        secured.on("error", () => undefined);
        if (!checksLate) secured.on("secure", () => this.heard.push("(accepted the certificate)"));
        secured.on("data", (data: Buffer) => {
            this.heard.push(data.toString("latin1"));
            if (asks && !hasAsked) secured.write(asks(data));
            hasAsked = true;
        });
    }

    public close(): void {
        for (const server of this.servers) server.close();
        rmSync(this.folder, { recursive: true, force: true });
    }
}
