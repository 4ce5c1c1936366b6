// Kine on a stand-in for YugabyteDB: a PostgreSQL with YugabyteDB's late rows and errors (sandbox/simulators/yugabytedb-sql.ts). Both
// programs are the real ones: plain Kine, and Kine for YugabyteDB. The tests do not prove that YugabyteDB accepts Kine's statements, or how
// fast it is with them.
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type pg from "pg";
import { binary, ensureTools } from "../../../sandbox/tools.js";
import { startKine, type KineInstance } from "./instance.js";
import {
    delayRows,
    startYugabytedbSql,
    type YugabytedbSql,
} from "../../../sandbox/simulators/yugabytedb-sql.js";

const INSTANCES = 4;
const WRITERS = 8;
const KEYS = 25;
/**
 * The maximum number of rounds until an id is lost. In a round with 800 keys, between 21 and 3 of them met a lost id: the busier the
 * machine, the fewer.
 */
const MOST_ROUNDS = 20;

let database: YugabytedbSql;

beforeAll(async () => {
    await ensureTools(["kine", "kine-yugabytedb"], (line) => console.log(line));
    database = await startYugabytedbSql();
});
afterAll(() => database.stop());

/** Several instances on a new database, in which the first instance creates the table. */
async function startInstances(
    program: "kine" | "kine-yugabytedb",
    scheme: string,
): Promise<{ instances: KineInstance[]; session: pg.Client }> {
    const name = program.replace("-", "_");
    await (await database.session("postgres")).query(`CREATE DATABASE ${name}`);
    const endpoint = `${scheme}://postgres@${database.address}/${name}?sslmode=disable`;
    const instances = [await startKine(binary(program), endpoint)];
    const session = await database.session(name);
    await delayRows(session);
    while (instances.length < INSTANCES) {
        instances.push(await startKine(binary(program), endpoint));
    }
    return { instances, session };
}

/**
 * The number of requests that are refused to many parallel writers. Each writer has keys of its own, so none should be refused. Every
 * second key is deleted again.
 */
async function refusals(
    instances: readonly KineInstance[],
    prefix: string,
): Promise<Record<"create" | "update" | "delete", number>> {
    const refused = { create: 0, update: 0, delete: 0 };
    const write = async (instance: KineInstance, key: string, isRemoved: boolean) => {
        const created = await instance.put(key, 0);
        if (!created.succeeded) {
            refused.create++;
            return;
        }
        const updated = await instance.put(key, created.header.revision);
        if (!updated.succeeded) {
            refused.update++;
        } else if (isRemoved) {
            const removed = await instance.remove(key, updated.header.revision);
            if (!removed.succeeded) refused.delete++;
        }
    };
    const writers = instances.flatMap((instance, place) =>
        Array.from({ length: WRITERS }, async (_, writer) => {
            for (let number = 0; number < KEYS; number++) {
                await write(instance, `${prefix}${place}-${writer}-${number}`, number % 2 === 1);
            }
        }),
    );
    await Promise.all(writers);
    return refused;
}

/** Compacts the table. Until an instance reads the table again, it may refuse a new revision as a future one. */
async function compact(instance: KineInstance, revision: number): Promise<void> {
    for (;;) {
        try {
            await instance.compact(revision);
            return;
        } catch (error) {
            if (!String(error).includes("future revision")) throw error;
            await sleep(100);
        }
    }
}

test("plain Kine refuses writes as duplicates, although no other client has their keys", async ({
    onTestFinished,
}) => {
    const { instances } = await startInstances("kine", "postgres");
    for (const { stop } of instances) onTestFinished(stop);
    const load = async () => {
        for (let round = 1; round <= MOST_ROUNDS; round++)
            await refusals(instances, `/load-${round}/`);
    };
    await expect(load()).rejects.toThrow("duplicate key");
});

describe("Kine for YugabyteDB", () => {
    let instances: KineInstance[];
    let session: pg.Client;
    beforeAll(async () => {
        ({ instances, session } = await startInstances("kine-yugabytedb", "yugabytedb"));
    });
    afterAll(() => Promise.all(instances.map((instance) => instance.stop())));

    const none = { create: 0, update: 0, delete: 0 };

    test("refuses nothing, although ids were lost", async () => {
        const lost = "SELECT count(*)::int AS ids FROM kine WHERE name LIKE 'gap-%'";
        let ids = 0;
        for (let round = 1; ids === 0 && round <= MOST_ROUNDS; round++) {
            expect(await refusals(instances, `/load-${round}/`)).toEqual(none);
            ids = (await session.query<{ ids: number }>(lost)).rows[0]!.ids;
        }
        expect(ids).toBeGreaterThan(0);
    });

    test("still reports 'already exists' for an object that exists", async () => {
        expect((await instances[0]!.put("/twice", 0)).succeeded).toBe(true);
        const again = instances.map((instance) => instance.put("/twice", 0));
        expect((await Promise.all(again)).map(({ succeeded }) => succeeded)).not.toContain(true);
    });

    test("keeps only the existing keys in a compaction, while others write", async () => {
        // A step of a compaction ends with a deletion.
        const created = await instances[0]!.put("/gone", 0);
        const removed = await instances[0]!.remove("/gone", created.header.revision);
        await compact(instances[0]!, removed.header.revision);
        for (const round of ["/one/", "/two/"]) {
            const { header } = await instances[0]!.put(`/mark${round}`, 0);
            const there = await instances[0]!.keys("/");
            const [refused] = await Promise.all([
                refusals(instances, round),
                compact(instances[0]!, header.revision),
            ]);
            expect(refused).toEqual(none);
            const rows = await session.query<{ name: string }>(
                "SELECT name FROM kine WHERE id <= $1 AND name LIKE '/%'",
                [header.revision],
            );
            expect(rows.rows.map(({ name }) => name).sort()).toEqual(there.sort());
        }
    });
});
