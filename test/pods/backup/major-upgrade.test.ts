// PostgreSQL 17 to 18 on real pods: in place, under writes and with backups, and as the origin of new clusters. The tests build on one
// another. QUORUM_UPGRADE_MEGABYTES sets the size of the data.
import { afterAll, beforeAll, expect } from "vitest";
import { ensureSandbox, imageFor, SANDBOX_STORE } from "../../../sandbox/index.js";
import { Database, WITH_BACKUP, Writers } from "../../harness/pods/backup.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import {
    findsByIndex,
    inApp,
    longestGap,
    NEW,
    OLD,
    openShop,
    shopOn,
    versionOn,
} from "../../harness/pods/major-upgrade.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { OTHER_STORAGE, succeeded } from "../../harness/pods/stack.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";

const test = testUnless(NO_MICROMAMBA);
const MEGABYTES = Number(process.env["QUORUM_UPGRADE_MEGABYTES"] ?? 1000);
const NAME = "major";
const MEMBERS = ["a", "b", "c"].map((zone) => `${NAME}-${zone}-0`);

const writers = new Writers();
const open = new Set<Database>();
let database: Database;
let shop: string[];
/** Times that the archive reaches, in milliseconds. */
const times = { before: 0, after: 0 };

beforeAll(() => ensureSandbox(["postgresql", "backup", "pooler"]));

afterAll(async () => {
    await writers.stop();
    for (const each of open) await each.lose();
});

const attempt = (change: object) => database.stack.up({ ...database.config, ...change });

/** Runs a test on a new cluster of 18 with one member. */
async function startedFrom(origin: object, check: (copy: Database) => Promise<void>) {
    const copy = await Database.open(postgresql, `${NAME}-copy`);
    open.add(copy);
    succeeded(await copy.up({ ...NEW, replicas: 1, zones: ["a"], storage: OTHER_STORAGE, origin }));
    expect(await versionOn(copy)).toBe("18");
    expect(await shopOn(copy)).toEqual(shop);
    expect(await findsByIndex(copy)).toBe(true);
    await check(copy);
    open.delete(copy);
    await copy.lose();
}

async function reachedTime(): Promise<number> {
    const time = Date.now();
    await database.archived(600);
    return time;
}

test(`three members of 17 have ${MEGABYTES} MB, backups, a pooler and clients`, async () => {
    const settings = { shared_preload_libraries: "pg_stat_statements", work_mem: "5MB" };
    const addons = ["backup", "pooler"];
    database = await openShop(NAME, MEGABYTES, {
        ...OLD,
        ...WITH_BACKUP,
        addons,
        settings,
        pooler: { image: imageFor("pooler")! },
    });
    open.add(database);
    shop = await shopOn(database);
    expect(shop.length).toBeGreaterThan(15);
    writers.start(await database.numberedConnector(), 2, 100);
});

test("an extension that 18 lacks and a replication origin are refused before any member is touched", async () => {
    await inApp(database, "CREATE EXTENSION vector; SELECT pg_replication_origin_create('own')");
    const pods = await database.namespace.uids("pods");
    const { exitCode, output } = await attempt(NEW);
    expect(exitCode).not.toBe(0);
    expect(output).toMatch(
        /REFUSED: .*18 lacks extensions of database app: vector.*lacks libraries: vector.*replication origins: own/,
    );
    const now = await database.namespace.uids("pods");
    for (const member of MEMBERS) expect(now.get(`${member}-0`)).toBe(pods.get(`${member}-0`));
    expect(writers.failed).toEqual([]);
    await inApp(database, "DROP EXTENSION vector; SELECT pg_replication_origin_drop('own')");
});

test("a view that 18 cannot create is refused by its name, and the version can be set back", async () => {
    await inApp(database, "CREATE VIEW wal_writes AS SELECT wal_write FROM pg_stat_wal");
    const { exitCode, output } = await attempt(NEW);
    expect(exitCode).not.toBe(0);
    expect(output).toMatch(
        /REFUSED: .*column "wal_write" does not exist.*wal_writes.*still that of 17/,
    );
    expect(await versionOn(database)).toBe("17");
    succeeded(await database.stack.preview(database.config));
    await inApp(database, "DROP VIEW wal_writes");
});

test("a copy of the running cluster has 18", async () => {
    const consent = `reader.quorum.dev/${NAME}-copy=true`;
    await database.namespace.kubectl("annotate", "secret", `${NAME}-credentials`, consent);
    const began = Date.now();
    await startedFrom({ cluster: NAME }, async (copy) => {
        expect(writers.wrongAt(began, await copy.rows()).lost).toEqual([]);
    });
});

test("the upgrade loses no write, and every member has the same data as before", async () => {
    times.before = await reachedTime();
    const password = await database.password();
    const began = Date.now();
    const result = await database.up(NEW);
    succeeded(result);
    console.log(
        `${MEGABYTES} MB: ${(await longestGap(writers, began)).toFixed(1)} s without writes`,
    );
    expect(result.output).toMatch(
        /ALL READS AND WRITES STOP[^]*done: the members run PostgreSQL 18\n/,
    );
    expect(await database.password()).toBe(password);
    times.after = await reachedTime();
    await writers.stop();
    expect(writers.wrongAt(Date.now(), await database.rows()).lost).toEqual([]);
    for (const member of MEMBERS) {
        expect(await versionOn(database, member)).toBe("18");
        expect(await shopOn(database, member)).toEqual(shop);
        expect(await findsByIndex(database, member)).toBe(true);
    }
});

test("settings, extensions, statistics and the pooler are right", async () => {
    const questions = `SHOW work_mem;
        SELECT count(*) FROM pg_available_extensions WHERE installed_version <> default_version;
        SELECT count(*) > 0 FROM pg_stats WHERE tablename = 'ballast';
        SELECT count(DISTINCT statistics_name) FROM pg_stats_ext;
        SELECT count(*) > 0 FROM pg_stat_statements`;
    expect((await inApp(database, questions)).split("\n")).toEqual(["8MB", "0", "t", "2", "t"]);
    expect(await database.asSuperuser(MEMBERS[1]!, "SHOW work_mem")).toBe("5MB");
    const host = await database.namespace.serviceIp(`${NAME}-pooler`);
    const pooled = await postgresql.client(await database.password()).connect(host);
    await pooled.close();
    expect(await database.command("status")).not.toMatch(/^Needs a person +yes/m);
    for (const member of MEMBERS) {
        expect(
            await database.namespace.inside(member, "postgresql", "ls", "/quorum/data"),
        ).not.toContain("upgrade");
    }
});

test("the next update has no change, and 17 is refused", async () => {
    succeeded(await database.stack.preview(database.config, "--expect-no-changes"));
    const { output } = await database.stack.preview({ ...database.config, ...OLD });
    expect(output).toContain("cannot go back from 18 to 17");
});

test("a replica that was upgraded by links can lead, and its indexes agree with its tables", async () => {
    // It has run pg_upgrade.
    const leader = await postgresql.leader(database.namespace);
    await database.namespace.takeAway([leader]);
    await eventually(
        "another primary",
        120,
        async () => (await postgresql.leader(database.namespace)) !== leader,
    );
    await database.namespace.bringBack([leader]);
    const check = [
        "pg_amcheck",
        "--host=/run/postgresql",
        "--install-missing",
        "--heapallindexed",
        "app",
    ];
    await database.namespace.inside(
        await postgresql.leader(database.namespace),
        "postgresql",
        ...check,
    );
    await database.archived();
    open.delete(database);
    await database.lose();
});

for (const when of ["before", "after"] as const) {
    test(`a restore to a time ${when} the upgrade has the rows of that time, in 18`, () => {
        const time = new Date(times[when]).toISOString();
        return startedFrom({ archive: NAME, store: SANDBOX_STORE, time }, async (copy) => {
            expect(writers.wrongAt(times[when], await copy.rows())).toEqual({
                lost: [],
                tooNew: [],
            });
        });
    });
}
