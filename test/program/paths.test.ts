// The dependencies in Pulumi's state, where Pulumi's engine has limits.
import { expect, test } from "vitest";
import { dependsOnTransitively, runProgram, valueAt } from "../../sandbox/pulumi-engine/index.js";
import { errorsOf, kindAndName, named } from "./registered.js";

// After a refused deletion, Pulumi walks every path of dependencies. Too many of them make the destroy of a protected database hang.
test("few paths of dependencies begin at the protection of five members", async () => {
    const config = { name: "orders", engine: "mysql", zones: '["a","b","c"]', replicas: "5" };
    const result = await runProgram({ config, preview: true });
    const paths = new Map<string, number>();
    for (const { urn, dependencies } of result.resources)
        paths.set(
            urn,
            dependencies.reduce((sum, each) => sum + paths.get(each)!, 1),
        );
    // 32 million took minutes.
    expect(paths.get(named(result, "Protection database").urn)).toBeLessThan(1_000_000);
});

// With more such resources, `pulumi up --target` after a change of the files leaves a state that Pulumi refuses.
test("only the reports depend on files directly, and every pod waits for all files", async () => {
    const config = {
        name: "orders",
        engine: "postgresql",
        zones: '["a","b","c"]',
        addons: '["pooler"]',
    };
    const result = await runProgram({ config, preview: true });
    expect(errorsOf(result)).toEqual([]);
    const files = result.resources.filter(
        ({ inputs }) =>
            valueAt(inputs, 'metadata.labels["app.kubernetes.io/component"]') === "files",
    );
    const direct = result.resources.filter(({ dependencies }) =>
        files.some(({ urn }) => dependencies.includes(urn)),
    );
    expect(direct.map(kindAndName)).toEqual(["ConfigMap database-reports", "Protection database"]);
    const withPods = result.resources.filter(({ type }) =>
        /:(StatefulSet|Deployment|Job|CronJob)$/.test(type),
    );
    for (const each of withPods)
        for (const set of files)
            expect(dependsOnTransitively(result, each.urn, set.urn), kindAndName(each)).toBe(true);
});
