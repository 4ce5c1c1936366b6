// Backup and restore on real pods, with a real S3 server (versitygw) and Debian's builds of the databases and of rclone. The tests of an
// engine build on one another.
import { rmSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ensureSandbox, SANDBOX_STORE, storeKeys } from "../../../sandbox/index.js";
import {
    BACKED_UP,
    connectNumbered,
    Database,
    WITH_BACKUP,
    Writers,
} from "../../harness/pods/backup.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { succeeded } from "../../harness/pods/stack.js";
import { sleep } from "../../harness/pods/workload.js";
import { IS_LONG } from "../../harness/depth.js";

describe.each(BACKED_UP)("$title", (subject) => {
    const writers = new Writers();
    const open: Database[] = [];
    let original: Database;
    let restored: Database;
    let oldPassword = "";
    /** The time just before the wrong statement, in milliseconds. */
    let target = 0;

    const create = async (name: string) => {
        open.push(await Database.open(subject, `${subject.cluster}-${name}`));
        return open.at(-1)!;
    };
    const lose = (database: Database) => open.splice(open.indexOf(database), 1)[0]!.lose();

    beforeAll(() => ensureSandbox([subject.engine, "backup"]));

    afterAll(async () => {
        await writers.stop();
        for (const database of open) await database.lose();
    });

    test("`pulumi up` ends when the archive has a base backup", async () => {
        original = await create("backed");
        succeeded(await original.up(WITH_BACKUP));
        expect(original.objects().filter((name) => name.endsWith("/manifest.json"))).toHaveLength(
            1,
        );
        expect(await original.command("status")).toMatch(
            /^Encryption +none by Quorum\n.*\nRecovery window +20.*\nLast base backup +20.*iB\n/m,
        );
        await original.withNumbered(({ create }) => create());
        oldPassword = await original.password();
    });

    test("a failover makes no gap in the archive", async () => {
        const { namespace, name } = original;
        writers.start(await original.numberedConnector());
        const leader = await subject.leader(namespace);
        if (subject.engine === "mysql") {
            // A GTID with a tag has another format in the log.
            const tagged = `SET gtid_next='AUTOMATIC:by_hand'; INSERT INTO app.numbered VALUES (0, '')`;
            await original.asSuperuser(leader, tagged);
        }
        await original.archived();
        if (subject.failsOver) {
            await namespace.takeAway([leader]);
            await eventually(
                "another primary",
                120,
                async () => (await subject.leader(namespace)) !== leader,
            );
            await namespace.bringBack([leader]);
        } else {
            succeeded(await original.up({ primary: `${name}-b-0` }));
        }
        await namespace.ready(3);
        await original.archived();
        const { ranges, lastGap, bases } = (await original.status()).receiver!;
        expect({ ranges: ranges.length, lastGap, bases }).toEqual({
            ranges: 1,
            lastGap: undefined,
            bases: 1,
        });
    });

    test("the keys of the store are in no object, argument, log or container of the database", async () => {
        const { namespace, name } = original;
        const receiver = `deployment/${name}-backup-receiver`;
        const seen = await Promise.all([
            namespace.kubectl("get", "all,configmaps", "--output=json"),
            namespace.kubectl("logs", receiver, "--all-containers"),
            namespace.kubectl(
                ...["exec", receiver, "--container", subject.container, "--", "bash", "-c"],
                "cat /proc/[0-9]*/{cmdline,environ}; find /quorum/run /var/run/secrets -type f -exec cat {} +; true",
            ),
        ]);
        expect(seen.every((text) => text !== "")).toBe(true);
        expect(seen.join()).not.toContain(storeKeys().AWS_SECRET_ACCESS_KEY);
        // With the account's token, a container could read the Secret.
        expect(seen[2]).not.toMatch(/eyJ[\w-]+\.eyJ/);
    });

    test("after a wrong DELETE and the loss of everything, a time outside of the archive is refused", async () => {
        await sleep(2000);
        target = Date.now();
        await sleep(100);
        await original.withNumbered(({ deleteAll }) => deleteAll());
        await original.archived();
        await writers.stop();
        await lose(original);

        restored = await create("restored");
        const origin = { archive: original.name, time: "2020-01-01T00:00:00Z" };
        const { exitCode, output } = await restored.up({ ...WITH_BACKUP, origin });
        expect(exitCode).not.toBe(0);
        expect(output).toMatch(
            /REFUSED: s3:\S+ does not reach 2020-01-01T00:00:00Z\. Choose a quorum:origin\.time in 20\S+ to 20/,
        );
        expect(await restored.namespace.names("statefulsets")).toEqual([]);
    });

    test("a new stack has exactly the rows of the time before the DELETE, and new passwords", async () => {
        const time = new Date(target).toISOString();
        const result = await restored.up({ origin: { archive: original.name, time } });
        succeeded(result);
        expect(result.output).toContain(`starts from the archive s3://backups/${original.name}`);
        expect(result.output).toContain("every write that the log has until");
        const rows = await restored.rows();
        console.log(
            `${subject.title}: ${rows.length} rows are back, of ${writers.writes.length} writes`,
        );
        expect(rows.length).toBeGreaterThan(100);
        expect(rows.includes(0)).toBe(subject.engine === "mysql");
        expect(writers.wrongAt(target, rows)).toEqual({ lost: [], tooNew: [] });
        const host = await restored.namespace.serviceIp(restored.name);
        await expect(connectNumbered(subject.engine, host, oldPassword)).rejects.toThrow(
            /password|denied|Authentication failed/,
        );
        if (subject.engine === "mysql") {
            const channels =
                "SELECT COUNT(*) FROM mysql.slave_master_info WHERE host LIKE '%-backed%'";
            expect(await restored.asSuperuser(`${restored.name}-a-0`, channels)).toBe("0");
        }
        await eventually("all members to take part", 60, () =>
            subject.allIn(restored.namespace, 3),
        );
        // A member must not keep the limits of the private server that has restored its data.
        expect(await restored.command("status")).not.toMatch(/^Needs a person +yes/m);
    });

    test("a verification restores a random time, and the status shows it", async () => {
        await restored.command("verifyNow");
        await eventually(
            "a verification",
            300,
            async () => (await restored.status()).verification !== undefined,
        );
        expect((await restored.status()).verification!.failure).toBeUndefined();
        expect(await restored.command("status")).toMatch(
            /^Last verification +20.*restored to 20\S+ and checked in \d+ s$/m,
        );
    });

    test("the verification's account may not read the cluster's passwords", async () => {
        const { namespace, name } = restored;
        const asAccount = (account: string) =>
            namespace.kubectl(
                "get",
                "secret",
                `${name}-credentials`,
                `--as=system:serviceaccount:${name}:${name}-${account}`,
            );
        await asAccount("backup");
        await expect(asAccount("backup-verify")).rejects.toThrow("Forbidden");
    });

    // It takes two minutes, so only the whole list runs it.
    test.runIf(IS_LONG)(
        "a lost piece of the log raises an alarm, and a new base backup is taken by itself",
        async () => {
            await restored.archived();
            rmSync(restored.objects().at(-1)!);
            await eventually("a base backup after the damage", 300, async () => {
                const status = await restored.status();
                const { damage, lastBase } = status.receiver!;
                if (damage !== undefined && lastBase!.time > damage.since) return true;
                throw new Error(JSON.stringify(status));
            });
            expect(await restored.command("status")).toMatch(
                /: The archive is damaged: log\S+ is missing\. A new base backup was taken/,
            );
        },
    );

    test("the restored cluster backs itself up, and that is restored too", async () => {
        await restored.withNumbered(({ insert }) => insert(-1));
        const rows = await restored.rows();
        await restored.archived();
        const { addons } = (await restored.stack.outputs()) as {
            addons: { backup: { archive: string } };
        };
        await lose(restored);
        const second = await create("second");
        const origin = { archive: addons.backup.archive, store: SANDBOX_STORE };
        succeeded(await second.up({ replicas: 1, origin }));
        expect(await second.rows()).toEqual(rows);
    });
});
