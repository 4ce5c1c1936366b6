// The space of a member's disk.
import { expect, test, vi } from "vitest";
import { spaceOf } from "../../../components/pod/agent/disk.js";

// An ext4 disk that reserves 5 % for root. `df` shows 855 blocks used, 95 available, and 90 %.
vi.mock("node:fs/promises", () => ({
    statfs: () => Promise.resolve({ bsize: 4096, blocks: 1000, bfree: 145, bavail: 95 }),
}));

test("blocks that the file system reserves are neither free nor used, as in df", async () => {
    expect(await spaceOf("/data")).toEqual({ free: 95 * 4096, size: 950 * 4096 });
});
