// Kine's table and the parameters that the add-on gives Kine, on servers whose settings an operator has chosen for applications.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { revisionsQuery } from "../../../components/pod/jobs/kine-exporter.js";
import { binary, ensureTools } from "../../../sandbox/tools.js";
import { Bench } from "../../harness/servers/pods.js";
import { Server } from "../../harness/servers/servers.js";
import { given } from "../../unit/given.js";
import { type KineInstance, startKine } from "./instance.js";

const bench = new Bench();
beforeAll(() => ensureTools(["kine"], (line) => console.log(line)));
afterAll(() => bench.close());

describe.each([
    {
        name: "mysql" as const,
        engine: mysql,
        // With the first one, Kine's inserts would never be committed, and its lists would be cut off.
        settings: [
            "--init-connect=SET autocommit=0, completion_type=1, sql_select_limit=2, max_join_size=100, sql_safe_updates=1",
            "--innodb-lock-wait-timeout=1",
        ],
        account:
            "CREATE DATABASE kine; CREATE USER kine IDENTIFIED BY 'secret'; GRANT ALL ON kine.* TO kine",
        asKine: "",
        parameters: "",
        sleep: "DO SLEEP(4)",
    },
    {
        name: "postgresql" as const,
        engine: postgresql,
        settings: ["--lock_timeout=1s"],
        account: "CREATE ROLE kine LOGIN PASSWORD 'secret'; CREATE DATABASE kine OWNER kine",
        asKine: "SET ROLE kine;",
        parameters: "&sslmode=require",
        sleep: "SELECT pg_sleep(4)",
    },
])("on $name", ({ name, engine, settings, account, asKine, parameters, sleep }) => {
    let server: Server;
    let kine: KineInstance;

    beforeAll(async () => {
        const { schema, endpoint, options } = engine.kine!;
        const { spec, facts } = given(engine);
        server = await Server.old(bench, name, ...settings);
        await server.run(account);
        await server.run(asKine + readFileSync(schema, "utf8"), "kine");
        const url = endpoint({ ...facts(spec()), service: () => server.address }, "secret");
        kine = await startKine(binary("kine"), url + parameters, options);
        return kine.stop;
    });

    test("names that differ only in case, in a space or in an accent are different objects", async () => {
        const keys = ["tea", "Tea", "tea ", "téa", "茶"].map((each) => `/roles/${each}`);
        for (const key of keys) expect((await kine.put(key, 0)).succeeded, key).toBe(true);
        expect(await kine.has("/roles/TEA")).toBe(false);
        expect((await kine.keys("/roles/")).sort()).toEqual(keys.sort());
    });

    test("concurrent writers are never refused, and the exporter's query follows the compaction", async () => {
        const writers = Array.from({ length: 16 }, async (_, writer) => {
            for (let count = 0; count < 20; count++)
                expect((await kine.put(`/small/${writer}-${count}`, 0)).succeeded).toBe(true);
        });
        await Promise.all(writers);
        const { revision } = (await kine.put("/small/last", 0)).header;
        const revisions = async () =>
            (await server.run(revisionsQuery("kine"), "kine")).split(/[|\t]/).map(Number);
        expect(await revisions()).toEqual([revision, 0]);
        await kine.compact(revision - 1);
        expect(await kine.isCompacted(revision - 2)).toBe(true);
        expect(await revisions()).toEqual([revision, revision - 1]);
    });

    test("a watch gets a write that commits late, whatever the server's limit for locks is", async () => {
        const seen: string[] = [];
        const endWatch = await kine.watch("/late/", (key) => seen.push(key));
        // As the leases of a control plane do.
        const later = setInterval(() => void kine.put(`/leases/${Date.now()}`, 0), 200);
        const insert = `INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value)
            VALUES ('/late/row', 1, 0, 0, 0, 0, 'value')`;
        await server
            .run(`BEGIN; ${insert}; ${sleep}; COMMIT`, "kine")
            .finally(() => clearInterval(later));
        await expect.poll(() => seen, { timeout: 10_000 }).toEqual(["/late/row"]);
        endWatch();
    });
});
