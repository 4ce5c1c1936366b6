// What a release of Kine must pass before it becomes the default.
// Kine and the servers are real, and run without Kubernetes.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { Engine } from "../../../components/engines/engine.js";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { LATE_ROWS } from "../../../sandbox/simulators/yugabytedb-sql.js";
import { binary, ensureTools } from "../../../sandbox/tools.js";
import { Bench } from "../../harness/servers/pods.js";
import { Server } from "../../harness/servers/servers.js";
import { given } from "../../unit/given.js";
import { startKine } from "./instance.js";

const bench = new Bench();
beforeAll(() => ensureTools(["kine"], (line) => console.log(line)));
afterAll(() => bench.close());

async function kineOn(endpoint: string, variables?: Readonly<Record<string, string>>) {
    const kine = await startKine(binary("kine"), endpoint, variables);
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

/** Starts an instance with the parameters and options that the add-on gives it. */
function asAddOn(engine: Engine, { address }: Server, more = "") {
    const { spec, facts } = given(engine);
    const { endpoint, options } = engine.kine!;
    return kineOn(endpoint({ ...facts(spec()), service: () => address }, "secret") + more, options);
}

/** A trigger of the table delays the insert of `/lost/stuck` by 2 s, so that its instance is lost before the commit. */
async function watchOutlivesInstance(
    start: () => ReturnType<typeof kineOn>,
    isInserting: () => Promise<string>,
) {
    const [lost, other] = [await start(), await start()];
    const seen: string[] = [];
    const endWatch = await other.watch("/lost/", (key) => seen.push(key));
    void lost.put("/lost/stuck", 0).catch(() => undefined);
    await expect.poll(isInserting, { timeout: 10_000 }).toBe("1");
    lost.freeze();
    await other.put("/lost/later", 0);
    await expect.poll(() => seen, { timeout: 18_000 }).toEqual(["/lost/later"]);
    endWatch();
}

const OUTLIVES = "a watch goes on when another instance is lost between its insert and its commit";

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

    test(OUTLIVES, async () => {
        await server.run(
            "CREATE TRIGGER slow AFTER INSERT ON kine FOR EACH ROW DO SLEEP(2 * (NEW.name = '/lost/stuck'))",
            "kine",
        );
        await watchOutlivesInstance(
            () => asAddOn(mysql, server),
            () =>
                server.run(
                    "SELECT COUNT(*) FROM performance_schema.threads WHERE processlist_state = 'User sleep'",
                ),
        );
    });
});

describe("on PostgreSQL", () => {
    let server: Server;
    const start = () => asAddOn(postgresql, server, "&sslmode=require");
    beforeAll(async () => {
        server = await Server.old(bench, "postgresql");
        await server.run(
            "CREATE ROLE kine LOGIN PASSWORD 'secret'; CREATE DATABASE kine OWNER kine",
        );
        await server.run(`SET ROLE kine; ${readFileSync(postgresql.kine!.schema, "utf8")}`, "kine");
    });

    test(OUTLIVES, async () => {
        await server.run(
            `CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(2); RETURN NULL; END';
            CREATE TRIGGER slow AFTER INSERT ON kine FOR EACH ROW WHEN (NEW.name = '/lost/stuck') EXECUTE FUNCTION slow()`,
            "kine",
        );
        await watchOutlivesInstance(start, () =>
            server.run("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"),
        );
    });

    // Fails with 0.16.7.
    test("an insert that loses its id to the filling of gaps is stored", async () => {
        const count = async (names: string) =>
            Number(
                await server.run(`SELECT count(*) FROM kine WHERE name LIKE '${names}'`, "kine"),
            );
        const [instances, gaps] = [[await start(), await start()], await count("gap-%")];
        await server.run(LATE_ROWS, "kine");
        const keys = Array.from({ length: 32 }, (_, writer) =>
            Array.from({ length: 50 }, (_, number) => `/late/${writer}-${number}`),
        );
        const writers = keys.map(async (own, writer) => {
            for (const key of own)
                expect((await instances[writer % 2]!.put(key, 0)).succeeded).toBe(true);
        });
        await Promise.all(writers);
        expect(await count("gap-%"), "ids that were lost").toBeGreaterThan(gaps);
        expect(await count("/late/%")).toBe(keys.flat().length);
    });
});
