// What Kine's supervisors do when the table's history ends. test/soak/kine.test.ts has real failovers and real API servers.
import { execa } from "execa";
import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, describe, expect, test } from "vitest";
import { hurry } from "../../harness/servers/pods.js";
import { soon, until } from "../../harness/servers/waiting.js";
import { KineScene, type Supervised } from "./scene.js";

const ROWS = `INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value) VALUES
    ('compact_rev_key', 1, 0, 0, 0, 0, ''), ('/imported/admin', 1, 0, 0, 0, 0, 'value')`;

/** `imported` makes a table as old releases of Kine did. */
describe.each([
    {
        name: "mysql" as const,
        endOne: `SET @kill = (SELECT CONCAT('KILL ', MAX(id)) FROM performance_schema.processlist WHERE user = 'kine');
            PREPARE one FROM @kill; EXECUTE one`,
        imported: `DROP TABLE kine; CREATE TABLE kine (id INTEGER AUTO_INCREMENT PRIMARY KEY, name VARCHAR(630) CHARACTER SET ascii, created INTEGER,
            deleted INTEGER, create_revision INTEGER, prev_revision INTEGER, lease INTEGER, value MEDIUMBLOB, old_value MEDIUMBLOB); ${ROWS}`,
    },
    {
        name: "postgresql" as const,
        endOne: "SELECT pg_terminate_backend(max(pid)) FROM pg_stat_activity WHERE usename = 'kine' AND application_name = ''",
        imported: `SET ROLE kine; DROP TABLE kine; CREATE TABLE kine (id SERIAL, name VARCHAR(630), created INTEGER, deleted INTEGER,
            create_revision INTEGER, prev_revision INTEGER, lease INTEGER, value BYTEA, old_value BYTEA); ${ROWS}; ALTER TABLE kine ADD PRIMARY KEY (id)`,
    },
])("on $name", ({ name, endOne, imported }) => {
    const scene = new KineScene(name);
    let instances: [Supervised, Supervised];
    beforeAll(async () => {
        instances = await Promise.all([scene.instance(), scene.instance()]);
    });
    const logs = () => instances.map(({ container }) => container.output()).join("\n");
    const jumps = () => logs().split("the revision has jumped").length - 1;

    /** Waits until no revision from before the fault can be watched, and each instance has the other's writes again. */
    async function jumpsAfter(fault: () => Promise<unknown>): Promise<void> {
        const [one, other] = instances;
        const { revision } = (await one.put(`/before/${Date.now()}`, 0)).header;
        await fault();
        await until("the jump", () => one.isCompacted(revision + 1), logs, 30);
        await until("both instances", () => follows(one, other), logs, 30);
    }

    async function follows(...pair: Supervised[]): Promise<boolean> {
        const [prefix, seen] = [`/follows-${Date.now()}/`, new Set<string>()];
        const ends = await Promise.all(
            pair.map((each, at) => each.watch(prefix, (key) => seen.add(`${at} ${key}`))),
        );
        for (const [at, each] of pair.entries()) await each.put(`${prefix}${at}`, 0);
        await sleep(300);
        for (const end of ends) end();
        return seen.size === 4;
    }

    test("instances that start together, or later, begin one generation", async () => {
        const { revision } = (await instances[0].put("/first", 0)).header;
        const third = await scene.instance();
        third.container.signal("SIGTERM");
        expect((await third.container.ended).exitCode).toBe(0);
        await sleep(1500);
        expect([jumps(), await instances[0].isCompacted(revision)]).toEqual([1, false]);
    });

    test("a connection that an administrator ends makes clients list again", () =>
        jumpsAfter(() => scene.run(endOne)));

    test("an object from before a jump stays deleted through later compactions", async () => {
        const [kine] = instances;
        const created = await kine.put("/gone/one", 0);
        const updated = await kine.put("/gone/one", created.header.revision);
        await jumpsAfter(() => scene.run(endOne));
        await kine.remove("/gone/one", updated.header.revision);
        await kine.compact((await kine.put("/gone/other", 0)).header.revision);
        expect(await kine.keys("/gone/")).toEqual(["/gone/other"]);
    });

    test("no revision is used twice, also when the same disk is restored twice", async () => {
        const { server } = scene;
        const stopped = async (command: string) => {
            await server.container.kill();
            await execa("sh", ["-c", command], { cwd: server.disk });
            await server.start();
        };
        await scene.run(name === "mysql" ? "FLUSH ENGINE LOGS" : "CHECKPOINT");
        await jumpsAfter(() => stopped("cp -a . ../earlier"));
        for (let count = 0; count < 2; count++) {
            await instances[0].put("/undone/one", 0);
            await jumpsAfter(() => stopped("rm -rf ./* && cp -a ../earlier/. ."));
            expect(await instances[1].keys("/undone/")).toEqual([]);
        }
        expect(await instances[1].has("/first")).toBe(true);
    });

    test("rows that somebody deletes make clients list again", () =>
        jumpsAfter(async () => {
            await sleep(1500);
            await scene.run(`DELETE FROM kine WHERE id = ${await instances[0].revision()}`);
        }));

    test("an imported table of an old Kine is converted and served", async () => {
        await jumpsAfter(() => scene.run(imported));
        const [kine] = instances;
        expect(await kine.keys("/imported/")).toEqual(["/imported/admin"]);
        expect([await kine.has("/imported/ADMIN"), await kine.has("/first")]).toEqual([
            false,
            false,
        ]);
        expect((await scene.scripts.kineJob()).output).not.toContain("convert");
    });

    test.runIf(name === "postgresql")(
        "an instance that starts during a VACUUM delays no write",
        async () => {
            const vacuum = scene.run(
                "BEGIN; LOCK kine IN SHARE UPDATE EXCLUSIVE MODE; SELECT pg_sleep(5); COMMIT",
            );
            const waiting = (event: string) =>
                scene.run(`SELECT count(*) FROM pg_stat_activity WHERE wait_event = '${event}'`);
            await soon(() => waiting("PgSleep")).toBe("1");
            const third = await scene.launch();
            await soon(() => waiting("relation")).toBe("1");
            await instances[0].put("/during/vacuum", 0);
            expect(await waiting("PgSleep")).toBe("1");
            await vacuum;
            await soon(() => third.has("/during/vacuum")).toBe(true);
            await third.container.kill();
        },
    );

    test.runIf(name === "postgresql")(
        "an instance that hangs is restarted, and nobody lists again",
        async () => {
            const [{ container, freeze }, before] = [instances[0], jumps()];
            await freeze();
            await soon(() => {
                hurry(container);
                return container.output();
            }).toContain("restart Kine: its watches stand still");
            await until("both instances", () => follows(...instances), logs, 30);
            expect(jumps()).toBe(before);
        },
    );
});
