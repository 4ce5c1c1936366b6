// A real archive whose objects are harmed: a restore is exact or refused, and the status and the verification say what the store has.
// test/unit/pod/backup/harms.test.ts has every object with every harm, and so has the soak. What all engines share is tested on PostgreSQL.
import { createHmac } from "node:crypto";
import { utimesSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Manifest, piecesIn, stemOf } from "../../../components/pod/backup/catalogue.js";
import { checksumKeyOf, sealed, unsealed } from "../../../components/pod/backup/checksums.js";
import { engineOf } from "../../../components/engines/index.js";
import {
    Archived,
    KEY,
    type ObjectStore,
    startStore,
    withOneByteChanged,
} from "../../harness/servers/archives.js";
import { Bench, hurry } from "../../harness/servers/pods.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { IS_LONG, IS_SOAK } from "../../harness/depth.js";
import { instant } from "../../harness/servers/waiting.js";

const bench = new Bench();
let store: ObjectStore;
beforeAll(async () => void (store = await startStore(bench)));
afterAll(() => bench.close());

const CASES = (["postgresql", "mysql", "mongodb"] as const)
    .flatMap((engine) => [KEY, undefined].map((key) => ({ engine, key })))
    .map((each) => ({ ...each, title: `${each.engine}, ${each.key ? "encrypted" : "plain"}` }))
    .filter(({ engine, key }) => IS_SOAK || (engine === "postgresql") === (key === KEY))
    .filter(({ engine }) => engine !== "mongodb" || !NO_MICROMAMBA)
    .slice(0, IS_LONG ? undefined : 1);

const HARMS = {
    deleted: () => undefined,
    emptied: () => Buffer.alloc(0),
    "changed by one byte": withOneByteChanged,
};

describe.each(CASES)("$title", ({ engine, key }) => {
    let archived: Archived;
    /** A time at which only row 0 was written. */
    let early = "";
    const ALL = "0,1,2";
    const sharedTest = test.runIf(IS_SOAK || (IS_LONG && engine === "postgresql"));
    const named = (part: string) => archived.objects().filter((path) => path.includes(part));
    const plain = (path: string) => path.replace(/\.bin$/, "");
    const lastLine = (output: string) => output.trimEnd().split("\n").at(-1)!;

    beforeAll(async () => {
        archived = await Archived.start(bench, store, engineOf(engine), key);
        await archived.takeBase();
        await archived.insert(0);
        early = await instant();
        await archived.takeBase();
        // So the log's last piece is not the first one after `early`.
        await archived.write(1);
        await archived.write(2);
        // A kill could leave a piece that the index does not have yet.
        archived.receiver!.signal("SIGTERM");
        await archived.receiver!.ended;
    });
    afterAll(() => archived.stop());

    test("a whole archive is restored, and the last line names the time", async () => {
        const { output, answer } = await archived.restore();
        expect(answer, output).toBe(ALL);
        const [, time] = /every write that the log has until (\S+)$/.exec(lastLine(output))!;
        expect(Date.parse(time!)).toBeGreaterThan(Date.parse(early));
        expect(archived.status.receiver!.isEncrypted).toBe(key !== undefined);
    });

    test("with a harmed object, the restore is exact or refused", async () => {
        const [piece, data] = [named("log/").at(-1)!, named("data.tar").at(-1)!];
        const cases = IS_SOAK
            ? archived.objects().flatMap((path) => Object.keys(HARMS).map((harm) => [path, harm]))
            : [
                  [piece, "changed by one byte"],
                  [data, "changed by one byte"],
              ];
        for (const [path, harm] of cases as [string, keyof typeof HARMS][]) {
            const changes = { [path]: HARMS[harm](archived.read(path)) };
            const { output, answer } = await archived.with(changes, () => archived.restore());
            const what = `${path} ${harm}: ${output}`;
            if (answer === undefined) {
                expect(lastLine(output), what).toMatch(/REFUSED: .*set quorum:origin\.time/);
                expect(lastLine(output), what).toContain(plain(path).replace(/-\d{16}-.*/, ""));
            } else expect(answer, what).toBe(ALL);
            // The other base backup and the log reach the same end.
            if (path.startsWith("base/")) expect(answer, what).toBe(ALL);
            if (path === piece) expect(answer, what).toBeUndefined();
        }
    }, 3_600_000);

    test.runIf(IS_LONG)("a time before a hole is restored", async () => {
        const changes = { [named("log/").at(-1)!]: undefined };
        const restored = await archived.with(changes, () => archived.restore({ time: early }));
        expect(restored.answer, restored.output).toBe("0");
    });

    test.runIf(!key)("a log that does not continue the base backup is refused", async () => {
        const [path, other] = named("manifest") as [string, string];
        const manifest = unsealed(path, archived.read(path).toString()) as Manifest;
        const first = parseInt(named("log/").at(-1)!.split("/")[2]!);
        const edited = sealed(path, { ...manifest, log: { ...manifest.log, first } });
        const changes = { [path]: Buffer.from(edited), [other]: undefined };
        const { output } = await archived.with(changes, () => archived.restore());
        expect(lastLine(output)).toMatch(/REFUSED: .* does not continue base backup/);
    });

    test.runIf(!key)("a key does not open it", async () => {
        const { output } = await archived.restore({ store: store.withKey("other", KEY) });
        expect(lastLine(output)).toMatch(/REFUSED: .* is not encrypted/);
    });

    test.runIf(key)(
        "the store has no readable byte, checksums have a key, and only the right key opens it",
        async () => {
            for (const path of archived.objects()) {
                expect(archived.read(path).toString("latin1", 0, 6), path).toBe("RCLONE");
            }
            const piece = piecesIn(named("log/").map((path) => ({ path: plain(path) })))[0]!;
            const content = await archived.decrypted(piece.path, key!);
            const keyed = createHmac("sha256", checksumKeyOf(key!, archived.id));
            expect(keyed.update(stemOf(piece)).update(content).digest("hex")).toBe(piece.sha256);
            const refusal = async (other?: string) =>
                lastLine((await archived.restore({ store: store.withKey("other", other) })).output);
            expect(await refusal()).toMatch(
                /REFUSED: .* is encrypted: put its key into ENCRYPTION_KEY/,
            );
            expect(await refusal(`${KEY}x`)).toMatch(
                /REFUSED: .* does not open with ENCRYPTION_KEY/,
            );
            expect(await refusal("short")).toMatch(/REFUSED: .* at least 32/);
        },
    );

    test.runIf(key && IS_LONG)(
        "an unencrypted object, and one cut between blocks, are refused",
        async () => {
            const [last, index] = [named("log/").at(-1)!, named("index/log")[0]!];
            const cut = named("data.tar").map((path) => [
                path,
                archived.read(path).subarray(0, 32 + 65_552),
            ]);
            for (const [changes, reason] of [
                [
                    { [last]: undefined, [plain(last)]: Buffer.from("x") },
                    "(unencrypted) was not written",
                ],
                [{ [index]: Buffer.from("{}".padEnd(100)) }, "was changed, or has another key"],
                [Object.fromEntries(cut), "has 65536 bytes in place of"],
            ] as [Record<string, Buffer | undefined>, string][]) {
                const { output } = await archived.with(changes, () => archived.restore());
                expect(lastLine(output)).toContain("REFUSED");
                expect(lastLine(output)).toContain(reason);
            }
        },
    );

    // archive-rights.test.ts has a verification of MySQL.
    test.runIf(IS_SOAK || (IS_LONG && engine !== "mysql"))(
        "a verification finds damage that no listing shows",
        async () => {
            const changes = Object.fromEntries(
                named("data.tar").map((path) => [path, withOneByteChanged(archived.read(path))]),
            );
            await archived.with(changes, () => {
                for (const path of Object.keys(changes))
                    utimesSync(join(archived.folder, path), 1, 1);
                return archived.run("verify");
            });
            expect(archived.status.verification!.damaged).toMatch(/^base\/.*\/data\.tar\.gz$/);
            expect((await archived.run("verify")).exitCode).toBe(0);
        },
    );

    sharedTest(
        "a changed byte and a deleted piece raise an alarm, fail the verification and start a base backup",
        async () => {
            const [piece, data] = [named("log/").at(-2)!, named("data.tar").at(-1)!];
            const changes = { [piece]: undefined, [data]: withOneByteChanged(archived.read(data)) };
            await archived.startReceiver();
            await archived.write(3);
            expect([archived.status.receiver!.damage, archived.wantsBase]).toEqual([
                undefined,
                false,
            ]);
            await archived.with(changes, async () => {
                expect((await archived.run("verify")).output).toMatch(
                    /FAILED: the archive is damaged/,
                );
                await archived.until(
                    "the damage",
                    ({ receiver }) => receiver!.damage?.count === 2 && archived.wantsBase,
                );
                const { exitCode, output } = await archived.run("check");
                expect(exitCode).toBe(1);
                expect(output).toMatch(/^ALARM: The archive is damaged: base.* log\S+ is missing/m);
                await archived.takeBase();
                await archived.until("no more base backups", () => !archived.wantsBase);
                expect((await archived.restore()).answer).toBe("0,1,2,3");
            });
            // The next audit would begin after 30 s, and a new receiver begins with one.
            await archived.receiver!.kill();
            await archived.startReceiver();
            await archived.until("the repair", ({ receiver }) => !receiver!.damage);
        },
    );

    sharedTest("another key stops the archive with an alarm, and loses nothing", async () => {
        const { name } = archived.cluster.spec;
        let next = 4;
        for (const [other, reason] of key
            ? ([
                  [undefined, /is encrypted/],
                  [`${KEY}x`, /does not open/],
              ] as const)
            : ([[KEY, /is not encrypted/]] as const)) {
            store.withKey(name, other);
            await archived.insert(next++);
            hurry(archived.receiver!);
            await archived.until("the alarm", ({ receiver }) =>
                reason.test(receiver!.failure?.reason ?? ""),
            );
        }
        store.withKey(name, key);
        await archived.write(9);
        expect((await archived.restore()).answer).toBe(key ? "0,1,2,3,4,5,9" : "0,1,2,3,4,9");
    });
});
