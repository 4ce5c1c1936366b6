// The messages of an update about pods that Kubernetes refuses. The text around the reason is that of Kubernetes' controllers
// (stateful_pod_control.go, controller_utils.go). test/pods/steps/interruptions.ts shows that events are read while an update waits.
import { expect, test } from "vitest";
import { newPulls, newRefusals } from "../../../components/running/refused-pods.js";

const event = (uid: string, kind: string, name: string, message: string, count = 1) => ({
    metadata: { uid },
    involvedObject: { kind, name },
    reason: "FailedCreate",
    message,
    count,
});
const QUOTA = "exceeded quota: team, requested: pods=1, used: pods=3, limited: pods=3";
const job = (count: number) =>
    event(
        "1",
        "Job",
        "database-membership",
        `Error creating: pods "database-membership-" is forbidden: ${QUOTA}`,
        count,
    );
const member = event(
    "2",
    "StatefulSet",
    "orders-a-0",
    `create Pod orders-a-0-0 in StatefulSet orders-a-0 failed error: pods "orders-a-0-0" is forbidden: ${QUOTA}`,
);
const policy = event(
    "3",
    "Job",
    "database-certificates",
    'Error creating: admission webhook "validate.kyverno.svc-fail" denied the request: no',
);

test("the reason comes without the controller's text around it", () => {
    expect(newRefusals([job(1), member, policy], [])).toEqual([
        {
            object: "Job database-membership",
            refusal: `creates no pod for Job database-membership: ${QUOTA}`,
        },
        {
            object: "StatefulSet orders-a-0",
            refusal: `creates no pod for StatefulSet orders-a-0: ${QUOTA}`,
        },
        {
            object: "Job database-certificates",
            refusal:
                'creates no pod for Job database-certificates: admission webhook "validate.kyverno.svc-fail" denied the request: no',
        },
    ]);
});

test("a refusal from before the update is reported only when it happens again", () => {
    expect(newRefusals([job(2), member], [job(2), member])).toEqual([]);
    expect(newRefusals([job(3), member], [job(2), member])).toHaveLength(1);
});

test("an image that cannot be pulled is reported, and other warnings are not", () => {
    const image = "docker.io/library/mysql:9.7.9";
    const said = `Failed to pull image "mysql:9.7.9": rpc error: code = NotFound desc = failed to pull and unpack image "${image}": failed to resolve reference "${image}": ${image}: not found`;
    const failed = { ...event("4", "Pod", "orders-a-0-0", said), reason: "Failed" };
    const unhealthy = {
        ...event("5", "Pod", "orders-a-0-0", "Readiness probe failed: no"),
        reason: "Unhealthy",
    };
    expect(newRefusals([failed, unhealthy], [])).toEqual([
        {
            object: "Pod orders-a-0-0",
            refusal: "cannot pull image mysql:9.7.9 for Pod orders-a-0-0: not found",
        },
    ]);
});

test("an image is named when its download begins in this update", () => {
    const [earlier, now] = ["mysql:9.7.1", "mysql:9.7.4"].map((image) =>
        event(image, "Pod", "orders-a-0-0", `Pulling image "${image}"`),
    );
    expect(newPulls([earlier!, now!, member], [earlier!])).toEqual(["mysql:9.7.4"]);
});
