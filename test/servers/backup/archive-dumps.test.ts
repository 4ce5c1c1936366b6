// What the engines with dumps share, on a real store with encryption. No database runs: the dump is a file with the time of its start.
// test/unit/pod/backup/harms.test.ts harms every object in turn.
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { Archived, KEY, startStore, withOneByteChanged } from "../../harness/servers/archives.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";

/** Only the image of the tools' container is PostgreSQL's. */
const engine = { ...postgresql, folder: join(import.meta.dirname, "time-dumper") };

const bench = new Bench();
let archived: Archived;
let [between, loads] = [0, 0];

beforeAll(async () => {
    const cluster = new LocalCluster(bench, engine, { name: "dumped" });
    archived = new Archived(cluster, await startStore(bench), KEY);
    expect(await archived.run("base")).toMatchObject({ exitCode: 0 });
    between = Date.now();
    expect(await archived.run("base")).toMatchObject({ exitCode: 0 });
});
afterAll(() => bench.close());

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

test("the newest dump is loaded, and refused with a changed byte", async () => {
    expect(await load()).toBe("newest");
    const path = archived.objects()[2]!;
    const changes = { [path]: withOneByteChanged(archived.read(path)) };
    expect(await archived.with(changes, load)).toMatch(/^REFUSED: .*quorum:origin\.time/);
});

test("a time asks for the older dump", async () => {
    const time = new Date(between).toISOString();
    expect(await archived.with({ [archived.objects()[2]!]: undefined }, () => load(time))).toBe(
        "older",
    );
});

test("a changed byte raises an alarm, fails the verification and starts a dump", async () => {
    const watch = () => archived.cluster.startPod("watch", { backup: archived.backup });
    const first = await watch();
    await archived.until("the status", ({ receiver }) => receiver!.bases === 2);
    expect([(await archived.run("verify")).exitCode, archived.wantsBase]).toEqual([0, false]);
    // Its next round would begin after 30 s.
    await first.kill();
    const path = archived.objects()[0]!;
    await archived.with({ [path]: withOneByteChanged(archived.read(path)) }, async () => {
        expect((await archived.run("verify")).output).toContain("FAILED: the archive is damaged");
        await watch();
        await archived.until(
            "the damage",
            ({ receiver }) => !!receiver!.damage && archived.wantsBase,
        );
        expect((await archived.run("check")).output).toContain("ALARM: The archive is damaged");
        await archived.run("base");
        await archived.until("the new dump", () => !archived.wantsBase);
    });
});
