// Clusters that start as a copy of a running one, or of a server that Quorum has not made. That server is one pod of the engine's plain
// image. QUORUM_ORIGIN_MEGABYTES is the size of its data; the default is 1000.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ensureSandbox } from "../../sandbox/index.js";
import { BACKED_UP, connect, Database, NUMBERED, Writers } from "./backup.js";
import { eventually } from "./kubernetes.js";
import { PlainServer } from "./plain-server.js";
import { succeeded } from "./stack.js";

const MEGABYTES = Number(process.env["QUORUM_ORIGIN_MEGABYTES"] ?? 1000);

describe.each(BACKED_UP)("$title", (subject) => {
    const plain = new PlainServer(subject);
    const writers = new Writers();
    const open: Database[] = [];
    let moved: Database;

    beforeAll(async () => {
        await ensureSandbox([subject.engine, "backup"]);
        await plain.start();
        moved = await Database.open(subject, `${subject.cluster}-moved`);
        open.push(moved);
    });

    afterAll(async () => {
        await writers.stop();
        for (const database of open) await database.lose();
        await plain.namespace.remove();
    });

    test("everything that stands in the way is named at once, before anything is copied", async () => {
        await plain.run(plain.dialect.obstacles);
        const { exitCode, output } = await moved.up({ origin: { server: plain.origin } });
        expect(exitCode).not.toBe(0);
        expect(output).toMatch(plain.dialect.refusal);
        expect(await moved.namespace.names("statefulsets")).toEqual([]);
        await plain.run(plain.dialect.remedies);
    });

    test(`${MEGABYTES} MB come along while a client writes, and the cluster follows`, async () => {
        await plain.run(plain.dialect.ballast(MEGABYTES));
        writers.start(await plain.door(), 2, 200);
        const result = await moved.up();
        succeeded(result);
        console.log(
            `${subject.title}: ${/the first member has its data, after .*/.exec(result.output)![0]}`,
        );
        expect(await moved.ask("SELECT count(*) FROM ballast")).toEqual([[`${MEGABYTES * 1000}`]]);
        const written = writers.writes.length;
        await eventually(
            "newer rows to arrive",
            120,
            async () => (await moved.rows()).length > written,
        );
        expect(await moved.command("origin")).toMatch(/follows \S+, with a lag of /);
        expect(writers.failed).toEqual([]);
    });

    test("the replication goes on when the primary is lost", async () => {
        const { namespace } = moved;
        const leader = await subject.leader(namespace);
        await namespace.takeAway([leader]);
        if (subject.failsOver) {
            await eventually(
                "another primary",
                120,
                async () => (await subject.leader(namespace)) !== leader,
            );
        }
        await namespace.bringBack([leader]);
        await namespace.ready(3);
        const written = writers.writes.length;
        await eventually(
            "newer rows to arrive",
            120,
            async () => (await moved.rows()).length > written,
        );
    });

    test("the cutover compares both sides, closes the old one, and loses nothing", async () => {
        const result = await moved.up({ origin: { server: plain.origin, cutover: true } });
        await writers.stop();
        succeeded(result);
        const last =
            /the replication from \S+ has ended.*Writes were not possible for ([\d.]+) s.*Quorum found no difference.*/.exec(
                result.output,
            );
        console.log(`${subject.title}: ${last?.[0] ?? result.output}`);
        expect(Number(last![1])).toBeLessThanOrEqual(5);
        await plain.reopen();
        const rows = await moved.rows();
        expect(writers.wrongAt(Date.now(), rows).lost).toEqual([]);
        expect(rows).toEqual(
            (await plain.run("SELECT id FROM numbered ORDER BY id")).split("\n").map(Number),
        );
        expect(await plain.run(plain.dialect.leftovers)).toBe("0");
    });

    test("users, triggers, views, sequences and the extension work on the new cluster", async () => {
        const count = (await moved.rows()).length;
        await moved.ask("INSERT INTO numbered VALUES (-1, 'after the cutover')");
        // The trigger has written one row for each, and a generated key of the new one is no duplicate.
        expect(await moved.ask("SELECT count(*) FROM audit")).toEqual([[`${count + 1}`]]);
        expect(await moved.ask(plain.dialect.special[0])).toEqual([[plain.dialect.special[1]]]);
        const host = await moved.namespace.serviceIp(moved.name);
        const reader = await connect(subject.engine, host, PlainServer.PASSWORD, "reader");
        expect(await reader.ask("SELECT n FROM counted")).toEqual([[`${count + 1}`]]);
        await expect(reader.ask("DELETE FROM numbered")).rejects.toThrow(/denied/);
        reader.close();
        await eventually("all members to take part", 60, () => subject.allIn(moved.namespace, 3));
    });

    test("a copy of a cluster under load fails no write of the original, and keeps no access to it", async () => {
        await plain.namespace.remove();
        const load = new Writers(1_000_000);
        const copy = await Database.open(subject, `${subject.cluster}-copy`);
        open.push(copy);
        const consent = [
            "secret",
            `${moved.name}-credentials`,
            `reader.quorum.dev/${copy.name}=true`,
        ];
        await moved.namespace.kubectl("annotate", ...consent);
        load.start(await moved.door());
        const began = Date.now() + 1000;
        const result = await copy
            .up({ replicas: 1, origin: { cluster: moved.name } })
            .finally(() => load.stop());
        succeeded(result);
        expect(load.failed).toEqual([]);
        const rows = await copy.rows();
        expect(rows).toContain(-1);
        expect(load.wrongAt(began, rows).lost).toEqual([]);
        const donor = /copy the data of (\S+), a replica/.exec(
            await copy.namespace.kubectl("logs", "--selector=quorum.dev/task=origin"),
        );
        expect(donor![1]).not.toBe(await subject.leader(moved.namespace));
        expect(
            await moved.namespace.names("rolebindings", `app.kubernetes.io/instance=${copy.name}`),
        ).toEqual([]);
        await copy.ask("DROP TABLE ballast", NUMBERED.replace("numbered", "own"));
        succeeded(await copy.up());
        expect(await copy.namespace.names("jobs", "app.kubernetes.io/component=origin")).toEqual(
            [],
        );
    });
});
