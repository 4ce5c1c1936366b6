// Each engine notices that the log which the archive needs is gone. test/simulation/backup has what the receiver does about that.
import { afterAll, beforeAll, expect, test } from "vitest";
import { engineOf } from "../../../components/engines/index.js";
import { IS_LONG } from "../../harness/depth.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { Archived, type ObjectStore, startStore } from "../../harness/servers/archives.js";
import { Bench } from "../../harness/servers/pods.js";
import type { Server } from "../../harness/servers/servers.js";
import { until } from "../../harness/servers/waiting.js";

const bench = new Bench();
let store: ObjectStore;
beforeAll(async () => void (store = await startStore(bench)));
afterAll(() => bench.close());

/** Each makes the server drop all log that it has now, as it does when the log has its share of the disk. */
const PURGES = {
    postgresql: async (member: Server) => {
        const needed = await member.run(`ALTER SYSTEM SET max_slot_wal_keep_size = 0;
            SELECT pg_walfile_name(pg_current_wal_lsn()) FROM pg_reload_conf()`);
        const next = `SELECT pg_logical_emit_message(true, '', ''), pg_switch_wal(); CHECKPOINT;
            SELECT name FROM pg_ls_waldir()`;
        await until("the WAL to go", async () => !(await member.run(next)).includes(needed));
    },
    mysql: async (member: Server) => {
        const purge =
            "FLUSH BINARY LOGS; DO SLEEP(1); PURGE BINARY LOGS BEFORE NOW(); SHOW BINARY LOGS";
        await until("the logs to go", async () => !(await member.run(purge)).includes("\n"));
    },
    // The oplog has 100 MB. Entries without an effect fill it, and a checkpoint frees the oldest.
    mongodb: async (member: Server) => {
        const start = Date.now() / 1000;
        const fill = `const data = { pad: "x".repeat(10e6) };
            for (let n = 0; n < 8; n++) db.adminCommand({ appendOplogNote: 1, data });
            db.adminCommand({ fsync: 1 });
            db.getSiblingDB("local").oplog.rs.findOne({}, { ts: 1 }).ts.t`;
        await until("the entries to go", async () => Number(await member.run(fill)) > start);
    },
};

const ENGINES = (["postgresql", "mysql", "mongodb"] as const)
    .filter((engine) => engine !== "mongodb" || !NO_MICROMAMBA)
    .slice(0, IS_LONG ? undefined : 1);

test.each(ENGINES)(
    "%s: a log that was purged while the receiver was away is a gap",
    async (engine) => {
        const archived = await Archived.start(bench, store, engineOf(engine));
        await archived.until("the log to begin", () => archived.wantsBase);
        await archived.receiver!.kill();
        await archived.insert(1);
        await PURGES[engine](archived.member);
        await archived.startReceiver();
        await archived.until("news", ({ receiver }) => !!(receiver!.lastGap ?? receiver!.failure));
        expect(archived.status.receiver!.lastGap?.reason).toMatch(/not archived yet$/);
        await archived.stop();
    },
);
