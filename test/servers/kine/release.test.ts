// What a release of Kine must pass before it becomes the default.
// Kine and the servers are real, and run without Kubernetes.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { binary } from "../../../sandbox/tools.js";
import { KINE_PASSWORD } from "../../harness/servers/scripts.js";
import { soon } from "../../harness/servers/waiting.js";
import { startKine } from "./instance.js";
import { KineScene } from "./scene.js";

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

/** A trigger of the table delays the insert of `/lost/stuck` by 2 s, so that its instance is lost before the commit. */
async function outlivesInstance(scene: KineScene, sleepers: string) {
    const [lost, other] = [await scene.instance(), await scene.instance()];
    const seen: string[] = [];
    const endWatch = await other.watch("/lost/", (key) => seen.push(key));
    void lost.put("/lost/stuck", 0).catch(() => undefined);
    await soon(() => scene.run(sleepers)).toBe("1");
    await lost.freeze();
    await other.put("/lost/later", 0);
    await soon(() => seen).toEqual(["/lost/later"]);
    endWatch();
}

const OUTLIVES =
    "writes and watches go on when another instance is lost between its insert and its commit";

describe("on MySQL", () => {
    const scene = new KineScene("mysql");

    // Fails with 0.16.4.
    test("an answer that breaks off is not taken for a missing object", async () => {
        const { address } = scene.server;
        // The server's certificate has no addresses.
        const through = (to: string) =>
            kineOn(`mysql://kine:${KINE_PASSWORD}@tcp(${to})/kine?tls=skip-verify`);
        const direct = await through(address);
        const { header } = await direct.put("/large/object", 0, randomBytes(1_000_000));
        const broken = await through(await breakingProxy(address, 200_000));
        await expect(broken.has("/large/object")).rejects.toThrow();
        expect((await broken.remove("/large/object", header.revision)).succeeded).toBe(true);
        expect(await direct.has("/large/object")).toBe(false);
    });

    test(OUTLIVES, async () => {
        await scene.run(
            "CREATE TRIGGER slow AFTER INSERT ON kine FOR EACH ROW DO SLEEP(2 * (NEW.name = '/lost/stuck'))",
        );
        await outlivesInstance(
            scene,
            "SELECT COUNT(*) FROM performance_schema.threads WHERE processlist_state = 'User sleep'",
        );
    });
});

describe("on PostgreSQL", () => {
    const scene = new KineScene("postgresql");

    test(OUTLIVES, async () => {
        await scene.run(
            `CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(2); RETURN NULL; END';
            CREATE TRIGGER slow AFTER INSERT ON kine FOR EACH ROW WHEN (NEW.name = '/lost/stuck') EXECUTE FUNCTION slow()`,
        );
        await outlivesInstance(
            scene,
            "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
        );
    });
});
