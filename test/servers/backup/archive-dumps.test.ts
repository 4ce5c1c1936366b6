// What the engines with dumps share, on a real store with encryption. No database runs: the dump is a file with the time of its start.
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { IS_LONG } from "../../harness/depth.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import {
    Archived,
    KEY,
    type ObjectStore,
    startStore,
    withOneByteChanged,
} from "../../harness/servers/archives.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";

/** Only the image of the tools' container is PostgreSQL's. */
const engine = { ...postgresql, folder: join(import.meta.dirname, "time-dumper") };

describe.runIf(IS_LONG)("an archive of two dumps", () => {
    let bench: Bench;
    let store: ObjectStore;
    let archived: Archived;
    let [between, loads] = [0, 0];

    beforeAll(async () => {
        bench = new Bench();
        store = await startStore(bench);
        archived = new Archived(new LocalCluster(bench, engine, { name: "dumped" }), store, KEY);
        expect(await archived.run("base")).toMatchObject({ exitCode: 0 });
        between = Date.now();
        expect(await archived.run("base")).toMatchObject({ exitCode: 0 });
    });
    afterAll(async () => {
        store.stop();
        await bench.close();
    });

    /** Runs both jobs of an origin. Resolves to the dump that was loaded, or to the refusal. */
    async function load(time?: string): Promise<string> {
        const name = `loaded-${++loads}`;
        const cluster = new LocalCluster(bench, engine, { name, namespace: name });
        bench.api.put(`${name}/configmaps/${name}-origin`, {});
        const origin = {
            from: "archive",
            store: archived.backup.store,
            archive: "dumped",
            time,
        } as const;
        const found = await cluster.runPod("find", { origin });
        const { output } = found.exitCode === 0 ? await cluster.runPod("load", { origin }) : found;
        const second = /^loaded (\d+)/m.exec(output)?.[1];
        if (second === undefined) return /REFUSED.*/.exec(output)?.[0] ?? output;
        return Number(second) >= Math.floor(between / 1000) ? "newest" : "older";
    }

    test("for each object in turn, the newest dump is loaded or the load is refused", async () => {
        const objects = archived.objects();
        expect(objects).toHaveLength(5);
        for (const [at, path] of objects.entries()) {
            for (const content of [
                undefined,
                Buffer.alloc(0),
                withOneByteChanged(archived.read(path)),
            ]) {
                const outcome = await archived.with({ [path]: content }, load);
                // The first two objects are those of the older dump.
                expect(outcome, path).toMatch(
                    at < 2 ? /^newest$/ : /^REFUSED: .*quorum:origin\.time/,
                );
            }
        }
    });

    test("a time asks for the older dump", async () => {
        const time = new Date(between).toISOString();
        expect(await archived.with({ [archived.objects()[2]!]: undefined }, () => load(time))).toBe(
            "older",
        );
    });

    test("a changed byte raises an alarm, fails the verification and starts a dump", async () => {
        await archived.cluster.startPod("watch", { backup: archived.backup });
        await archived.until("the status", ({ receiver }) => receiver!.bases === 2);
        expect([(await archived.run("verify")).exitCode, archived.wantsBase]).toEqual([0, false]);
        const path = archived.objects()[0]!;
        await archived.with({ [path]: withOneByteChanged(archived.read(path)) }, async () => {
            expect((await archived.run("verify")).output).toContain(
                "FAILED: the archive is damaged",
            );
            await archived.until(
                "the damage",
                ({ receiver }) => !!receiver!.damage && archived.wantsBase,
            );
            expect((await archived.run("check")).output).toContain("ALARM: The archive is damaged");
            await archived.run("base");
            await archived.until("the new dump", () => !archived.wantsBase);
        });
    });
});
