// Time limits include the download of images. The sandbox has its images on the nodes, so no test with pods would notice a short one.
import { expect, test } from "vitest";
import { vendorFacts } from "../../sandbox/images/vendor.js";
import { runProgram, valueAt } from "../../sandbox/pulumi-engine/index.js";
import { kindAndName } from "./registered.js";

test("every Job and Deployment has time to pull the largest image at 5 Mbit/s", async () => {
    const config = {
        ...{ name: "orders", engine: "postgresql", zones: '["a"]', replicas: "1" },
        addons: '["backup","kine","pooler"]',
        backup: JSON.stringify({ store: { bucket: "backups", secret: "default/store" } }),
        storage: JSON.stringify({ driver: "local", nodes: { a: ["one"] } }),
    };
    const { resources } = await runProgram({ config, preview: true });
    const workloads = resources.filter(({ type }) => /:(Job|Deployment)$/.test(type));
    const needed = (vendorFacts("yugabytedb").megabytes! * 8) / 5;
    const short = workloads.filter(
        ({ inputs }) =>
            Number(
                valueAt(inputs, "spec.activeDeadlineSeconds") ??
                    valueAt(inputs, "spec.progressDeadlineSeconds") ??
                    0,
            ) < needed,
    );
    expect(workloads.length).toBeGreaterThan(10);
    expect(short.map(kindAndName)).toEqual([]);
});
