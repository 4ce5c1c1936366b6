// The archive while its receiver, its store and the primary fail. At the end it is restored, and compared row by row. QUORUM_STORE_AWAY is
// the seconds for which the store is away; the default is 600.
import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
    ensureSandbox,
    SANDBOX_STORE,
    startObjectStore,
    stopObjectStore,
} from "../../../sandbox/index.js";
import { BACKED_UP, Database, Writers } from "../../harness/pods/backup.js";
import { eventually, type Pod, processesOf, signalPod } from "../../harness/pods/kubernetes.js";
import { succeeded } from "../../harness/pods/stack.js";
import { sleep } from "../../harness/pods/workload.js";

const AWAY_SECONDS = Number(process.env["QUORUM_STORE_AWAY"] ?? 600);

describe.each(BACKED_UP)("$title", (subject) => {
    const [isMysql, isMongodb] = [subject.engine === "mysql", subject.engine === "mongodb"];
    const writers = new Writers();
    const open: Database[] = [];
    let database: Database;

    const receiver = async (): Promise<Pod> => {
        const output = await database.namespace.kubectl(
            "get",
            "pods",
            "--selector=quorum.dev/task=receive",
            "--output=json",
        );
        return (JSON.parse(output) as { items: Pod[] }).items.find(
            ({ metadata }) => !metadata.deletionTimestamp,
        )!;
    };
    const signalReceiver = async (signal: "STOP" | "CONT" | "KILL") => {
        const pod = await receiver();
        // Newer releases of Node.js give their process the name of its thread.
        const node = (await processesOf(pod, "node")).length > 0 ? "node" : "MainThread";
        for (const name of isMongodb ? [node] : [node, isMysql ? "mysqld" : "pg_receivewal"])
            await signalPod(pod, name, signal);
    };
    const hasNoGap = async () => {
        await database.archived(180);
        const { ranges, lastGap } = (await database.status()).receiver!;
        expect({ ranges: ranges.length, lastGap }).toEqual({ ranges: 1, lastGap: undefined });
    };

    beforeAll(async () => {
        await ensureSandbox([subject.engine, "backup"]);
        database = await Database.open(subject, `${subject.cluster}-outage`);
        open.push(database);
        const backup = {
            store: SANDBOX_STORE,
            verify: {
                query: isMongodb
                    ? "db.stats().ok"
                    : "SELECT count(*) >= 0 FROM information_schema.tables",
            },
        };
        // A disk of 1 GiB makes PostgreSQL's bound for slots small.
        const storage = {
            ...(database.config["storage"] as object),
            size: isMongodb ? "4Gi" : "1Gi",
        };
        succeeded(await database.up({ addons: ["backup"], backup, storage }));
        await database.withNumbered(({ create }) => create());
        writers.start(await database.numberedConnector(), 2, 100);
    });

    afterAll(async () => {
        await writers.stop();
        await startObjectStore();
        for (const each of open) await each.lose();
    });

    test("the receiver is killed, and then lost with its files: no gap", async () => {
        await database.archived();
        await signalReceiver("KILL");
        await hasNoGap();
        await database.namespace.kubectl(
            "delete",
            "pod",
            (await receiver()).metadata.name,
            "--grace-period=0",
            "--force",
        );
        await hasNoGap();
    });

    test.skipIf(!subject.failsOver)(
        "the primary is lost with its disk while the receiver is frozen: no gap",
        async () => {
            const { namespace } = database;
            await signalReceiver("STOP");
            await sleep(5000);
            const leader = await subject.leader(namespace);
            await namespace.loseDisk(leader);
            await eventually(
                "another primary",
                120,
                async () => (await subject.leader(namespace)) !== leader,
            );
            await sleep(5000);
            await signalReceiver("CONT");
            await hasNoGap();
            await namespace.ready(3, 300);
        },
    );

    test(`the store is away for ${AWAY_SECONDS} s: an alarm within a minute, no failed write, and no gap`, async () => {
        const [failed, end] = [writers.failed, Date.now() + AWAY_SECONDS * 1000];
        await stopObjectStore();
        await eventually("an alarm", 60, async () =>
            /: The log has not been archived .*refused/.test(await database.command("status")),
        );
        await sleep(end - Date.now());
        await startObjectStore();
        await hasNoGap();
        expect(writers.failed).toEqual(failed);
        expect(await database.command("status")).not.toMatch(/^Needs a person +yes/m);
    });

    test("members that cannot keep the log any longer drop it: the gap is reported within a minute, and a new base closes it", async () => {
        const leader = await subject.leader(database.namespace);
        await stopObjectStore();
        await eventually(
            "the receiver to fail",
            60,
            async () => (await database.status()).receiver!.failure !== undefined,
        );
        if (isMysql) {
            // As the agent does when the logs have their share of the disk.
            await eventually("the logs to be purged", 60, async () => {
                const logs = await database.asSuperuser(
                    leader,
                    "FLUSH BINARY LOGS; DO SLEEP(2); PURGE BINARY LOGS BEFORE NOW(); SHOW BINARY LOGS",
                );
                return logs.split("\n").length === 1;
            });
        } else if (isMongodb) {
            // The smallest oplog has 990 MB. Entries without an effect fill it.
            const start = Date.now() / 1000;
            const fill = `const data = { pad: "x".repeat(10e6) };
                db.adminCommand({ replSetResizeOplog: 1, size: 990 });
                for (let n = 0; n < 20; n++) db.adminCommand({ appendOplogNote: 1, data, writeConcern: { w: 3 } });
                db.getSiblingDB("local").oplog.rs.findOne({}, { ts: 1 }).ts.t`;
            await eventually(
                "entries that are not archived to be removed",
                600,
                async () => Number(await database.asSuperuser(leader, fill)) > start,
            );
        } else {
            const needed = await database.asSuperuser(
                leader,
                "SELECT pg_walfile_name(pg_current_wal_lsn())",
            );
            const files = "SELECT pg_logical_emit_message(true, '', ''), pg_switch_wal();\n".repeat(
                10,
            );
            await eventually("WAL that is not archived to be removed", 60, async () => {
                await database.asSuperuser(leader, `${files} CHECKPOINT`);
                return !(
                    await database.asSuperuser(leader, "SELECT name FROM pg_ls_waldir()")
                ).includes(needed);
            });
            expect(
                Number(
                    await database.asSuperuser(
                        leader,
                        "SELECT sum(size) / 2 ^ 20 FROM pg_ls_waldir()",
                    ),
                ),
            ).toBeLessThan(512);
        }
        await startObjectStore();
        await eventually(
            "the gap to be reported",
            60,
            async () => (await database.status()).receiver!.lastGap !== undefined,
        );
        await database.archived(300);
        expect(await database.command("status")).toMatch(
            /^Recovery window .*\n {2}gap, then .*\nLast gap .*not archived yet$/m,
        );
        if (isMysql || isMongodb) return;
        for (const member of (await database.namespace.members()).keys()) {
            await eventually(
                `${member} to have a slot again`,
                60,
                async () =>
                    (await database.asSuperuser(
                        member,
                        "SELECT wal_status <> 'lost' FROM pg_replication_slots WHERE slot_name = 'quorum_archive'",
                    )) === "t",
            );
        }
    });

    test("after all that, a time before the gap is restored exactly", async () => {
        const time = Math.floor((await database.status()).receiver!.ranges[0]!.to / 1000) - 2000;
        await writers.stop();
        const restored = await Database.open(subject, `${subject.cluster}-after`);
        open.push(restored);
        const origin = {
            archive: database.name,
            store: SANDBOX_STORE,
            time: new Date(time).toISOString(),
        };
        succeeded(await restored.up({ replicas: 1, origin }));
        const rows = await restored.rows();
        expect(rows.length).toBeGreaterThan(AWAY_SECONDS);
        expect(writers.wrongAt(time, rows)).toEqual({ lost: [], tooNew: [] });
    });

    test("a damaged base fails the verification, as a failed Job and as an alarm", async () => {
        for (const file of database.objects().filter((name) => name.endsWith("/data.tar.gz"))) {
            const bytes = readFileSync(file);
            bytes[bytes.length >> 1]! ^= 1;
            writeFileSync(file, bytes);
        }
        expect(await database.command("verifyNow")).toContain("The verification has failed");
        expect(await database.command("status")).toMatch(
            /: The last verification failed: the archive is damaged: base\S+ does not match its checksum/,
        );
    });
});
