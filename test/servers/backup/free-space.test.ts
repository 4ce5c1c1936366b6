// The free space that a job finds after it has deleted the files of an earlier attempt, on a real XFS.
import { execa } from "execa";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { spaceOf } from "../../../components/pod/agent/disk.js";
import type { WorkContext } from "../../../components/pod/backup/context.js";
import { LOCAL_FILES } from "../../../components/pod/backup/files.js";
import { hasRoom, needRoom } from "../../../components/pod/backup/room.js";
import { SYSTEM_CLOCK } from "../../../components/pod/wait.js";
import { MIB } from "../../../components/specification/quantity.js";
import { ensurePackages } from "../../../sandbox/packages.js";
import { IS_SOAK } from "../../harness/depth.js";

const ROUNDS = IS_SOAK ? 5 : 2;
const FILES = 200;
const folder = mkdtempSync(join(tmpdir(), "quorum-xfs-"));
const [image, disk] = [join(folder, "image"), join(folder, "disk")];
const attempt = join(disk, "attempt");
const context = {
    pod: { clock: SYSTEM_CLOCK },
    files: LOCAL_FILES,
    folder: disk,
} as unknown as WorkContext;
/** Nearly all bytes of the empty disk. */
let whole: number;

/** Fills more than half of the disk, and deletes these files. */
async function abandonAttempt(): Promise<void> {
    mkdirSync(attempt);
    for (let file = 0; file < FILES; file++)
        writeFileSync(join(attempt, `${file}`), Buffer.alloc(MIB));
    await execa("sync", ["--file-system", disk]);
    rmSync(attempt, { recursive: true });
}

beforeAll(async () => {
    await ensurePackages();
    mkdirSync(disk);
    await execa("truncate", ["--size=400M", image]);
    await execa("mkfs.xfs", ["-q", image]);
    await execa("mount", ["--options", "loop", image, disk]);
    whole = (await spaceOf(disk)).free - MIB;
});
afterAll(async () => {
    await execa("umount", [disk], { reject: false });
    rmSync(folder, { recursive: true });
});

test("a restore that needs the whole disk is accepted after an earlier attempt", async () => {
    for (let round = 0; round < ROUNDS; round++) {
        await abandonAttempt();
        await needRoom(context, whole, "quorum:storage.size");
    }
});

test("a migration has the whole disk after an earlier attempt, and no more", async () => {
    for (let round = 0; round < ROUNDS; round++) {
        await abandonAttempt();
        expect(await hasRoom(SYSTEM_CLOCK, disk, whole)).toBe(true);
    }
    expect(await hasRoom(SYSTEM_CLOCK, disk, whole + 2 * MIB)).toBe(false);
});

test("a restore that is larger than the disk is refused, with the key", async () => {
    await expect(needRoom(context, 500 * MIB, "quorum:storage.size")).rejects.toThrow(
        /^the restore needs at least 5\d\d.* and the disk has 3\d\d.*: raise quorum:storage.size$/,
    );
});
