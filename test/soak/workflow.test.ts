// The jobs of the public workflow that test/pods/platforms/laptop/workflow.test.ts leaves out.
import { afterAll, test } from "vitest";
import { stopSandbox } from "../../sandbox/index.js";
import {
    KINE_CONTEXT,
    kineOutput,
    startKubernetesOnKine,
    stopKubernetesOnKine,
} from "../../sandbox/kine.js";
import { SHOP_URL } from "../../sandbox/shop/shop.js";
import { NO_MICROMAMBA } from "../harness/lacks.js";
import { IMAGES, terminalOnKind } from "../harness/pods/kind.js";
import { unless } from "../harness/pods/skipped.js";
import { runShop } from "../workflow/k3s.js";
import { followReadme } from "../workflow/laptop.js";
import type { Type } from "../workflow/terminal.js";

afterAll(() => stopSandbox());

test.for(["mysql", "postgresql", "mongodb"] as const)(
    "the README's commands, a failover, a backup and a restore keep the rows of %s",
    unless(NO_MICROMAMBA),
    async (engine) => followReadme(engine, await terminalOnKind(engine, "backup", IMAGES.store)),
);

// No registry that the tests reach has K3s. So the steps that install it have never run.
test("the steps of the job k3s work with the sandbox's Kubernetes on Kine in place of K3s", async () => {
    const start = async (type: Type) => {
        const outputs = JSON.parse(await type("npx pulumi stack output --json")) as Record<
            string,
            unknown
        >;
        await startKubernetesOnKine(kineOutput(outputs)!);
    };
    await runShop("postgresql", await terminalOnKind("postgresql", "kine"), {
        start,
        restart: (type) => stopKubernetesOnKine().then(() => start(type)),
        kubectl: `kubectl --context ${KINE_CONTEXT}`,
        shop: { folder: "sandbox/shop", url: SHOP_URL },
    });
});
