// MongoDB's replica set over three Kubernetes clusters, one of which loses power with its control plane.
import { execa } from "execa";
import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { processesInGroups } from "../../../../sandbox/cluster/cgroups.js";
import { SANDBOXES, stopSandbox } from "../../../../sandbox/index.js";
import { journey } from "../../../harness/pods/journey.js";
import { PER_ZONE } from "../../../harness/pods/per-zone.js";
import { mongodb } from "../../../harness/pods/subjects.js";
import { clientsInEachZone, lostHome, remoteMemberReturns } from "../../steps/per-zone.js";
import { formed } from "../../steps/stack.js";

journey(
    { ...mongodb, title: "MongoDB, cluster per zone" },
    { place: PER_ZONE, steps: [formed, clientsInEachZone, lostHome, remoteMemberReturns] },
);

test("stopped sandboxes leave no process, network, mount or disk", async () => {
    await stopSandbox();
    expect((await execa("ip", ["netns", "list"])).stdout).not.toMatch(/^(quorum|sandboxes-)/m);
    expect((await execa("ip", ["-br", "link"])).stdout).not.toMatch(/^quorum/m);
    const mounts = readFileSync("/proc/self/mounts", "utf8");
    for (const sandbox of SANDBOXES) {
        expect(processesInGroups(sandbox)).toEqual([]);
        expect(mounts).not.toContain(`${sandbox.directory}/`);
        expect(existsSync(`${sandbox.directory}/nodes`)).toBe(false);
    }
});
