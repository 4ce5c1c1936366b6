// PostgreSQL keeps the times of commits beside the rows, and only while a setting is on.
import { afterAll, expect, onTestFinished, test } from "vitest";
import { engineOf } from "../../../components/engines/index.js";
import { Archived, startStore } from "../../harness/servers/archives.js";
import { succeeded } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Server } from "../../harness/servers/servers.js";

const bench = new Bench();
afterAll(() => bench.close());

test("a restore keeps the times of commits", async () => {
    const [store, engine] = [await startStore(bench), engineOf("postgresql")];
    onTestFinished(() => void store.stop());
    const archived = await Archived.start(bench, store, engine);
    const { member } = archived;
    await member.run("ALTER SYSTEM SET track_commit_timestamp = on");
    await archived.receiver!.kill();
    await member.container.kill();
    await member.start();
    await archived.startReceiver();
    await archived.takeBase();
    await archived.write(1);
    const query = "SELECT extract(epoch FROM pg_xact_commit_timestamp(xmin)) FROM numbered";
    const original = await member.run(query, "app");
    expect(original).toMatch(/^\d+/);

    const copy = new LocalCluster(bench, engine, { name: "again", namespace: "again" });
    const origin = {
        from: "archive",
        store: archived.backup.store,
        archive: archived.cluster.spec.name,
    } as const;
    await archived.receiver!.kill();
    await member.container.kill();
    succeeded(await copy.runPod("origin", { origin }));
    const restored = await Server.member(copy, "--track_commit_timestamp=on");
    expect(await restored.run(query, "app")).toBe(original);
});
