// Archives that the real programs of released commits have written. test/unit/pod/backup/harms.test.ts harms one of format 1.
import { execa } from "execa";
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { Engine } from "../../../components/engines/engine.js";
import { mongodb } from "../../../components/engines/mongodb/mongodb.js";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { PLAN_FILE } from "../../../components/pod/plans.js";
import { PATHS } from "../../../components/pod/paths.js";
import { programDirectory } from "../../../sandbox/places.js";
import { FORMAT_1, FORMAT_2, type Release } from "../../harness/pods/releases.js";
import { Archived, KEY, type ObjectStore, startStore } from "../../harness/servers/archives.js";
import { Bench } from "../../harness/servers/pods.js";
import { instant } from "../../harness/servers/waiting.js";

const bench = new Bench();
let store: ObjectStore;
beforeAll(async () => void (store = await startStore(bench)));
afterAll(() => bench.close());

/** Pods that start during `work` run the release's backup program. */
async function withProgramOf<T>(release: Release, engine: Engine, work: () => Promise<T>) {
    const folder = release === FORMAT_1 ? "archive" : "pod/backup";
    const cwd = bench.newFolder();
    await execa({ cwd: programDirectory })`git archive ${release.commit} components`.pipe({
        cwd,
    })`tar -x`;
    symlinkSync(join(programDirectory, "node_modules"), join(cwd, "node_modules"));
    const source = join(cwd, "components/engines", engine.name, folder);
    const start = bench.start.bind(bench);
    const spy = vi.spyOn(bench, "start").mockImplementation(({ mounts, env, ...plan }) => {
        // Those releases have the plan in a variable.
        const file = env?.["QUORUM_ARCHIVE"] && join(mounts[PATHS.plan]!, PLAN_FILE);
        const task = file && readFileSync(file, "utf8").replace('"settings":', '"permanent":{},$&');
        const own = task
            ? { ...mounts, [PATHS.program]: bench.bundle("backup", source) }
            : { [PATHS.certificates]: bench.certificates("client"), ...mounts };
        return start({ ...plan, mounts: own, env: { ...env, ...(task && { QUORUM_TASK: task }) } });
    });
    return work().finally(() => spy.mockRestore());
}

test.each([
    { release: FORMAT_1, engine: postgresql },
    // Format 1 has not recorded this setting.
    { release: FORMAT_1, engine: mysql, settings: { innodb_ft_min_token_size: "2" } },
    { release: FORMAT_2, engine: postgresql, key: KEY },
])(
    "an archive of $engine.name by $release.commit is restored, continued without a gap, and expires",
    async ({ release, engine, key, settings }) => {
        const archived = await withProgramOf(release, engine, async () => {
            const started = await Archived.start(bench, store, engine, key, { settings });
            await started.until("the log to begin", () => started.wantsBase);
            expect(await started.run("base")).toMatchObject({ exitCode: 0 });
            await started.until("the base backup", ({ receiver }) => receiver!.isAnchored);
            return started;
        });
        await archived.insert(1);
        const time = await instant();
        await archived.write(2);
        expect(await archived.restore({ time })).toMatchObject({ answer: "1" });

        const [earlier, { ranges }] = [archived.receiver!, archived.status.receiver!];
        const old = archived.objects().filter((path) => !path.startsWith("index/"));
        // In this bench, two receivers with metrics would need the same port.
        if (release !== FORMAT_1) await earlier.kill();
        await archived.startReceiver();
        await archived.write(3);
        await earlier.kill();
        await archived.write(4);
        await archived.until("an audit", ({ receiver }) => receiver!.checked !== undefined);
        const { lastGap, damage, ...status } = archived.status.receiver!;
        expect([lastGap, damage]).toEqual([undefined, undefined]);
        expect(status).toMatchObject({ isAnchored: true, ranges: [{ from: ranges[0]!.from }] });
        expect(await archived.restore()).toMatchObject({ answer: "1,2,3,4" });

        // Expiry is the same for all engines.
        if (engine === postgresql) {
            archived.backup = { ...archived.backup, keepDays: 0 };
            for (let bases = 0; bases < 2; bases++) await archived.takeBase();
            expect(archived.objects().filter((path) => old.includes(path))).toEqual([]);
        }
        await archived.stop();
    },
);

test("a dump of MongoDB in format 1 is restored, with its users", async () => {
    // The release expects the replica set to have the cluster's name.
    const archived = await Archived.start(bench, store, mongodb, undefined, { name: "bench" });
    await archived.receiver!.kill();
    await archived.insert(1);
    await archived.member.run('db.createUser({ user: "reader", pwd: "x", roles: [] })', "app");
    const dumped = await withProgramOf(FORMAT_1, mongodb, () => archived.run("base"));
    expect(dumped).toMatchObject({ exitCode: 0 });
    const query =
        '[db.numbered.distinct("_id"), db.getUsers().users.map(({ user }) => user)].join()';
    expect(await archived.restore({}, query)).toMatchObject({ answer: "1,app,reader" });
});
