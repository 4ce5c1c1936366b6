// The driver mysql2, as all of Quorum's sessions use it. It encodes statements in the character set of its options, whatever a statement
// sets on the server: Quorum sends names and programs as the bytes that the server stores. test/servers/mysql/sessions.test.ts checks that.

import { type Connection, type ConnectionOptions, createConnection } from "mysql2";
import type { Socket } from "node:net";

/** Logs in over a socket. The first statement waits for the login, so its time limit also covers that. */
export function driverOn(socket: Socket, options: ConnectionOptions): Connection {
    const driver = createConnection({ ...options, stream: socket, connectTimeout: 0 });
    // After `SET NAMES`, the driver would ask for the session's character set and encode in it. It has no option against that.
    keep(driver, "_clientCharsetUnknown", false);
    keep(driver.config, "charsetNumber", driver.config.charsetNumber);
    // The driver would decode status messages in the server's character set, and the bundle lacks East Asian ones.
    driver.on("connect", () => Object.assign(driver, { serverEncoding: "utf8" }));
    return driver;
}

/** Makes a property ignore assignments. */
function keep(object: object, property: string, value: unknown): void {
    Object.defineProperty(object, property, { get: () => value, set: () => undefined });
}
