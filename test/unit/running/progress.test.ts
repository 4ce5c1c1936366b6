// The lines of a job's log that an update shows, and the member that each line is about. test/pods/platforms/existing/tenants.test.ts shows that the
// log is read from a real pod.
import { expect, test } from "vitest";
import { memberIn, obstacleOf, progressIn } from "../../../components/running/progress.js";

test("an update shows the job's sentences without their time, and no output of other programs", () => {
    const log = [
        "12:00:01 == form the cluster on orders-a-0",
        "mysql: [Warning] something about passwords",
        "12:00:09 node 4: 33 replicas left to move",
        "",
    ];
    expect(progressIn(log.join("\n"))).toEqual([
        "form the cluster on orders-a-0",
        "node 4: 33 replicas left to move",
    ]);
});

test("a line is about the first member that it names, and not about one whose name is only the beginning of that name", () => {
    const members = [{ name: "orders-a-1" }, { name: "orders-a-10" }, { name: "orders-b-0" }];
    expect(memberIn("orders-a-10 is seeded from orders-b-0", members)?.name).toBe("orders-a-10");
    expect(memberIn("still waiting: orders-b-0 has not joined", members)?.name).toBe("orders-b-0");
    expect(memberIn("settings: {}", members)).toBeUndefined();
});

test("a job's pod that does not start is explained, and one that is starting is not", () => {
    const waiting = (reason: string) => ({
        status: {
            initContainerStatuses: [{ image: "rclone:none", state: { waiting: { reason } } }],
        },
    });
    const refused = { reason: "Unschedulable", message: "1 Insufficient memory" };
    expect(obstacleOf({ status: { conditions: [refused] } })).toBe(
        "no node takes the job's pod: 1 Insufficient memory",
    );
    expect(obstacleOf(waiting("ImagePullBackOff"))).toBe(
        "the job's pod cannot pull image rclone:none: correct its name, or set quorum:pod.imagePullSecrets",
    );
    expect(obstacleOf(waiting("PodInitializing"))).toBeUndefined();
});
