// Dumps on real pods: a real MongoDB with its own tools, and a real S3 server. The other engines with dumps run the same program with other
// commands (test/unit/dumpers.test.ts). The tests build on one another.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { objectNames } from "../../components/plan/names.js";
import { manifestOf } from "../../components/pod/backup/catalogue.js";
import { sealed, unsealed } from "../../components/pod/backup/checksums.js";
import { ensureSandbox, storeKeys } from "../../sandbox/index.js";
import { Database, WITH_BACKUP } from "../cluster/backup.js";
import { ADMIN_CLIENT, eventually } from "../cluster/kubernetes.js";
import { testUnless } from "../cluster/skipped.js";
import { NO_MICROMAMBA } from "../lacks.js";
import { succeeded } from "../cluster/stack.js";
import { mongodb } from "../cluster/subjects.js";
import { countingHere, Workload } from "../cluster/workload.js";
import { mongodbClient } from "../cluster/mongodb-in-sandbox.js";

const test = testUnless(NO_MICROMAMBA);

/** The scratch disks come from a StorageClass. The other tests of backups use the nodes' own disks. */
const scratch = { className: "sandbox-disk", size: "1Gi" };
const ON_CLAIMS = { ...WITH_BACKUP, backup: { ...WITH_BACKUP.backup, scratch } };

describe("MongoDB", () => {
    const open: Database[] = [];
    let original: Database;
    let restored: Database;
    /** The rows that were acknowledged before the second dump began, and a time after its end. */
    let acknowledged: number[] = [];
    let afterSecond = "";

    const create = async (name: string) => {
        open.push(await Database.open(mongodb, name));
        return open.at(-1)!;
    };
    const reach = async (database: Database) => ({
        client: mongodbClient(database.name)(await database.password()),
        host: await database.namespace.serviceIp(database.name),
    });
    /** Runs JavaScript as the administrator, on the member of a zone. That of zone a is the primary. */
    const asAdmin = ({ namespace, name }: Database, code: string, zone = "a") =>
        namespace.inside(
            ...[`${name}-${zone}-0`, "mongodb", ...ADMIN_CLIENT],
            ...["--quiet", "--eval", `db = db.getSiblingDB("app"); ${code}`],
        );
    const dump = async (count: number) => {
        await original.command("backupNow");
        await eventually(`dump ${count}`, 300, async () => {
            const { receiver, base } = await original.status();
            if (base?.failure) throw new Error(base.failure.reason);
            return receiver!.bases === count;
        });
    };
    const verify = async () => {
        const start = Date.now() * 1000;
        await original.command("verifyNow");
        const last = async () => (await original.status()).verification;
        await eventually("a verification", 300, async () => ((await last())?.at ?? 0) > start);
        return original.command("status");
    };

    beforeAll(async () => {
        await ensureSandbox(["mongodb", "backup"]);
    });

    afterAll(async () => {
        for (const database of open) await database.lose();
    });

    test("`pulumi up` says that no log is archived, and ends when there is a dump", async () => {
        original = await create("dumped");
        const result = await original.up(ON_CLAIMS);
        succeeded(result);
        expect(result.output).toContain(
            "stores a dump by mongodump --oplog in s3://backups/dumped",
        );
        expect(await original.command("status")).toMatch(
            /^Last dump +20.*iB\nLater writes +cannot be restored/m,
        );
    });

    test("a dump under load fails no write", async () => {
        await asAdmin(
            original,
            'db.writes.createIndex({ id: 1 }, { unique: true }); db.createUser({ user: "report", pwd: "its-own", roles: ["read"] });' +
                'db.grantRolesToUser("app", [{ role: "read", db: "other" }])',
        );
        const { client, host } = await reach(original);
        const hosts = { write: host, read: host };
        const { ids } = await Workload.during(client, hosts, () => Promise.resolve());
        acknowledged = [...ids];
        const { failures } = await Workload.during(client, hosts, () => dump(2));
        afterSecond = new Date().toISOString();
        expect(failures).toEqual([]);
    });

    test("a verification restores a dump, and fails for a damaged one, after which a dump is taken", async () => {
        expect(await verify()).toMatch(/^Last verification .* was restored on a private server/m);
        const files = original.objects().filter((name) => name.endsWith("/data.tar.gz"));
        const contents = files.map((file) => readFileSync(file));
        files.forEach((file, at) =>
            writeFileSync(file, Buffer.from(contents[at]!).fill(0, 200, 300)),
        );
        expect(await verify()).toMatch(/: The last verification failed: /);
        const counted = (count: number) =>
            eventually(
                `${count} usable dumps`,
                300,
                async () => (await original.status()).receiver!.bases === count,
            );
        await counted(1);
        files.forEach((file, at) => writeFileSync(file, contents[at]!));
        await counted(3);
    });

    test("a dump comes from a secondary that has caught up", async () => {
        const onFirstSecondary = (code: string) => asAdmin(original, code, "b");
        // A locked member applies no more writes.
        await onFirstSecondary("db.fsyncLock()");
        await asAdmin(original, "db.late.insertOne({})");
        const said = await original
            .command("backupNow")
            .finally(() => onFirstSecondary("db.fsyncUnlock()"));
        expect(said).toContain("dump the data of dumped-c-0");
        await eventually(
            "that dump",
            120,
            async () => (await original.status()).receiver!.bases === 4,
        );
    });

    test("no object, and no log, has the store's keys or the administrator's password", async () => {
        const { namespace } = original;
        const seen = await Promise.all([
            namespace.kubectl("get", "all,configmaps", "--output=json"),
            namespace.kubectl(
                ...["logs", "--selector=app.kubernetes.io/component=backup"],
                ...["--all-containers", "--tail=-1"],
            ),
        ]);
        const password = await namespace.secret("dumped-credentials", "admin-password");
        for (const secret of [storeKeys().AWS_SECRET_ACCESS_KEY, password]) {
            expect(seen.join("\n")).not.toContain(secret);
        }
    });

    test("a new dump deletes those that have expired, and its scratch disk goes with its pod", async () => {
        const first = path.dirname(original.objects()[0]!);
        const text = readFileSync(`${first}/manifest.json`, "utf8");
        const manifest = unsealed(manifestOf(path.basename(first)), text) as object;
        const old = ["2021-01-01", "2021-01-02"].map((day) => {
            const folder = path.join(first, "..", `${day}T000000Z`);
            cpSync(first, folder, { recursive: true });
            const time = Date.parse(day) * 1000;
            writeFileSync(
                `${folder}/manifest.json`,
                sealed(manifestOf(path.basename(folder)), { ...manifest, time }),
            );
            return folder;
        });
        // The wrong statement of the next tests.
        await asAdmin(original, "db.writes.deleteMany({})");
        await original.command("backupNow");
        const counts = () =>
            old.map(
                (folder) => original.objects().filter((name) => name.startsWith(folder)).length,
            );
        await eventually("the oldest dump to expire", 300, () =>
            Promise.resolve(counts()[0] === 0),
        );
        // The last dump before the kept days stays.
        expect(counts()).toEqual([0, 2]);
        await eventually("the scratch disks of dumps to be deleted", 120, async () =>
            (await original.namespace.names("persistentvolumeclaims")).every(
                (name) => !name.includes("-base-"),
            ),
        );
    });

    test("after a total loss, a time before every dump is refused before any member starts", async () => {
        await open.pop()!.lose();
        restored = await create("loaded");
        const origin = { archive: "dumped", time: "2020-01-01T00:00:00Z" };
        const { output } = await restored.up({ ...ON_CLAIMS, origin });
        expect(output).toMatch(
            /REFUSED: no dump had ended by 2020\S+ Choose a quorum:origin.time from 20/,
        );
        expect(await restored.namespace.names("statefulsets")).toEqual([]);
    });

    test("a new stack has the rows, indexes and users of the dump before that statement, and new passwords", async () => {
        succeeded(await restored.up({ origin: { archive: "dumped", time: afterSecond } }));
        const { client, host } = await reach(restored);
        const rows = await countingHere(client).ids(host);
        console.log(`MongoDB: ${rows.length} rows are back`);
        expect(acknowledged.length).toBeGreaterThan(0);
        expect(rows).toEqual(expect.arrayContaining(acknowledged));
        // One client wrote one row after the other, so the state of one instant has no hole.
        expect(Math.max(...rows) - Math.min(...rows) + 1).toBe(rows.length);
        expect(await asAdmin(restored, "db.writes.getIndexes()[1].unique")).toBe("true");
        expect(await asAdmin(restored, 'db.auth("report", "its-own").ok')).toBe("1");
        expect(await asAdmin(restored, 'db.getUser("app").roles.length')).toBe("2");
    });

    test("a later update does not load the dump again", async () => {
        const { client, host } = await reach(restored);
        await countingHere(client).write(host, -1);
        // Without this ConfigMap, Quorum takes the first update for unfinished. The load runs again, because its job has changed.
        await restored.namespace.kubectl(
            "delete",
            "configmap",
            objectNames({ name: "loaded", namespace: "loaded" }).reached,
        );
        const backup = { ...WITH_BACKUP.backup, scratch: { ...scratch, size: "2Gi" } };
        const result = await restored.stack.up({ ...restored.config, backup }, "--refresh");
        succeeded(result);
        expect(result.output).toContain("the cluster has its data already");
        expect(await countingHere(client).ids(host)).toContain(-1);
    });
});
