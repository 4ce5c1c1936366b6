// A member's checks before its database may start (shared/member.sh). test/engines shows on pods that the engines run them.
import { execa } from "execa";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "vitest";

const MEMBER = path.resolve(import.meta.dirname, "../../components/engines/shared/member.sh");
const lab = mkdtempSync(path.join(tmpdir(), "quorum-member-"));
afterAll(() => rmSync(lab, { recursive: true }));

/** Runs the check of a disk's owner, and calls `meanwhile` while the check waits. */
async function check(disk: string, meanwhile: () => void): Promise<string> {
    const script = `log() { echo "$*"; }; OWNER=${disk}/quorum-member QUORUM_CLUSTER=orders QUORUM_MEMBER=orders-a-0
        set -euo pipefail; source ${MEMBER}; check_owner; echo started`;
    const running = execa("timeout", ["10", "bash", "-c", script], { reject: false });
    // After the report, and late enough for a second one.
    running.stdout.once("data", () => setTimeout(meanwhile, 1500));
    return (await running).stdout;
}

test.concurrent(
    "a disk that cannot be written is reported once, and the member waits for it",
    async () => {
        const disk = path.join(lab, "closed");
        const said = await check(disk, () => mkdirSync(disk));
        expect(said).toMatch(/^orders-a-0 cannot write to its disk: .*\nstarted$/);
        expect(readFileSync(path.join(disk, "quorum-member"), "utf8")).toBe("orders/orders-a-0");
    },
);

test.concurrent("another member's disk is reported once, and stays as it is", async () => {
    const disk = path.join(lab, "foreign");
    mkdirSync(disk);
    writeFileSync(path.join(disk, "quorum-member"), "orders/orders-b-0");
    const said = await check(disk, () => undefined);
    expect(said).toBe("orders-a-0 was given the disk of orders/orders-b-0: it is not started");
    expect(readFileSync(path.join(disk, "quorum-member"), "utf8")).toBe("orders/orders-b-0");
});

test.concurrent("an owner's file that a full disk has left empty locks no member out", async () => {
    const disk = path.join(lab, "was-full");
    mkdirSync(disk);
    writeFileSync(path.join(disk, "quorum-member"), "");
    expect(await check(disk, () => undefined)).toBe("started");
    expect(readFileSync(path.join(disk, "quorum-member"), "utf8")).toBe("orders/orders-a-0");
});

test.concurrent("an empty history file gives PostgreSQL's data no newer timeline", async () => {
    const wal = path.join(lab, "pgdata/pg_wal");
    mkdirSync(wal, { recursive: true });
    for (const [timeline, history] of Object.entries({ 2: "1\t0/3000000", 3: "" })) {
        writeFileSync(path.join(wal, `0000000${timeline}.history`), history);
        writeFileSync(path.join(wal, `0000000${timeline}0000000000000003`), "");
    }
    const source = path.join(MEMBER, "../../postgresql/scripts/history.sh");
    const script = `PGDATA=${lab}/pgdata; source ${source}; from_control() { echo 1; }; newest_timeline`;
    expect((await execa("bash", ["-c", script])).stdout).toBe("00000002");
});
