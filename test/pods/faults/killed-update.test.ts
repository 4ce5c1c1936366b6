// The membership job of a killed update continues, and must not undo what a later update does. The test kills a real CLI with SIGKILL, on
// real pods. One engine is enough, because for all engines the cluster record names the newest plan in the same way.
// test/unit/pod/job.test.ts shows that a job checks this before each write.
import { expect, test } from "vitest";
import { zoneUp } from "../../../sandbox/index.js";
import { cutPower, eventually } from "../../harness/pods/kubernetes.js";
import { LOCAL_STORAGE } from "../../harness/pods/stack.js";
import { mysqlGroup } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";

const trial = openTrial({
    cluster: "killed",
    images: [mysqlGroup.engine],
    container: mysqlGroup.container,
    config: {
        ...mysqlGroup.config,
        engine: mysqlGroup.engine,
        image: mysqlGroup.image,
        storage: LOCAL_STORAGE,
    },
});

test("the job of a killed update retires no member that a later update has added", async () => {
    await trial.up();
    // The job of this update waits for the member in zone c, and continues when that zone has power again.
    await cutPower("c");
    const waits = `still waiting: ${trial.member("c")}`;
    await trial.killed({ primary: trial.member("b") }, async () =>
        (await trial.jobLog()).includes(waits),
    );
    const old = (await trial.jobPods()).at(-1)!;

    const later = trial.up({ replicas: 5 });
    // Wait until both jobs run.
    await eventually("the job of the later update", 120, async () => {
        return (await trial.jobPods()).at(-1) !== old;
    });
    await zoneUp("c");
    await later;

    const record = await trial.namespace.get<{ metadata: { annotations: Record<string, string> } }>(
        "endpointslice",
        "killed-write",
    );
    expect(record.metadata.annotations["quorum.dev/retired"]).toBeUndefined();
    expect(record.metadata.annotations["quorum.dev/members"]!.split(",").sort()).toEqual([
        trial.member("a"),
        trial.member("a", 1),
        trial.member("b"),
        trial.member("b", 1),
        trial.member("c"),
    ]);
    await trial.namespace.ready(5);
    expect(await trial.logOf(old)).toMatch(/REFUSED: a newer update has made another plan.*$/);
});
