// Benchmark: what the add-on backup costs a database, how recent its archive is, and how long a restore takes.
import { setTimeout as sleep } from "node:timers/promises";
import { Database, NUMBERED, type Sql, WITH_BACKUP, Writers } from "../test/cluster/backup.js";
import { eventually } from "../test/cluster/kubernetes.js";
import { OTHER_STORAGE, succeeded } from "../test/cluster/stack.js";
import { mysqlAsync, mysqlGroup, postgresql } from "../test/cluster/subjects.js";
import { load, median, type Run, type Section } from "./measure.js";

const CLIENTS = 4;
/** The time of one side in a round. It includes two pieces of the log. */
const LOAD_SECONDS = 20;
/** The time for which the recovery point is watched: longer than the distance of two pieces. */
const WATCH_SECONDS = { load: 30, quiet: 70 };
/** The size of the restored table, in thousands of rows of a kilobyte. */
const MEGABYTES = 1000;

export const backup: Section = {
    name: "backup",
    title: "The add-on backup",
    includes: [
        `writes: ${CLIENTS} clients insert rows without a pause, in turn into two clusters of three members, one with the add-on`,
        "recovery point: the age of the newest reachable time in the status, read every half second",
        `restore: the origin job of a new stack, for a base with ${MEGABYTES} MB of random text. The store is on this machine`,
    ],
    run: async (run, atEnd) => {
        for (const engine of run.engines) {
            const mysql = run.replication === "group" ? mysqlGroup : mysqlAsync;
            const open = async (name: string) => {
                const database = await Database.open(
                    engine === "mysql" ? mysql : postgresql,
                    `bench-${name}`,
                );
                made.push(database);
                return database;
            };
            const made: Database[] = [];
            const remove = async () => {
                for (const database of made.splice(0)) await database.lose();
            };
            atEnd(remove);
            const [backed, plain] = [await open("backed"), await open("plain")];
            succeeded(await backed.up(WITH_BACKUP));
            succeeded(await plain.up({ storage: OTHER_STORAGE }));
            run.print(backed.subject.title);
            await compareWrites(run, backed, plain);
            await made.pop()!.lose();
            await watchRecoveryPoint(run, backed);
            await timeRestore(run, backed, await open("restored"));
            await remove();
        }
    },
};

async function compareWrites({ rounds, print, signal }: Run, ...sides: readonly Database[]) {
    const rates: number[][] = [[], []];
    const latencies: number[][] = [[], []];
    for (const side of sides) await side.ask(NUMBERED);
    for (let round = 0; round < rounds; round++) {
        for (const [at, side] of sides.entries()) {
            const writers = new Writers(round * 1e9);
            writers.start(await side.numberedConnector(), CLIENTS, 0);
            await sleep(LOAD_SECONDS * 1000, undefined, { signal }).finally(() => writers.stop());
            const times = writers.writes.flatMap(({ sent, acknowledged }) =>
                acknowledged ? acknowledged - sent : [],
            );
            rates[at]!.push(times.length / LOAD_SECONDS);
            latencies[at]!.push(times.reduce((sum, time) => sum + time, 0) / times.length);
        }
    }
    for (const [title, values] of [
        ["writes a second", rates],
        ["mean latency in ms", latencies],
    ] as const) {
        const [backed, plain] = values.map(median) as [number, number];
        print(
            `  ${title}: with the add-on ${backed.toFixed(1)}, without ${plain.toFixed(1)}, RATIO ${(backed / plain).toFixed(2)}`,
        );
    }
    print(`  medians of ${rounds} rounds, load average ${load().toFixed(1)}`);
}

async function watchRecoveryPoint({ print, signal }: Run, database: Database): Promise<void> {
    const watch = async (kind: keyof typeof WATCH_SECONDS) => {
        const ages: number[] = [];
        for (const end = Date.now() + WATCH_SECONDS[kind] * 1000; Date.now() < end;) {
            const { ranges } = (await database.status()).receiver!;
            ages.push(Date.now() / 1000 - ranges.at(-1)!.to / 1e6);
            await sleep(500, undefined, { signal });
        }
        print(
            `  recovery point, ${kind}: median ${median(ages).toFixed(1)} s, worst ${Math.max(...ages).toFixed(1)} s`,
        );
    };
    const writers = new Writers(-1e9);
    writers.start(await database.numberedConnector(), CLIENTS, 0);
    await database.archived();
    await watch("load").finally(() => writers.stop());
    await watch("quiet");
}

/** Writes the table in transactions that a MySQL group accepts. */
async function fill(sql: Sql, engine: string): Promise<void> {
    const random = Array.from({ length: 31 }, () =>
        engine === "mysql" ? "HEX(RANDOM_BYTES(16))" : "md5(random()::text)",
    );
    const numbers =
        "WITH RECURSIVE t (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM t WHERE n < 999)";
    await sql.ask(NUMBERED.replace("numbered", "ballast"));
    for (let batch = 0; batch < MEGABYTES; batch++) {
        await sql.ask(
            `INSERT INTO ballast ${numbers} SELECT ${batch} * 1000 + n, CONCAT(${random.join()}) FROM t`,
        );
    }
    sql.close();
}

async function timeRestore({ print }: Run, original: Database, restored: Database): Promise<void> {
    await fill(await (await original.connector())(), original.subject.engine);
    await original.archived(600);
    const began = Date.now();
    await original.command("backupNow");
    await eventually("a second base", 1200, () =>
        Promise.resolve(
            original.objects().filter((name) => name.endsWith("/manifest.json")).length === 2,
        ),
    );
    const taken = (Date.now() - began) / 1000;
    const result = await restored.up({
        replicas: 1,
        origin: { archive: original.name, store: WITH_BACKUP.backup.store },
    });
    succeeded(result);
    const [, count, unit] = /the first member has its data, after (\d+) (s|min)/.exec(
        result.output,
    )!;
    const perGigabyte = (seconds: number) => ((seconds * 1000) / MEGABYTES).toFixed(0);
    print(
        `  seconds for each GB: base ${perGigabyte(taken)}, restore ${perGigabyte(Number(count) * (unit === "s" ? 1 : 60))}; ` +
            `the whole update of the new stack took ${(result.duration / 1000).toFixed(0)} s`,
    );
}
