// The port by which the members of the real database reach one another. Simulated members use it for all their traffic, including that of
// the store. So they need the same network policy as the real ones.

import { connect, createServer, type Server, type Socket } from "node:net";

/** One of several protocols on the same port. */
export interface Protocol {
    /** Whether a connection that begins with these bytes uses this protocol. */
    readonly begins: (bytes: string) => boolean;
    /** Gets the connections of this protocol. It listens on no port itself. */
    readonly server: Server;
}

/** Requests between the etcds of two members (etcd's source, `etcdserver/api/etcdhttp/peer.go`). */
const STORE_REQUEST = /^(GET|POST) \/(raft|members|version|downgrade|lease)\b/;

/** Forwards connections to the store of this member, which listens on the loopback interface. */
export function toStore(storePort = 2380): Protocol {
    const server = createServer((from) => {
        const to = connect(storePort, "127.0.0.1");
        from.on("error", () => from.destroy()).on("close", () => to.destroy());
        to.on("error", () => to.destroy()).on("close", () => from.destroy());
        from.pipe(to).pipe(from);
    });
    return { begins: (bytes) => STORE_REQUEST.test(bytes), server };
}

/** Accepts every connection. It must be the last protocol of a port. */
export function otherwise(server: Server): Protocol {
    return { begins: () => true, server };
}

/** Passes each connection to the first protocol that matches its first bytes. The server does not listen yet. */
function anyOf(...protocols: readonly Protocol[]): Server {
    return createServer((socket: Socket) => {
        const gone = (): void => void socket.destroy();
        socket.on("error", gone);
        socket.once("data", (chunk) => {
            socket.pause();
            socket.unshift(chunk);
            socket.off("error", gone);
            const bytes = chunk.toString("latin1");
            protocols.find(({ begins }) => begins(bytes))!.server.emit("connection", socket);
            process.nextTick(() => socket.resume());
        });
    });
}

/** Listens until the process ends. */
export async function listen(port: number, ...protocols: readonly Protocol[]): Promise<void> {
    const server = anyOf(...protocols);
    await new Promise<void>((resolve, reject) => {
        server.once("error", reject).listen(port, "0.0.0.0", resolve);
    });
}
