// `make verify` uses the sandbox like any other Kubernetes cluster: through kubectl, with a client in a pod. The journeys have its other
// promises, test/servers/verify.test.ts its operations, and ../gke/verify.test.ts the interruptions, whose code both commands share.
import { expect, test } from "vitest";
import { onSandbox, passes } from "../../../harness/pods/verify.js";

test("a promise is kept, the page reports it, and the cluster is unchanged afterwards", async () => {
    const { output, page } = await passes(onSandbox("postgresql"), "ONLY=is formed");
    // The removal counts, too.
    expect(output).toMatch(/\n2 passed, 0 failed$/);
    expect(page).toContain("a cluster is formed");
});
