// Benchmark: what the add-on backup costs a database, how recent its archive is, and how long a restore takes.
import { setTimeout as sleep } from "node:timers/promises";
import { Database, NUMBERED, type Sql, WITH_BACKUP, Writers } from "../test/harness/pods/backup.js";
import { eventually } from "../test/harness/pods/kubernetes.js";
import { OTHER_STORAGE, succeeded } from "../test/harness/pods/stack.js";
import { databaseOf, median, type Run, type Section, subjectOf } from "./measure.js";
import { CLIENTS, throughput } from "./throughput.js";

/** The time of one side in a round. It includes two pieces of the log. */
const LOAD_SECONDS = 20;
/** The time for which the recovery point is watched: longer than the distance of two pieces. */
const WATCH_SECONDS = { "under load": 30, "when quiet": 70 };
/** The size of the restored table, in thousands of rows of a kilobyte. */
const MEGABYTES = 1000;

const [WITH, WITHOUT] = ["with the add-on", "without"];

/** A run whose figures are those of one engine. */
type EngineRun = Run & { readonly subject: string };

export const backup: Section = {
    name: "backup",
    title: "Backup",
    includes: [
        `Writes: ${CLIENTS} clients insert rows without a pause, alternately into two clusters of three members. One of them has [the add-on](backup.md).`,
        "Recovery point: the age of the newest time that can be restored, read every half second. While nothing is written, an older recovery point loses nothing.",
        `Base backup and restore: ${MEGABYTES} MB of random text, measured once. The restore's time is the one that its job prints: from 120 s on, in whole minutes. The object store is on the same machine. The benchmark fails if the restored rows have another count or checksum.`,
    ],
    run: async (run, atEnd) => {
        for (const engine of run.engines) {
            const open = async (name: string) => {
                const database = await Database.open(databaseOf(run, engine), `bench-${name}`);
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
            const ofEngine = { ...run, subject: subjectOf(run, engine) };
            await compareWrites(ofEngine, backed, plain);
            await made.pop()!.lose();
            await watchRecoveryPoint(ofEngine, backed);
            await timeRestore(ofEngine, backed, await open("restored"));
            await remove();
        }
    },
};

async function compareWrites(run: EngineRun, ...sides: readonly Database[]) {
    const { rounds, record, subject } = run;
    const rates: number[][] = [[], []];
    const latencies: number[][] = [[], []];
    for (const side of sides) await side.ask(NUMBERED);
    for (let round = 0; round < rounds; round++) {
        for (const [at, side] of sides.entries()) {
            const { rate, latency } = await throughput(run, side, LOAD_SECONDS, round * 1e9);
            rates[at]!.push(rate);
            latencies[at]!.push(latency);
        }
    }
    for (const [what, unit, values] of [
        ["throughput", "writes/s", rates],
        ["mean latency", "ms", latencies],
    ] as const) {
        const [backed, plain] = values.map(median) as [number, number];
        const ratios = values[0]!.map((value, round) => value / values[1]![round]!);
        record({ subject, what, unit, values: { [WITH]: backed, [WITHOUT]: plain }, ratios });
    }
}

/** Records a time that has no counterpart without the add-on. */
const recordSeconds = ({ record, subject }: EngineRun, what: string, seconds: number): void =>
    record({ subject, what, unit: "s", values: { [WITH]: seconds } });

async function watchRecoveryPoint(run: EngineRun, database: Database): Promise<void> {
    const watch = async (kind: keyof typeof WATCH_SECONDS) => {
        const ages: number[] = [];
        for (const end = Date.now() + WATCH_SECONDS[kind] * 1000; Date.now() < end;) {
            const { ranges } = (await database.status()).receiver!;
            ages.push(Date.now() / 1000 - ranges.at(-1)!.to / 1e6);
            await sleep(500, undefined, { signal: run.signal });
        }
        recordSeconds(run, `recovery point ${kind}, median`, median(ages));
        recordSeconds(run, `recovery point ${kind}, worst`, Math.max(...ages));
    };
    const writers = new Writers(-1e9);
    writers.start(await database.connector(), CLIENTS, 0);
    await database.archived();
    await watch("under load").finally(() => writers.stop());
    await watch("when quiet");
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

/** The number of rows and their checksum, for each table. */
async function contentOf(database: Database): Promise<string> {
    const hash = database.subject.engine === "mysql" ? "CRC32" : "hashtext";
    const sums = ["ballast", "numbered"].map(
        (table) => `SELECT '${table}', COUNT(*), SUM(${hash}(CONCAT(id, pad))) FROM ${table}`,
    );
    return (await database.ask(`${sums.join(" UNION ALL ")} ORDER BY 1`)).join("; ");
}

async function timeRestore(run: EngineRun, original: Database, restored: Database): Promise<void> {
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
    const [wanted, found] = [await contentOf(original), await contentOf(restored)];
    run.print(`the restored rows: ${found}`);
    if (found !== wanted) run.fail(`${run.subject}: the restore has ${found}, and not ${wanted}`);
    const [, count, unit] = /the first member has its data, after (\d+) (s|min)/.exec(
        result.output,
    )!;
    const gigabytes = MEGABYTES / 1000;
    const restoring = Number(count) * (unit === "s" ? 1 : 60);
    recordSeconds(run, "base backup, for each GB", taken / gigabytes);
    recordSeconds(run, "restore, for each GB", restoring / gigabytes);
    recordSeconds(run, "the whole update of a restored member", result.duration / 1000);
}
