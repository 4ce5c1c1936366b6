// Steps in which disks fill up, grow and hang. They need the stand-in for Google Cloud, where a disk has a size and a real file system.
// They do not prove how long a real cloud takes to grow a disk.
import { execa } from "execa";
import { expect } from "vitest";
import { GIB, MIB } from "../../../components/specification/quantity.js";
import { status } from "../../harness/pods/command.js";
import type { FaultSubject } from "../../harness/pods/faults.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { diskOf, eventually, processesOf } from "../../harness/pods/kubernetes.js";
import { sleep } from "../../harness/pods/workload.js";
import { adopted } from "./stack.js";

type DiskJourney = Journey<FaultSubject>;
type DiskStep = Step<FaultSubject>;

/** Runs a script in the folder of a member's disk. */
async function onDisk({ namespace }: Journey, member: string, script: string): Promise<void> {
    const { container, path } = diskOf((await namespace.members()).get(member)!);
    await namespace.inside(member, container, "bash", "-c", `cd ${path} || exit; ${script}`);
}

/**
 * A script that fills a disk until `left` bytes are free. For 0 it writes until the file system refuses, because a new file itself takes
 * some space. Each file takes half of the rest: on Linux 7.3, XFS refuses one allocation of nearly all free space.
 */
const fill = (left: number) =>
    `while more=$(($(df --block-size=1 --output=avail . | tail -n 1) - ${left || 16 * MIB})); ((more > 2**20)); ` +
    "do fallocate --length $((more / 2)) filler-$((++count)) || exit; done" +
    (left === 0 ? " && ! cat /dev/zero >filler-end 2>/dev/null" : "");

/** The sizes that the claims request, in the order of their names. */
const requests = ({ namespace }: Journey) =>
    namespace.kubectl("get", "pvc", "-o=jsonpath={.items[*].spec.resources.requests.storage}");

const anotherLeader = (journey: Journey, old: string, seconds: number) =>
    eventually("another leader", seconds, async () => (await journey.leader()) !== old);

const allIn = ({ subject, namespace }: DiskJourney) =>
    eventually("every member to have joined", 120, () => subject.allIn(namespace, 3));

export const grownDisk: DiskStep = {
    title: "a disk grows by itself without a restart or a failed write, and an update with a refresh keeps its size",
    run: async (journey) => {
        const { namespace } = journey;
        const [member, pods] = [await journey.leader(), await namespace.members()];
        const sizes = await namespace.diskSizes();
        const size = sizes.get(member)!;
        const storage = journey.config["storage"] as object;
        await journey.up({ storage: { ...storage, maxSize: `${size + 2}Gi` } });
        await onDisk(journey, member, fill(Math.round(0.15 * size * GIB)));
        await expect
            .poll(() => namespace.diskSizes(), { timeout: 180_000, interval: 3000 })
            .toEqual(new Map([...sizes, [member, size + 2]]));
        await onDisk(journey, member, "rm filler*");
        expect((await journey.check()).failures).toEqual([]);
        const grown = await requests(journey);
        await journey.up({ storage }, "--refresh");
        expect(await requests(journey)).toBe(grown);
        for (const [name, { metadata }] of await namespace.members()) {
            expect(metadata.uid).toBe(pods.get(name)!.metadata.uid);
        }
    },
};

const filledDisk = (what: string, left: number): DiskStep => ({
    title: `another member leads when the leader's disk is ${what}, and the status names the disk`,
    run: async (journey) => {
        const said = () => status(journey.namespace);
        const old = await journey.leader();
        await onDisk(journey, old, fill(left));
        await anotherLeader(journey, old, 90);
        await expect.poll(said, { timeout: 30_000 }).toContain(`The disk of ${old} is full`);
        await sleep(1000);
        await journey.acceptsWrites();
        await sleep(1500);
        expect((await journey.acceptsWrites()).failures).toEqual([]);
        await onDisk(journey, old, "rm filler*");
        await journey.ready();
        await allIn(journey);
        await expect.poll(said, { timeout: 60_000 }).not.toContain("full");
    },
});

export const fullDisk = filledDisk("completely full", 0);
export const nearlyFullDisk = filledDisk("nearly full", 100 * MIB);

/**
 * Shell script that freezes a file system several times, for some seconds each time. Meanwhile every write waits. The shell keeps the disk
 * open even if the member stops, and unfreezes it even if this process is killed.
 */
const HANG = `exec 3<"$0"
for ((i = 0; i < $1; i++)); do
    fsfreeze --freeze /proc/self/fd/3; sleep "$2"; fsfreeze --unfreeze /proc/self/fd/3
done`;

async function hang(journey: DiskJourney, member: string, times: number, seconds: number) {
    const pod = (await journey.namespace.members()).get(member)!;
    const [pid] = await processesOf(pod, journey.subject.process);
    const folder = `/proc/${pid}/root${diskOf(pod).path}`;
    await execa("bash", ["-c", HANG, folder, `${times}`, `${seconds}`], { detached: true });
}

const frozenDisk = (what: string, times: number, seconds: number): DiskStep => ({
    title: `no acknowledged write is lost when the leader's disk ${what}`,
    run: async (journey) => {
        await hang(journey, await journey.leader(), times, seconds);
        await journey.acceptsWrites();
        await allIn(journey);
    },
});

export const hangingDisk = frozenDisk("hangs for 15 s", 1, 15);
export const slowDisk = frozenDisk("delays every write by 0.2 s", 75, 0.2);

export const deletedOnHangingDisk: DiskStep = {
    title: "another member leads when the leader's disk hangs for 90 s and its pod is deleted by force",
    run: async (journey) => {
        const old = await journey.leader();
        const hanging = hang(journey, old, 1, 90);
        await sleep(2000);
        await journey.namespace.kubectl("delete", "pod", `${old}-0`, "--force", "--grace-period=0");
        // The sandbox cannot stop while a disk hangs.
        await anotherLeader(journey, old, 60).finally(() => hanging);
        expect((await journey.acceptsWrites()).longestGap).toBeLessThan(80_000);
        await allIn(journey);
    },
};

export const adoptedDisks: DiskStep = {
    title: "`pulumi destroy` keeps the disks and the passwords, and a new stack adopts each disk with its size",
    run: async (journey, context) => {
        const before = await requests(journey);
        await adopted.run(journey, context);
        expect(await requests(journey)).toBe(before);
    },
};
