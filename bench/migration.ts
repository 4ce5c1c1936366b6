// Benchmark: how long the comparison of a migration takes, and how long its cutover stops writes.
import { tmpdir } from "node:os";
import type { Progress } from "../components/pod/backup/migration/progress.js";
import { PlainServer } from "../test/harness/pods/plain-server.js";
import { differenceOf } from "../test/harness/pods/workload.js";
import { succeeded } from "../test/harness/servers/container.js";
import { startWriters, WRITTEN } from "../test/harness/servers/drivers.js";
import { Move as MysqlMove } from "../test/servers/migration/mysql/move.js";
import { Bench } from "../test/harness/servers/pods.js";
import { Move as PostgresqlMove } from "../test/servers/migration/postgresql/move.js";
import { OLD_PASSWORD, Server } from "../test/harness/servers/servers.js";
import { type Run, type Section } from "./measure.js";

/** The size of the table, in thousands of rows of a kilobyte. */
const MEGABYTES = 1000;

const ENGINES = {
    postgresql: {
        subject: "From PostgreSQL 16",
        release: "postgresql-16",
        dump: "pg_dump --host=/quorum/sockets --username=postgres shop",
    },
    mysql: {
        subject: "From MySQL 8.0",
        release: "mysql-8.0",
        dump: "mysqldump --no-defaults --socket=/quorum/sockets/mysql.sock --user=root --single-transaction --set-gtid-purged=OFF shop",
    },
} as const;

export const migration: Section = {
    name: "migration",
    title: "Migration",
    includes: [
        `An older server has one table of ${MEGABYTES} MB, and three drivers write to it. The new cluster has one member, without Kubernetes. The benchmark needs micromamba, and has one round.`,
        "Quorum: [the cutover](migrate.md#the-comparison) compares all rows. It reads both servers at once, on the same machine. Both times are those that the cutover reports. The benchmark fails if the new cluster lacks an acknowledged write.",
        "Dump: the vendor's tool reads the old server alone, and writes to /dev/null.",
    ],
    needsSandbox: false,
    run: async (run, atEnd) => {
        for (const engine of run.engines) {
            const bench = new Bench(tmpdir());
            atEnd(() => bench.close());
            await measure(run, bench, engine);
            await bench.close();
        }
    },
};

async function measure(
    { record, print, fail }: Run,
    bench: Bench,
    engine: keyof typeof ENGINES,
): Promise<void> {
    const { subject, release, dump } = ENGINES[engine];
    const { ballast, administrator } = new PlainServer(release).dialect;
    const old = await Server.old(bench, release);
    await old.run("CREATE DATABASE shop");
    await old.run(`${WRITTEN}; ${ballast(MEGABYTES)}`, "shop");
    const move = engine === "mysql" ? new MysqlMove(bench, old) : new PostgresqlMove(bench, old);
    const writers = await startWriters(engine, {
        host: old.address,
        user: administrator,
        password: OLD_PASSWORD,
        database: "shop",
    });
    const perGigabyte = (milliseconds: number) => milliseconds / MEGABYTES;
    try {
        await move.start();
        const began = Date.now();
        await old.execute(["sh", "-c", `${dump} >/dev/null`]);
        const dumping = perGigabyte(Date.now() - began);
        await move.follow();
        succeeded(await move.cutOver());
        await writers.stop();
        const acknowledged = Object.values(writers.acknowledged).flat();
        const { lost } = differenceOf(await writtenIds(move), acknowledged);
        (lost.length > 0 ? fail : print)(
            `${subject}: ${lost.length} of ${acknowledged.length} acknowledged writes are lost`,
        );
        const { name, namespace } = move.cluster.spec;
        const { data } = bench.api.objects.get(`${namespace}/configmaps/${name}-follower`) as {
            data: { follower: string };
        };
        const { at, proof } = (JSON.parse(data.follower) as Progress).done!;
        const comparing = perGigabyte((proof!.ended - proof!.began) / 1000);
        const closed = (at - proof!.closedAt) / 1e6;
        record({
            subject,
            what: "reading all rows, for each GB",
            unit: "s",
            values: { Quorum: comparing, dump: dumping },
        });
        record({
            subject,
            what: "time without writes at the cutover",
            unit: "s",
            values: { Quorum: closed },
        });
    } finally {
        await writers.stop();
    }
}

async function writtenIds(move: MysqlMove | PostgresqlMove): Promise<number[]> {
    const query = "SELECT id FROM written";
    const rows =
        move instanceof MysqlMove
            ? await move.ask("new", query)
            : (await move.run("new", query)).split("\n");
    return rows.map(Number);
}
