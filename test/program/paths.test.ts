// After a refused deletion, Pulumi walks every path of dependencies. Too many of them make the destroy of a protected database hang.
import { expect, test } from "vitest";
import { runProgram } from "../../sandbox/pulumi-engine/index.js";
import { named } from "./registered.js";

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
