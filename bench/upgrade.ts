// Benchmark: how long PostgreSQL's major upgrade stops writes, beside a bare pg_upgrade of the same data.
import { type Database, Writers } from "../test/harness/pods/backup.js";
import {
    longestGap,
    OLD_IN_NEW_IMAGE,
    openShop,
    SHOP_OWNERS,
} from "../test/harness/pods/major-upgrade.js";
import { LOCAL_STORAGE, succeeded } from "../test/harness/pods/stack.js";
import { postgresql } from "../test/harness/pods/subjects.js";
import { type Section, timed } from "./measure.js";

const GIGABYTES = [1, 4];

export const upgrade: Section = {
    name: "upgrade",
    title: "Major upgrade",
    includes: [
        "The data is a shop's schema with one large table. The benchmark needs micromamba, and has one round for each size.",
        "Quorum: the longest time between two acknowledged writes while `pulumi up` [upgrades](upgrades.md) three members.",
        "Bare pg_upgrade: the stop, `pg_upgrade --link` and start of one server without replicas, on a copy in the primary's pod.",
    ],
    run: async ({ engines, record, fail }, atEnd) => {
        for (const gigabytes of engines.includes("postgresql") ? GIGABYTES : []) {
            const storage = { ...LOCAL_STORAGE, size: "20Gi" };
            const database = await openShop("bench-major", gigabytes * 1000, {
                ...OLD_IN_NEW_IMAGE,
                storage,
            });
            const writers = new Writers();
            atEnd(() => database.lose());
            atEnd(() => writers.stop());
            const bare = await timeBare(database);
            writers.start(await database.connector(), 1, 20);
            const began = Date.now();
            succeeded(await database.up({ version: "18", allowChanges: [SHOP_OWNERS] }));
            const ours = await longestGap(writers, began);
            await writers.stop();
            const { lost } = writers.wrongAt(Date.now(), await database.rows());
            if (lost.length > 0) fail(`${lost.length} acknowledged writes are lost`);
            record({
                subject: "PostgreSQL 17 to 18",
                what: `time without writes, ${gigabytes} GB`,
                unit: "s",
                values: { Quorum: ours, "bare pg_upgrade": bare },
            });
            await database.lose();
        }
    },
};

const [OLD, NEW] = ["/quorum/data/bare-17", "/quorum/data/bare-18"];
const bin = (major: number) => `/usr/lib/postgresql/${major}/bin`;
const OPTIONS =
    "-c port=5499 -c listen_addresses= -c synchronous_standby_names= -c shared_buffers=32MB -k /tmp";

/** Resolves to seconds. */
async function timeBare({ namespace }: Database): Promise<number> {
    const primary = await postgresql.leader(namespace);
    const run = (...command: string[]) =>
        namespace.inside(primary, "postgresql", "env", "--chdir=/tmp", ...command);
    const control = (major: number, data: string, action: string) =>
        `${bin(major)}/pg_ctl ${action} --pgdata=${data} --log=${data}/log --timeout=600 --options='${OPTIONS}'`;
    await namespace.inside(
        primary,
        "agent",
        "cp",
        "/quorum/credentials/replication-password",
        "/tmp/password",
    );
    const copy = `PGPASSWORD=$(</tmp/password) ${bin(17)}/pg_basebackup --host=127.0.0.1 --username=replication --checkpoint=fast --pgdata=${OLD}`;
    await run("bash", "-c", `${copy} && ${control(17, OLD, "start")}`);
    await run(
        `${bin(18)}/initdb`,
        "--username=postgres",
        "--auth=trust",
        "--set=huge_pages=off",
        // The shop has more subscriptions than the default allows.
        "--set=max_active_replication_origins=64",
        NEW,
    );
    const steps = [
        control(17, OLD, "stop"),
        `${bin(18)}/pg_upgrade --link --username=postgres -b ${bin(17)} -d ${OLD} -D ${NEW}`,
        control(18, NEW, "start"),
    ];
    const milliseconds = await timed(() => run("bash", "-c", steps.join(" && ")));
    await run("bash", "-c", `${control(18, NEW, "stop")} && rm -rf ${OLD} ${NEW}`);
    return milliseconds / 1000;
}
