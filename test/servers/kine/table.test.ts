// Kine's table and the parameters that the add-on gives Kine, on servers whose settings an operator has chosen for applications.
import { beforeAll, describe, expect, test } from "vitest";
import { soon } from "../../harness/servers/waiting.js";
import { KineScene, type Supervised } from "./scene.js";

describe.each([
    {
        name: "mysql" as const,
        // With the first one, Kine's inserts would never be committed, and its lists would be cut off.
        settings: [
            "--init-connect=SET autocommit=0, completion_type=1, sql_select_limit=2, max_join_size=100, sql_safe_updates=1",
            "--innodb-lock-wait-timeout=1",
        ],
        sleep: "DO SLEEP(2)",
        sleepers:
            "SELECT COUNT(*) FROM performance_schema.threads WHERE processlist_state = 'User sleep'",
    },
    {
        name: "postgresql" as const,
        settings: ["--lock_timeout=1s"],
        sleep: "SELECT pg_sleep(2)",
        sleepers: "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
    },
])("on $name", ({ name, settings, sleep, sleepers }) => {
    const scene = new KineScene(name, ...settings);
    let kine: Supervised;
    beforeAll(async () => void (kine = await scene.instance()));

    test("names that differ only in case, in a space or in an accent are different objects", async () => {
        const keys = ["tea", "Tea", "tea ", "téa", "茶"].map((each) => `/roles/${each}`);
        for (const key of keys) expect((await kine.put(key, 0)).succeeded, key).toBe(true);
        expect(await kine.has("/roles/TEA")).toBe(false);
        expect((await kine.keys("/roles/")).sort()).toEqual(keys.sort());
    });

    test.runIf(name === "mysql")("a key that is too long is refused, and not cut off", async () => {
        const keyOf = (bytes: number) => "/long/".padEnd(bytes, "x");
        for (const bytes of [1025, 3000]) await expect(kine.put(keyOf(bytes), 0)).rejects.toThrow();
        expect((await kine.put(keyOf(1024), 0)).succeeded).toBe(true);
        expect(await kine.keys("/long/")).toEqual([keyOf(1024)]);
    });

    test("concurrent writers of two instances are never refused, and a watch gets each write once", async () => {
        const instances = [kine, await scene.instance()];
        const seen: string[] = [];
        const endWatch = await kine.watch("/small/", (key) => seen.push(key));
        const keys = Array.from({ length: 16 }, (_, writer) =>
            Array.from({ length: 20 }, (_, count) => `/small/${writer}-${count}`),
        );
        const writers = keys.map(async (own, writer) => {
            for (const key of own)
                expect((await instances[writer % 2]!.put(key, 0)).succeeded).toBe(true);
        });
        await Promise.all(writers);
        await soon(() => seen.toSorted()).toEqual(keys.flat().sort());
        endWatch();
    });

    // An API server watches from the revision of its list, so it would never get the slower write.
    test("no list has a write and lacks an earlier one, whatever the server's limit for locks is", async () => {
        const slow = scene.run(`BEGIN;
            INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value) VALUES ('/order/slow', 1, 0, 0, 0, 0, 'value');
            ${sleep}; COMMIT`);
        await soon(() => scene.run(sleepers)).toBe("1");
        await kine.put("/order/fast", 0);
        expect(await kine.keys("/order/")).toEqual(["/order/fast", "/order/slow"]);
        await slow;
    });

    test("the exporter follows the compaction", async () => {
        const { revision } = (await kine.put("/last", 0)).header;
        await kine.compact(revision - 1);
        expect(await kine.isCompacted(revision - 2)).toBe(true);
        const metrics = await scene.metrics();
        expect(metrics).toContain(`\nquorum_kine_revision ${revision}\n`);
        expect(metrics).toContain(`\nquorum_kine_compacted_revision ${revision - 1}\n`);
    });

    test.runIf(name === "postgresql")("the job refuses what a broken import has left", async () => {
        await scene.run("ALTER TABLE kine DROP CONSTRAINT kine_pkey");
        const { output } = await scene.scripts.kineJob();
        await scene.run("ALTER TABLE kine ADD PRIMARY KEY (id)");
        expect(output).toContain("REFUSED: the table kine has no primary key");
    });

    test("the job refuses a table that is not Kine's, and leaves it", async () => {
        await scene.run("ALTER TABLE kine ADD COLUMN price INT");
        expect((await scene.scripts.kineJob()).output).toContain(
            "REFUSED: the table kine has the columns id, name, created, deleted, create_revision, prev_revision, lease, value, old_value, price, and Kine needs",
        );
    });
});
