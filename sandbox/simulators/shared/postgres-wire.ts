// The part of PostgreSQL's protocol that Quorum's jobs use: TLS, a login by a certificate or a password, and simple queries whose values
// are text (https://www.postgresql.org/docs/18/protocol-flow.html).

import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket } from "node:tls";
import type { Protocol } from "./peer-port.js";
import type { Table } from "./rows.js";
import type { Certificates } from "./server.js";

interface Login {
    readonly user: string;
    readonly password?: string;
    /** The common name in the client's certificate. */
    readonly certificate?: string;
}

type Execute = (login: Login, statement: string) => Promise<Table>;

const SSL_REQUEST = "\0\0\0\x08\x04\xd2\x16\x2f";

function integer(bytes: number, value: number): Buffer {
    const buffer = Buffer.alloc(bytes);
    buffer.writeIntBE(value, 0, bytes);
    return buffer;
}

const text = (value: string): Buffer => Buffer.from(`${value}\0`);

function message(kind: string, ...parts: readonly Buffer[]): Buffer {
    const body = Buffer.concat(parts);
    return Buffer.concat([Buffer.from(kind), integer(4, body.length + 4), body]);
}

const failure = (error: unknown): Buffer =>
    message("E", text("SERROR"), text("CXX000"), text(`M${(error as Error).message}`), text(""));

/** After a column's name: no table, the type `text`, no size, no modifier, and the format text. */
const COLUMN = [integer(6, 0), integer(4, 25), integer(6, -1), integer(2, 0)];

const resultOf = ({ columns, rows, tag }: Table): Buffer[] => [
    message("T", integer(2, columns.length), ...columns.flatMap((name) => [text(name), ...COLUMN])),
    ...rows.map((row) => {
        const values = row.map((value) => Buffer.from(value));
        return message(
            "D",
            integer(2, row.length),
            ...values.flatMap((each) => [integer(4, each.length), each]),
        );
    }),
    message("C", text(tag)),
];

async function converse(socket: TLSSocket, execute: Execute): Promise<void> {
    const read = async (count: number): Promise<Buffer> => {
        for (;;) {
            const bytes = count === 0 ? Buffer.alloc(0) : (socket.read(count) as Buffer | null);
            if (bytes) return bytes;
            await once(socket, "readable");
        }
    };
    const words = async () =>
        (await read((await read(4)).readInt32BE() - 4)).toString().split("\0");
    const next = async () => ({ kind: String(await read(1)), words: await words() });
    const send = (...messages: readonly Buffer[]) => socket.write(Buffer.concat(messages));
    const ready = message("Z", Buffer.from("I"));

    const parameters = await words();
    const user = parameters[parameters.indexOf("user") + 1]!;
    let login: Login;
    if (socket.authorized) {
        login = { user, certificate: String(socket.getPeerCertificate().subject.CN) };
    } else {
        send(message("R", integer(4, 3)));
        login = { user, password: (await next()).words[0]! };
    }
    await execute(login, "SELECT 1");
    send(message("R", integer(4, 0)), ready);
    for (let query = await next(); query.kind === "Q"; query = await next())
        send(
            ...(await execute(login, query.words[0]!).then(resultOf, (error: unknown) => [
                failure(error),
            ])),
            ready,
        );
}

export function postgresWire(certificates: Certificates, execute: Execute): Protocol {
    const options = { ...certificates, requestCert: true, rejectUnauthorized: false };
    const secure = createTlsServer(options, (socket) => {
        socket.on("error", () => socket.destroy());
        converse(socket, execute).then(
            () => socket.end(),
            (error: unknown) => socket.end(failure(error)),
        );
    });
    const server = createServer((socket: Socket) => {
        socket.on("error", () => socket.destroy());
        socket.once("data", () => {
            socket.write("S");
            secure.emit("connection", socket);
        });
    });
    return { begins: (bytes) => bytes === SSL_REQUEST, server };
}
