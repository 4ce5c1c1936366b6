// The command `quorum` and the call `health`, as the installed package has them. The API server is an imitation.
import { execa } from "execa";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { expect, inject, test } from "vitest";
import type * as automation from "../../automation/index.js";
import { ApiServer } from "../unit/cli/api-server.js";

test.each(["quorum", "kubectl-quorum"])("the package's %s prints the status", async (name) => {
    const folder = join(inject("installation"), "node_modules/@quorum-db/quorum");
    const { bin } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as {
        bin: Record<string, string>;
    };
    const env = { KUBECONFIG: (await ApiServer.start()).kubeconfig };
    const { stdout } = await execa(join(folder, bin[name]!), ["status"], { env });
    expect(stdout).toMatch(/^Accepts writes +yes/);
});

test("@quorum-db/quorum/automation judges a running database", async () => {
    const required = createRequire(join(inject("installation"), "service.js"));
    const { health } = required("@quorum-db/quorum/automation") as typeof automation;
    const api = await ApiServer.start();
    expect(await health({ name: "orders", namespace: "shop" }, api)).toEqual(api.scene.status);
});
