// What a release of Kine must pass before it becomes the default.
// Kine and the servers are real, and run without Kubernetes.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { mysql } from "../../components/engines/mysql/mysql.js";
import { LATE_ROWS } from "../../sandbox/simulators/yugabytedb-sql.js";
import { binary, ensureTools } from "../../sandbox/tools.js";
import { Bench } from "../servers/pods.js";
import { Server } from "../servers/servers.js";
import { startKine } from "./kine-instance.js";

const bench = new Bench();
beforeAll(() => ensureTools(["kine"], (line) => console.log(line)));
afterAll(() => bench.close());

async function kineOn(endpoint: string) {
    const kine = await startKine(binary("kine"), endpoint);
    onTestFinished(kine.stop);
    return kine;
}

/** Starts a proxy for MySQL, and resolves to its address. It ends a connection when the server has sent so many bytes on it. */
async function breakingProxy(host: string, bytes: number): Promise<string> {
    const proxy = createServer((client) => {
        const server = connect(3306, host);
        for (const socket of [client, server]) socket.on("error", () => undefined);
        client.pipe(server);
        server.on("data", (data: Buffer) => {
            client.write(data);
            if (server.bytesRead < bytes) return;
            client.end();
            server.destroy();
        });
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void proxy.close());
    return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

describe("on MySQL", () => {
    let server: Server;
    const endpointAt = (address: string) => `mysql://kine:secret@tcp(${address})/kine`;
    beforeAll(async () => {
        server = await Server.old(bench, "mysql");
        await server.run(`CREATE DATABASE kine; CREATE USER kine IDENTIFIED BY 'secret'; GRANT ALL ON kine.* TO kine;
            USE kine; ${readFileSync(mysql.kine!.schema, "utf8")}`);
    });

    // Fails with 0.16.4.
    test("an answer that breaks off is not taken for a missing object", async () => {
        const direct = await kineOn(endpointAt(server.address));
        const { header } = await direct.put("/large/object", 0, randomBytes(1_000_000));
        const broken = await kineOn(endpointAt(await breakingProxy(server.address, 200_000)));
        await expect(broken.has("/large/object")).rejects.toThrow();
        expect((await broken.remove("/large/object", header.revision)).succeeded).toBe(true);
        expect(await direct.has("/large/object")).toBe(false);
    });

    test("a key that is too long for the table is refused, and not cut off", async () => {
        const kine = await kineOn(endpointAt(server.address));
        const keyOf = (bytes: number) => "/long/".padEnd(bytes, "x");
        for (const bytes of [1025, 3000]) await expect(kine.put(keyOf(bytes), 0)).rejects.toThrow();
        expect(await kine.keys("/long/")).toEqual([]);
        expect((await kine.put(keyOf(1024), 0)).succeeded).toBe(true);
        expect(await kine.keys("/long/")).toEqual([keyOf(1024)]);
    });
});

// Fails with 0.16.7.
test("on PostgreSQL, an insert that loses its id to the filling of gaps is stored", async () => {
    const server = await Server.old(bench, "postgresql");
    await server.run("CREATE ROLE kine LOGIN PASSWORD 'secret'; CREATE DATABASE kine OWNER kine");
    const endpoint = `postgres://kine:secret@${server.address}/kine?sslmode=disable`;
    const instances = [await kineOn(endpoint), await kineOn(endpoint)];
    await server.run(LATE_ROWS, "kine");
    const keys = Array.from({ length: 32 }, (_, writer) =>
        Array.from({ length: 50 }, (_, number) => `/late/${writer}-${number}`),
    );
    const writers = keys.map(async (own, writer) => {
        for (const key of own)
            expect((await instances[writer % 2]!.put(key, 0)).succeeded).toBe(true);
    });
    await Promise.all(writers);
    const count = async (names: string) =>
        Number(await server.run(`SELECT count(*) FROM kine WHERE name LIKE '${names}'`, "kine"));
    expect(await count("gap-%"), "ids that were lost").toBeGreaterThan(0);
    expect(await count("/late/%")).toBe(keys.flat().length);
});
