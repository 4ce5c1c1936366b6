// The lock between runs of the command line.
import { existsSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { removeFolderOf, withLock } from "../../lock.js";

test("the folder of a lock is removed only while nobody holds the lock", async () => {
    const folder = mkdtempSync(join(tmpdir(), "quorum-lock-"));
    const file = join(folder, "lock");
    const remains = () => {
        removeFolderOf(file);
        return existsSync(folder);
    };
    const whileHeld = () => withLock(file, () => Promise.resolve(remains()));
    expect([await whileHeld(), remains(), remains()]).toEqual([true, false, false]);
    expect([await whileHeld(), remains()]).toEqual([true, false]);
});
