// The alerts about disks, as in alerts.test.ts. The tests run on the stand-in for Google Cloud, where disks have a size and can grow. Their
// file systems are real. The engine is MongoDB, because growing-disks.test.ts has the other two.
import { expect, test } from "vitest";
import { DISK } from "../../../components/engines/mongodb/pod/plans.js";
import { startCloud, stopCloud } from "../../../sandbox/cluster/cloud.js";
import { sandboxesOnCloud } from "../../../sandbox/cluster/marks.js";
import { ensureSandbox, imageFor, ON_CLOUD } from "../../../sandbox/index.js";
import { installPrometheus } from "../../../sandbox/monitoring/prometheus.js";
import { MEMBERS, MONGODB, openGoogleStack } from "../../harness/pods/gke.js";
import { Monitor } from "../../harness/pods/monitoring.js";

const google = openGoogleStack(MONGODB);
const { namespace } = google;
const monitor = new Monitor(namespace.name);
const member = MEMBERS[1]!;

const up = (storage: object) =>
    google.up({
        addons: ["monitoring"],
        monitoring: { image: imageFor("mongodb-monitoring") },
        storage,
    });

/** Adds a file to the member's disk, until this share of it is used. */
async function fill(share: number): Promise<void> {
    const inside = (...command: string[]) => namespace.inside(member, "mongodb", ...command);
    const df = await inside("df", "--block-size=1", "--output=used,avail", DISK);
    const [used, free] = df.match(/\d+/g)!.map(Number) as [number, number];
    const bytes = Math.round(share * (used + free) - used);
    await inside("fallocate", `--length=${bytes}`, `${DISK}/filler-${Date.now()}`);
}

test("a cluster that is created with the add-on raises no alert, and its dashboard has data", async () => {
    await ensureSandbox(["mongodb", "monitoring", "mongodb-monitoring"], undefined, ON_CLOUD);
    await installPrometheus({ isHurried: true });
    await up({ size: "10Gi" });
    await monitor.start();
    await monitor.scrapes(6);
    await monitor.quiet();
    // A rate needs two scrapes.
    await expect
        .poll(async () => (await monitor.askDashboard(namespace)).empty, {
            timeout: 60_000,
            interval: 5000,
        })
        .toEqual([]);
});

test("a disk that fills up raises its alerts, and a larger size ends them", () =>
    monitor.raises([`QuorumDiskFilling ${member}`, `QuorumDiskNearlyFull ${member}`], {
        cause: () => fill(0.92),
        remedy: () => up({ size: "15Gi" }),
    }));

test("data near the limit raises its alert, and a higher limit ends it", async () => {
    await up({ size: "15Gi", maxSize: "16Gi" });
    await monitor.raises([`QuorumDiskLimitNear ${member}`], {
        cause: () => fill(0.78),
        remedy: () => up({ size: "15Gi", maxSize: "30Gi" }),
    });
});

test("a growth that the cloud does not carry out raises its alert, until the cloud is back", async () => {
    const before = await google.sizeOf(member);
    await monitor.raises([`QuorumDiskGrowthHangs ${member}`], {
        // The cloud's process has the storage driver. The machines and their disks go on without it.
        cause: () => stopCloud().then(() => fill(0.85)),
        remedy: () => startCloud(sandboxesOnCloud()),
    });
    expect(await google.sizeOf(member)).toBeGreaterThan(before + 3);
    await monitor.quiet();
});
