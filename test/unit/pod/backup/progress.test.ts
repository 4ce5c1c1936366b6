// The progress of a base backup and of a restore, in the log and in the archive's status.
import { symlinkSync } from "node:fs";
import { expect, test } from "vitest";
import { currentStatus, type TaskContext } from "../../../../components/pod/backup/context.js";
import { LOCAL_FILES } from "../../../../components/pod/backup/files.js";
import { withBaseProgress, withProgress } from "../../../../components/pod/backup/progress.js";
import { Scene } from "../scene.js";
import { contextOf } from "./context.js";

const MIB = 2 ** 20;

/** A pod whose disk gets 1 MiB each second, for the first minute. */
function copying() {
    const scene = new Scene();
    scene.api.put("configmaps", "orders-backup", { data: {} });
    const sizeOf = () => Promise.resolve(Math.min(60, scene.clock.now()) * MIB);
    const task = { cluster: scene.pod.cluster, backup: { store: { bucket: "b" } } };
    const context = contextOf(scene, { task, recordId: "1", files: { ...LOCAL_FILES, sizeOf } });
    return { scene, context, taking: async () => (await currentStatus(context)).taking! };
}

const copy =
    (seconds: number) =>
    async ({ pod }: TaskContext) => {
        pod.log("copy the data");
        await pod.clock.sleep(seconds);
        pod.log("done");
    };

test("long work repeats its step with the bytes so far, and its own line stays the last one", async () => {
    const { scene, context } = copying();
    await withProgress(context, copy(45));
    await scene.clock.sleep(60);
    expect(scene.lines).toEqual([
        "copy the data",
        "copy the data (20.0 MiB on the disk after 20 s)",
        "copy the data (40.0 MiB on the disk after 40 s)",
        "done",
    ]);
});

test("the status has the time of a base backup's last advance, and its end", async () => {
    const { scene, context, taking } = copying();
    const ended = withBaseProgress(context, copy(500));
    await scene.clock.sleep(300);
    const { since, at, step } = await taking();
    expect([(at - since) / 1e6, step]).toEqual([60, "copy the data (60.0 MiB on the disk)"]);
    await ended;
    expect((await taking()).step).toBeUndefined();
});

test("the status counts the attempts that have had no end", async () => {
    const { scene, context, taking } = copying();
    for (const killed of [0, 1, 2]) {
        void withBaseProgress(context, () => new Promise(() => undefined));
        await scene.clock.sleep(1);
        expect(await taking()).toMatchObject({ killed });
    }
});

test("real files are measured without their links, and their packing is counted", async () => {
    const scene = new Scene().mount("disk", { "a/b": "x".repeat(MIB) });
    let last: number[] = [];
    await LOCAL_FILES.pack(
        scene.folder("disk"),
        async (packed) => {
            await Array.fromAsync(packed);
        },
        (...progress) => (last = progress),
    );
    expect(last.map((bytes) => Math.round(bytes / MIB))).toEqual([1, 1]);
    symlinkSync(scene.folder("disk"), `${scene.folder("disk")}/loop`);
    expect(Math.round((await LOCAL_FILES.sizeOf(scene.folder("disk"))) / MIB)).toBe(1);
});
