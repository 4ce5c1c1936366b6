// What a restore reaches around DROP DATABASE, and with a log that ends during a base backup.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Manifest, piecesIn } from "../../../components/pod/backup/catalogue.js";
import { engineOf } from "../../../components/engines/index.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { Archived, type ObjectStore, startStore } from "../../harness/servers/archives.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { IS_LONG } from "../../harness/depth.js";

const bench = new Bench();
let store: ObjectStore;
beforeAll(async () => void (store = await startStore(bench)));
afterAll(async () => {
    store.stop();
    await bench.close();
});

/** A time between the previous statement and the next one. */
async function instant(): Promise<string> {
    await pause(10);
    const time = new Date().toISOString();
    await pause(10);
    return time;
}

describe("postgresql", () => {
    let archived: Archived;
    const times = { afterBase: "", beforeDrop: "", duringDrop: "", withLibrary: "" };
    const STATE = `SELECT datname || datconnlimit FROM pg_database WHERE datname !~ '^(template|postgres)' ORDER BY 1;
        SELECT gid FROM pg_prepared_xacts; SELECT id FROM numbered ORDER BY 1`;

    /** Begins to drop a database, and runs `work` while the drop waits for its checkpoint. */
    async function dropping(name: string, work: (pid: string) => Promise<unknown>) {
        const { member } = archived;
        const pidOf = (condition: string) =>
            member.run(`SELECT pid FROM pg_stat_activity WHERE ${condition}`);
        const checkpointer = await pidOf("backend_type = 'checkpointer'");
        const signal = (kind: string) =>
            member.run(
                `COPY (SELECT 1) TO PROGRAM 'cat >/dev/null; kill -${kind} ${checkpointer}'`,
            );
        await signal("STOP");
        const drop = member.run(`DROP DATABASE ${name}`).catch(() => undefined);
        const waiting = () => pidOf("wait_event = 'CheckpointStart'");
        await eventually("the drop", 30, () => waiting().then(Boolean));
        await work(await waiting());
        await signal("CONT");
        await drop;
    }

    beforeAll(async () => {
        archived = await Archived.start(bench, store, engineOf("postgresql"));
        const { member } = archived;
        await member.run("CREATE DATABASE billing; CREATE DATABASE stale");
        await archived.takeBase();
        times.afterBase = await instant();
        await dropping("stale", (pid) => member.run(`SELECT pg_terminate_backend(${pid}, 9000)`));
        if (IS_LONG) {
            // The log continues on another timeline, as after a failover.
            await member.container.kill();
            writeFileSync(join(archived.cluster.disk, "pgdata/standby.signal"), "");
            await (await member.start()).run("SELECT pg_promote()");
        }
        // Records that span pages and files, and a file that ends early.
        await member.run(
            `SELECT pg_switch_wal(); SELECT pg_logical_emit_message(true, '', repeat('x', 17000000));
            INSERT INTO numbered VALUES (1); BEGIN; INSERT INTO numbered VALUES (9); PREPARE TRANSACTION 'last'`,
            "app",
        );
        times.beforeDrop = await instant();
        await dropping("billing", async () => {
            await member.run("INSERT INTO numbered VALUES (2)", "app");
            times.duringDrop = await instant();
        });
        await archived.write(3);
        await member.run("ALTER DATABASE app SET local_preload_libraries = 'missing'");
        times.withLibrary = await instant();
        await member.run("ALTER DATABASE app RESET ALL");
        await archived.write(4);
    });
    afterAll(async () => {
        await archived.receiver!.kill();
        await archived.member.container.kill();
    });

    test("a time before DROP DATABASE has the database, and a drop that was interrupted is completed", async () => {
        const { output, answer } = await archived.restore({ time: times.beforeDrop }, STATE);
        expect(answer, output).toBe("app-1,billing-1,last,1");
        expect(output).toMatch(/NOTE: database "stale" is invalid.* The drop is completed/);
    });

    test("so has a time without any commit since the base backup", async () => {
        const { output, answer } = await archived.restore({ time: times.afterBase }, STATE);
        expect(answer, output).toBe("app-1,billing-1,stale-1");
    });

    test("a time within DROP DATABASE is refused", async () => {
        const { output } = await archived.restore({ time: times.duringDrop });
        expect(output).toMatch(/REFUSED: database "billing" is invalid.* set quorum:origin.time/);
    });

    test("a library that the owner has named does not stop a restore", async () => {
        const { spec, engine } = archived.cluster;
        const cluster = new LocalCluster(bench, engine, { name: "library", namespace: "library" });
        const { store } = archived.backup;
        const origin = {
            from: "archive",
            store,
            archive: spec.name,
            time: times.withLibrary,
        } as const;
        const { exitCode, output } = await cluster.runPod("origin", { origin });
        expect(exitCode, output).toBe(0);
        expect(output).not.toContain("cannot be read");
    });

    test.runIf(IS_LONG)(
        "a base backup that has overtaken the log is restored",
        async () => {
            const { member } = archived;
            const pid = await member.run(
                "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'",
            );
            const signal = (kind: string) =>
                member.run(`COPY (SELECT 1) TO PROGRAM 'cat >/dev/null; kill -${kind} ${pid}'`);
            await signal("STOP");
            const base = await archived.cluster.startPod("base", { backup: archived.backup });
            await eventually("the copy", 90, () =>
                Promise.resolve(base.output().includes("copy the data")),
            );
            await archived.write(5);
            await archived.receiver!.kill();
            await member.run("INSERT INTO numbered VALUES (6)", "app");
            await signal("CONT");
            expect((await base.ended).output).toContain("the archive's log does not continue it");
            const { output, answer } = await archived.restore();
            expect(answer, output).toBe("1,2,3,4,5,6");
        },
        600_000,
    );
});

test.runIf(IS_LONG)(
    "mysql: the time that a refusal offers has every acknowledged write",
    async () => {
        const archived = await Archived.start(bench, store, engineOf("mysql"));
        const acknowledged: number[] = [];
        const base = { isTaken: false };
        const writing = (async () => {
            while (!base.isTaken) {
                await archived.member.run(
                    `INSERT INTO numbered VALUES (${acknowledged.length})`,
                    "app",
                );
                acknowledged.push(Date.now());
            }
        })();
        await archived.takeBase().finally(() => (base.isTaken = true));
        await writing;
        await archived.write(-1);
        await archived.receiver!.kill();
        await archived.member.container.kill();
        const paths = archived.objects();
        const { time } = JSON.parse(archived.read(paths[1]!).toString()) as Manifest;
        const passing = piecesIn(paths.map((path) => ({ path }))).find(
            ({ until }) => until >= time,
        )!;
        rmSync(join(archived.folder, passing.path));
        const [, offered] = /to a time in (\S+Z)/.exec((await archived.restore()).output)!;
        const wanted = acknowledged.filter((each) => each < Date.parse(offered!)).length;
        const query = `SELECT COUNT(*) FROM numbered WHERE id BETWEEN 0 AND ${wanted - 1}`;
        const { output, answer } = await archived.restore({ time: offered! }, query);
        expect(wanted).toBeGreaterThan(0);
        expect(answer, output).toBe(`${wanted}`);
    },
    600_000,
);

test.runIf(IS_LONG)(
    "a receiver continues in PostgreSQL's first WAL file after the server has left it",
    async () => {
        const own = new Bench();
        const ownStore = await startStore(own);
        try {
            const archived = await Archived.start(own, ownStore, engineOf("postgresql"));
            await eventually("the log to begin", 60, () =>
                Promise.resolve(archived.objects().some((path) => path.startsWith("index/log"))),
            );
            await archived.receiver!.kill();
            const left = await archived.member.run(
                "INSERT INTO numbered VALUES (1); SELECT pg_walfile_name(pg_switch_wal()); INSERT INTO numbered VALUES (2)",
                "app",
            );
            expect(left).toBe("000000010000000000000001");
            await archived.startReceiver();
            await archived.takeBase();
        } finally {
            ownStore.stop();
            await own.close();
        }
    },
);
