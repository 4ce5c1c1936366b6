// MongoDB's base backups, copies and settings on real pods. backup.test.ts has the restore to a time. The tests build on one another.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { manifestOf } from "../../../components/pod/backup/catalogue.js";
import { sealed, unsealed } from "../../../components/pod/backup/checksums.js";
import { ensureSandbox, SANDBOX_STORE } from "../../../sandbox/index.js";
import { Database, Writers } from "../../harness/pods/backup.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { unless } from "../../harness/pods/skipped.js";
import { succeeded } from "../../harness/pods/stack.js";
import { mongodb } from "../../harness/pods/subjects.js";

describe("MongoDB", unless(mongodb.lack), () => {
    const open: Database[] = [];
    const writers = new Writers();
    let original: Database;

    const create = async (name: string) => {
        open.push(await Database.open(mongodb, name));
        return open.at(-1)!;
    };
    /** The member of zone a is the primary. */
    const asAdmin = (database: Database, code: string, zone = "a") =>
        database.asSuperuser(`${database.name}-${zone}-0`, `db = db.getSiblingDB("app"); ${code}`);

    beforeAll(async () => {
        await ensureSandbox(["mongodb", "backup"]);
        original = await create("copied");
        // The scratch disks come from a StorageClass. The other tests of backups use the nodes' own disks.
        const scratch = { className: "sandbox-disk", size: "1Gi" };
        const verify = { query: "db.numbered.countDocuments({ _id: -1 })" };
        const backup = { store: SANDBOX_STORE, scratch, verify };
        succeeded(await original.up({ addons: ["backup"], backup }));
    });

    afterAll(async () => {
        await writers.stop();
        for (const database of open) await database.lose();
    });

    test("a verification fails by the user's query", async () => {
        expect(await original.command("verifyNow")).toContain("verify.query answers 0");
    });

    test("a base backup comes from a secondary that has caught up, and deletes those that have expired", async () => {
        const first = path.dirname(original.objects()[0]!);
        const text = readFileSync(`${first}/manifest.json`, "utf8");
        const manifest = unsealed(manifestOf(path.basename(first)), text) as object;
        const old = ["2021-01-01", "2021-01-02"].map((day) => {
            const folder = path.join(first, "..", `${day}T000000Z`);
            cpSync(first, folder, { recursive: true });
            const dated = { ...manifest, time: Date.parse(day) * 1000 };
            writeFileSync(
                `${folder}/manifest.json`,
                sealed(manifestOf(path.basename(folder)), dated),
            );
            return folder;
        });
        // A locked member applies no more writes.
        await asAdmin(original, "db.fsyncLock()", "b");
        await original.withNumbered(({ insert }) => insert(-1));
        await original.archived();
        const said = await original
            .command("backupNow")
            .finally(() => asAdmin(original, "db.fsyncUnlock()", "b"));
        expect(said).toContain("copy the data of copied-c-0");
        // The last one before the kept days stays.
        const counts = old.map(
            (folder) => original.objects().filter((name) => name.startsWith(folder)).length,
        );
        expect(counts).toEqual([0, 2]);
        await eventually("the scratch disks to be deleted", 120, async () =>
            (await original.namespace.names("persistentvolumeclaims")).every(
                (name) => !name.includes("-base-"),
            ),
        );
    });

    test("a copy under load has the documents, indexes and users, fails no write, and keeps no access", async () => {
        await asAdmin(
            original,
            'db.numbered.createIndex({ pad: 1, _id: 1 }, { unique: true }); db.createUser({ user: "report", pwd: "its-own", roles: ["read"] })',
        );
        const copy = await create("copy");
        const consent = ["secret", "copied-credentials", "reader.quorum.dev/copy=true"];
        await original.namespace.kubectl("annotate", ...consent);
        writers.start(await original.numberedConnector());
        const began = Date.now() + 1000;
        const origin = { cluster: original.name };
        succeeded(await copy.up({ replicas: 1, origin }).finally(() => writers.stop()));
        expect(writers.failed).toEqual([]);
        const rows = await copy.rows();
        expect(rows.length).toBeGreaterThan(10);
        expect(writers.wrongAt(began, rows).lost).toEqual([]);
        expect(await asAdmin(copy, "db.numbered.getIndexes().some(({ unique }) => unique)")).toBe(
            "true",
        );
        expect(await asAdmin(copy, 'db.auth("report", "its-own").ok')).toBe("1");
        const own = "app.kubernetes.io/instance=copy";
        expect(await original.namespace.names("rolebindings", own)).toEqual([]);
    });

    test("new settings restart the copy's member, which keeps its data", async () => {
        const copy = open.at(-1)!;
        const rows = await copy.rows();
        const settings = {
            "operationProfiling.slowOpThresholdMs": 250,
            "setParameter.ttlMonitorEnabled": false,
        };
        succeeded(await copy.up({ settings }));
        const values =
            "[db.getProfilingStatus().slowms, db.adminCommand({ getParameter: 1, ttlMonitorEnabled: 1 }).ttlMonitorEnabled].join()";
        expect(await asAdmin(copy, values)).toBe("250,false");
        expect(await copy.rows()).toEqual(rows);
    });
});
