// Clusters of three members that start as a copy of a running one, or of an older server that Quorum has not made.
// QUORUM_ORIGIN_MEGABYTES sets the size of that server's data for all moves.
import { afterAll, beforeAll, describe, expect } from "vitest";
import { OLDER_SERVERS_IMAGE, type OlderRelease } from "../../../sandbox/images/older-servers.js";
import { ensureSandbox } from "../../../sandbox/index.js";
import { startWriters, type Writers as Drivers } from "../servers/drivers.js";
import { testUnless } from "./skipped.js";
import { NO_MICROMAMBA } from "../lacks.js";
import { connect, Database, NUMBERED, Writers } from "./backup.js";
import type { FaultSubject } from "./faults.js";
import { eventually } from "./kubernetes.js";
import { PlainServer } from "./plain-server.js";
import { succeeded } from "./stack.js";

const test = testUnless(NO_MICROMAMBA);

/** Milliseconds between two rows of a driver. Three MySQL members on two cores applied only 80 rows a second, and never caught up with more. */
const PAUSE = 100;

export interface Move {
    readonly release: OlderRelease;
    readonly subject: FaultSubject;
    /** Size of the older server's data. A move of 1000 MB takes 20 minutes on two cores. */
    readonly megabytes: number;
}

/** Registers the tests of each move. */
export function origins(moves: readonly Move[]): void {
    describe.each(moves)("$release to $subject.title", testMove);
}

function testMove({ release, subject, ...move }: Move): void {
    const megabytes = Number(process.env["QUORUM_ORIGIN_MEGABYTES"] ?? move.megabytes);
    const plain = new PlainServer(release);
    const open: Database[] = [];
    let writers: Drivers | undefined;
    let moved: Database;

    const written = async () => new Set((await moved.ask("SELECT id FROM written")).map(Number));
    /** Before the cutover only a superuser logs in, because PostgreSQL's sample forces row-level security. */
    const arrived = async () => {
        const use = subject.engine === "mysql" ? "USE app;" : "\\connect app\n";
        const table = subject.engine === "mysql" ? "written" : "public.written";
        return Number(
            await moved.asSuperuser(
                await subject.leader(moved.namespace),
                `${use} SELECT count(*) FROM ${table}`,
            ),
        );
    };
    const explained = async (error: unknown) => {
        throw new Error(`${String(error)}. The follower says: ${await moved.command("status")}`);
    };
    const newerRowsArrive = () => {
        const count = Object.values(writers!.acknowledged).flat().length;
        return eventually("newer rows to arrive", 180, async () => (await arrived()) > count).catch(
            explained,
        );
    };

    beforeAll(async () => {
        await ensureSandbox([subject.engine, "backup", OLDER_SERVERS_IMAGE]);
        await plain.start();
        moved = await Database.open(subject, `${subject.cluster}-moved`);
        open.push(moved);
    });

    afterAll(async () => {
        await writers?.stop();
        for (const database of open) await database.lose();
        await plain.namespace.remove();
    });

    test("everything that stands in the way is named at once, before anything is copied", async () => {
        await plain.run(plain.dialect.obstacles);
        const { exitCode, output } = await moved.up({ origin: plain.origin });
        expect(exitCode).not.toBe(0);
        expect(output).toMatch(plain.dialect.refusal);
        expect(await moved.namespace.names("statefulsets")).toEqual([]);
        await plain.run(plain.dialect.remedies);
    });

    test(`${megabytes} MB come along while three drivers write, and the cluster follows`, async () => {
        await plain.run(plain.dialect.ballast(megabytes));
        writers = await startWriters(subject.engine, await plain.login(), PAUSE);
        const result = await moved.up();
        succeeded(result);
        console.log(
            `${release}: ${/the first member has its data, after .*/.exec(result.output)![0]}`,
        );
        await newerRowsArrive();
        await eventually("the first comparison", 600, async () =>
            (await moved.command("status")).includes("last comparison"),
        ).catch(explained);
        expect(await moved.command("status")).toMatch(
            /follows \S+, with a lag of .*found no difference/,
        );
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
        await newerRowsArrive();
    });

    test("a difference fails the update, and the old server stays open", async () => {
        const leader = await subject.leader(moved.namespace);
        await moved.asSuperuser(leader, plain.dialect.difference[0]);
        const { exitCode, output } = await moved.up({
            origin: { ...plain.origin, cutover: true },
        });
        expect([exitCode === 0, output]).toEqual([
            false,
            expect.stringMatching(/REFUSED: no cutover, because \(1\) .*orders.*open it by ALTER/),
        ]);
        await newerRowsArrive();
        const removal = await moved.stack.up({ ...moved.config, origin: undefined });
        expect([removal.exitCode === 0, removal.output]).toEqual([
            false,
            expect.stringContaining("still follows that server"),
        ]);
        await moved.asSuperuser(leader, plain.dialect.difference[1]);
    });

    test("the cutover stops writes for 5 s at most, and both sides are equal", async () => {
        const result = await moved.up();
        await writers!.stop();
        succeeded(result);
        const last =
            /the replication from \S+ has ended.*Writes were not possible for ([\d.]+) s.*Quorum found no difference.*/.exec(
                result.output,
            );
        console.log(`${release}: ${last?.[0] ?? result.output}`);
        const ids = await written();
        expect(
            Object.values(writers!.acknowledged)
                .flat()
                .filter((id) => !ids.has(id)),
        ).toEqual([]);
        await plain.reopen();
        const [before, after] = await plain.contents(moved);
        expect(after).toEqual(before);
        expect(await plain.run(plain.dialect.leftovers)).toBe("0");
        expect(Number(last![1])).toBeLessThanOrEqual(5);
    });

    test("users, triggers, views and sequences work on the new cluster, also without the key", async () => {
        succeeded(await moved.up({ origin: undefined }));
        const count = (await written()).size;
        await moved.ask(
            "INSERT INTO written VALUES (-1)",
            NUMBERED,
            "INSERT INTO numbered VALUES (-1, 'after the cutover')",
        );
        // The trigger has written one row for each, and a generated key of the new one is no duplicate.
        expect(await moved.ask("SELECT count(*) FROM audit")).toEqual([[`${count + 1}`]]);
        const [user, query] = plain.dialect.reader;
        const reader = await connect(
            subject.engine,
            await moved.namespace.serviceIp(moved.name),
            user,
            user,
        );
        expect((await reader.ask(query)).join()).toMatch(/^(1|true)$/);
        await expect(reader.ask("DELETE FROM written")).rejects.toThrow(/denied|read-only/);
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
        load.start(await moved.numberedConnector());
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
}
