// Faults of disks under load: the disk of a member is full, slow, or does not respond. The tests run on the stand-in for Google Cloud,
// where disks have a size. Their file systems are real.
import { execa } from "execa";
import { describe, expect, test } from "vitest";
import { kubectl } from "../../../sandbox/index.js";
import { status } from "../../harness/pods/command.js";
import type { FaultSubject } from "../../harness/pods/faults.js";
import { openGoogleStack } from "../../harness/pods/gke.js";
import { eventually, processesOf } from "../../harness/pods/kubernetes.js";
import { mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { sleep, type Report } from "../../harness/pods/workload.js";

interface FullSubject extends FaultSubject {
    readonly disk: string;
}

/**
 * Shell script that freezes a file system several times, for some seconds each time. Meanwhile every write waits. The shell keeps the disk
 * open even if the member stops, and unfreezes it even if this process is killed.
 */
const HANG = `exec 3<"$0"
for ((i = 0; i < $1; i++)); do
    fsfreeze --freeze /proc/self/fd/3; sleep "$2"; fsfreeze --unfreeze /proc/self/fd/3
done`;

const SUBJECTS: readonly FullSubject[] = [
    { ...postgresql, disk: "/quorum/data" },
    { ...mysqlGroup, disk: "/var/lib/mysql" },
];

const told = ({ acknowledged, failed, lost, longestGap, failures }: Report & { lost: number[] }) =>
    `${acknowledged} writes acknowledged, ${failed} failed, ${lost.length} lost, ` +
    `longest gap ${(longestGap / 1000).toFixed(1)} s; ${failures.join("; ")}`;

describe.each(SUBJECTS)("$title", (subject) => {
    const { container, disk } = subject;
    const google = openGoogleStack(subject);
    const { namespace } = google;

    const shell = (member: string, script: string) =>
        kubectl([
            ...["-n", namespace.name, "exec", `${member}-0`, "-c", container, "--"],
            ...["bash", "-c", script],
        ]);
    /**
     * Fills a disk until `left` bytes are free. For 0 it writes until the file system refuses, because a new file itself takes some space.
     * Each file takes half of the rest: on Linux 7.3, XFS refuses one allocation of nearly all free space.
     */
    const fill = (member: string, left: number) =>
        shell(
            member,
            `cd ${disk}; while more=$(($(df --block-size=1 --output=avail . | tail -n 1) - ${left || 2 ** 24})); ((more > 2**20)); ` +
                "do fallocate --length $((more / 2)) filler-$((++count)) || exit; done" +
                (left === 0 ? " && ! cat /dev/zero >filler-end 2>/dev/null" : ""),
        );
    const hang = async (member: string, times: number, seconds: number) => {
        const pod = (await namespace.members()).get(member)!;
        const [pid] = await processesOf(pod, subject.process);
        const folder = `/proc/${pid}/root${disk}`;
        await execa("bash", ["-c", HANG, folder, String(times), String(seconds)], {
            detached: true,
        });
    };
    const leading = () => subject.leader(namespace);
    const said = () => status(namespace);

    test("a stack creates a cluster with three members", async () => {
        await google.up();
        await namespace.ready(3);
        await google.prepare();
    });

    test.each([
        ["nearly full", 100 * 2 ** 20],
        ["completely full", 0],
    ])("another member leads when the leader's disk is %s", async (_, left) => {
        const old = await leading();
        const report = await google.under(async () => {
            await fill(old, left);
            await eventually("another leader", 90, async () => (await leading()) !== old);
        });
        console.log(`${subject.title}, ${left} bytes left: ${told(report)}`);
        expect(report.lost).toEqual([]);
        expect(await google.under(() => Promise.resolve())).toMatchObject({
            failed: 0,
            lost: [],
        });
        await expect.poll(said, { timeout: 30_000 }).toContain(`The disk of ${old} is full`);
        await shell(old, `rm ${disk}/filler*`);
        await namespace.ready(3);
        await eventually("every member to have joined", 120, () => subject.allIn(namespace, 3));
        await eventually(
            "the status to report no full disk",
            60,
            async () => !(await said()).includes("full"),
        );
    });

    test.each([
        ["hangs for 15 s", 1, 15],
        ["delays every write by 0.2 s", 75, 0.2],
    ])("no acknowledged write is lost when the leader's disk %s", async (what, times, seconds) => {
        const report = await google.under(async () => hang(await leading(), times, seconds));
        console.log(`${subject.title}, a disk that ${what}: ${told(report)}`);
        expect(report.lost).toEqual([]);
        await eventually("every member to have joined", 120, () => subject.allIn(namespace, 3));
        await namespace.ready(3);
    });

    test("another member leads when the leader's disk hangs for 90 s and its pod is deleted by force", async () => {
        const old = await leading();
        const report = await google.under(async () => {
            const hanging = hang(old, 1, 90);
            await sleep(2000);
            await kubectl([
                ...["-n", namespace.name, "delete", "pod", `${old}-0`],
                ...["--force", "--grace-period=0"],
            ]);
            const moved = eventually("another leader", 60, async () => (await leading()) !== old);
            // The sandbox cannot stop while a disk hangs.
            await moved.finally(() => hanging);
        });
        console.log(`${subject.title}, a pod deleted by force: ${told(report)}`);
        expect(report.lost).toEqual([]);
        expect(report.longestGap).toBeLessThan(80_000);
        await eventually("every member to have joined", 120, () => subject.allIn(namespace, 3));
        await namespace.ready(3);
    });
});
