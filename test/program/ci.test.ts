// The comment of examples/ci about an update of a running cluster. ci-cli.test.ts shows that the CLI prints previews in this form.
import { expect, test } from "vitest";
import { commentOf } from "../../examples/ci/comment.js";
import { runProgram } from "../../sandbox/pulumi-engine/index.js";
import { effectiveSteps, planBetween } from "../../sandbox/pulumi-engine/plan.js";

test("the consequences for the data come first, and the resources are folded away", async () => {
    const config = { name: "orders", engine: "mysql", zones: '["a","b","c"]' };
    const running = await runProgram({ config });
    const wanted = await runProgram({
        config: { ...config, replicas: "5" },
        preview: true,
        previous: running,
    });
    const comment = commentOf("prod", {
        steps: effectiveSteps(planBetween(running, wanted)).map(({ operation, urn }) => ({
            op: operation,
            urn,
        })),
        diagnostics: wanted.messages.map(({ severity, text }) => ({
            severity,
            message: `${severity}: ${text}`,
        })),
    });
    const [title, counts, first, second, ...rest] = comment.split("\n\n");
    expect(title).toBe("### Database: `prod`");
    expect(counts).toMatch(/^\d+ update, \d+ create|^\d+ create, \d+ update/);
    expect(first).toContain("orders-a-1 joins in zone a, and copies the data");
    expect(second).toContain("orders-b-1 joins in zone b");
    expect(rest.join("\n\n")).toContain("create StatefulSet database-a-1\n");
});
