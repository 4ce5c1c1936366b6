// A migration on real pods, from an older server that Quorum has not made to a cluster of three members. The tests build on one another.
// test/servers/migration has the refusals, the users, and all kinds of objects.
import { afterAll, beforeAll, expect } from "vitest";
import { OLDER_SERVERS_IMAGE, type OlderRelease } from "../../../sandbox/images/older-servers.js";
import { ensureSandbox } from "../../../sandbox/index.js";
import { startWriters, type Writers as Drivers } from "../servers/drivers.js";
import { testUnless } from "./skipped.js";
import { NO_MICROMAMBA } from "../lacks.js";
import { Database } from "./backup.js";
import type { FaultSubject } from "./faults.js";
import { eventually } from "./kubernetes.js";
import { PlainServer } from "./plain-server.js";
import { succeeded } from "./stack.js";

const test = testUnless(NO_MICROMAMBA);

/** Milliseconds between two rows of a driver. Three MySQL members on two cores applied only 80 rows a second, and never caught up with more. */
const PAUSE = 100;

/** Registers the tests. `megabytes` is the size of the older server's data: 1000 take 20 minutes on two cores. */
export function migration(release: OlderRelease, subject: FaultSubject, megabytes: number): void {
    const plain = new PlainServer(release);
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
    });

    afterAll(async () => {
        await writers?.stop();
        await moved.lose();
        await plain.namespace.remove();
    });

    test(`${megabytes} MB come along while three drivers write, and the cluster follows`, async () => {
        await plain.run(plain.dialect.ballast(megabytes));
        writers = await startWriters(subject.engine, await plain.login(), PAUSE);
        const result = await moved.up({ origin: plain.origin });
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

    test("the cutover loses no write, and both sides are equal", async () => {
        const result = await moved.up({ origin: { ...plain.origin, cutover: true } });
        await writers!.stop();
        succeeded(result);
        expect(result.output).toMatch(
            /the replication from \S+ has ended.*Writes were not possible for [\d.]+ s.*Quorum found no difference/,
        );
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
    });

    test("the new cluster takes writes, also without the key", async () => {
        succeeded(await moved.up({ origin: undefined }));
        const count = (await written()).size;
        await moved.ask("INSERT INTO written VALUES (-1)");
        // The trigger has written one row for each, and a generated key of the new one is no duplicate.
        expect(await moved.ask("SELECT count(*) FROM audit")).toEqual([[`${count + 1}`]]);
        await eventually("all members to take part", 60, () => subject.allIn(moved.namespace, 3));
    });
}
