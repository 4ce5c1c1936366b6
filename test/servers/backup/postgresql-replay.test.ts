// What a restore of PostgreSQL reaches: around DROP DATABASE, with a log that ends during a base backup, and in other rare cases.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { Archived, type ObjectStore, startStore } from "../../harness/servers/archives.js";
import { Bench, hurry } from "../../harness/servers/pods.js";
import { instant, soon, until } from "../../harness/servers/waiting.js";

const bench = new Bench();
let store: ObjectStore;
let archived: Archived;
beforeAll(async () => void (store = await startStore(bench)));
afterAll(() => bench.close());

const pidOf = (condition: string) =>
    archived.member.run(`SELECT pid FROM pg_stat_activity WHERE ${condition}`);

/** Stops or continues the process that writes checkpoints. */
async function signalCheckpointer(signal: "STOP" | "CONT"): Promise<void> {
    const pid = await pidOf("backend_type = 'checkpointer'");
    await archived.member.run(
        `COPY (SELECT 1) TO PROGRAM 'cat >/dev/null; kill -${signal} ${pid}'`,
    );
}

describe("an archive with dropped databases", () => {
    const times = { afterBase: "", beforeDrop: "", duringDrop: "", withLibrary: "" };
    const STATE = `SELECT datname || datconnlimit FROM pg_database WHERE datname !~ '^(template|postgres)' ORDER BY 1;
        SELECT gid FROM pg_prepared_xacts; SELECT id FROM numbered ORDER BY 1`;

    /** Begins to drop a database, and runs `work` while the drop waits for its checkpoint. */
    async function dropping(name: string, work: (pid: string) => Promise<unknown>) {
        await signalCheckpointer("STOP");
        const drop = archived.member.run(`DROP DATABASE ${name}`).catch(() => undefined);
        const waiting = () => pidOf("wait_event = 'CheckpointStart'");
        await until("the drop", waiting);
        await work(await waiting());
        await signalCheckpointer("CONT");
        await drop;
    }

    beforeAll(async () => {
        archived = await Archived.start(bench, store, postgresql);
        const { member } = archived;
        await member.run("CREATE DATABASE billing; CREATE DATABASE stale");
        await archived.takeBase();
        times.afterBase = await instant();
        await dropping("stale", (pid) => member.run(`SELECT pg_terminate_backend(${pid}, 9000)`));
        // The log continues on another timeline, as after a failover.
        await member.container.kill();
        writeFileSync(join(archived.cluster.disk, "pgdata/standby.signal"), "");
        await (await member.start()).run("SELECT pg_promote()");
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
        await archived.insert(3);
        await member.run("ALTER DATABASE app SET local_preload_libraries = 'missing'");
        times.withLibrary = await instant();
        await member.run("ALTER DATABASE app RESET ALL");
        await archived.write(4);
    });
    afterAll(() => archived.stop());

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
        const { exitCode, output } = await archived.runOrigin({ time: times.withLibrary });
        expect(exitCode, output).toBe(0);
        expect(output).not.toContain("cannot be read");
    });

    test("a base backup that has overtaken the log is restored", async () => {
        await signalCheckpointer("STOP");
        const base = await archived.cluster.startPod("base", { backup: archived.backup });
        await soon(base.output).toContain("copy the data");
        await archived.write(5);
        await archived.receiver!.kill();
        await archived.insert(6);
        await signalCheckpointer("CONT");
        // The job waits two minutes for the log.
        await soon(() =>
            archived.objects().filter((path) => path.includes("data.tar")),
        ).toHaveLength(2);
        const hurrying = setInterval(() => hurry(base), 300);
        const { output: said } = await base.ended.finally(() => clearInterval(hurrying));
        expect(said).toContain("the archive's log does not continue it");
        const { output, answer } = await archived.restore();
        expect(answer, output).toBe("1,2,3,4,5,6");
    });
});

describe("an archive of a new server", () => {
    beforeAll(async () => {
        const setup = { name: "young", options: ["--track_commit_timestamp=on"] };
        archived = await Archived.start(bench, store, postgresql, undefined, setup);
    });

    test("a receiver continues in the first WAL file after the server has left it", async () => {
        await soon(() => archived.objects()).toContain("index/log.json");
        await archived.receiver!.kill();
        const left = await archived.member.run(
            "INSERT INTO numbered VALUES (1); SELECT pg_walfile_name(pg_switch_wal()); INSERT INTO numbered VALUES (2)",
            "app",
        );
        expect(left).toBe("000000010000000000000001");
        await archived.startReceiver();
        await archived.takeBase();
    });

    // PostgreSQL keeps them beside the rows, and only while a setting is on.
    test("a restore keeps the times of commits", async () => {
        await archived.write(3);
        const query =
            "SELECT extract(epoch FROM pg_xact_commit_timestamp(xmin)) FROM numbered ORDER BY id";
        const original = await archived.member.run(query, "app");
        expect(original).toMatch(/^[\d.]+\n[\d.]+\n[\d.]+$/);
        const { output, answer } = await archived.restore({}, query);
        expect(answer, output).toBe(original.replaceAll("\n", ","));
    });

    test("a tablespace is named as the cause of a failed base backup and restore", async () => {
        await archived.member.execute(["mkdir", "/quorum/data/space"]);
        await archived.member.run("CREATE TABLESPACE space LOCATION '/quorum/data/space'");
        await archived.write(4);
        expect((await archived.restore()).output).toMatch(
            /FAILED: .*directory "\/quorum\/data\/space" does not exist.*an earlier quorum:origin.time/,
        );
        expect((await archived.run("base")).output).toContain("the server has a tablespace");
    });
});
