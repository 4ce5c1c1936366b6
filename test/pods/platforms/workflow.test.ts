// The steps of the public workflow, on an imitation of kind: the sandbox with one node and its own images.
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { unless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { HELPER_IMAGES } from "../../../sandbox/images/index.js";
import { S3_SERVER_IMAGE } from "../../../sandbox/images/s3-server.js";
import { VENDOR_IMAGES, vendorFacts } from "../../../sandbox/images/vendor.js";
import {
    ensureSandbox,
    imageFor,
    kubeconfigPath,
    nodesIn,
    preparePulumi,
    stopSandbox,
} from "../../../sandbox/index.js";
import {
    KINE_CONTEXT,
    kineOutput,
    startKubernetesOnKine,
    stopKubernetesOnKine,
} from "../../../sandbox/kine.js";
import { SHOP_URL } from "../../../sandbox/shop/shop.js";
import { linkCheckout } from "../../../sandbox/stack.js";
import { binary } from "../../../sandbox/tools.js";
import { ROOT } from "../../lists.js";
import { compareImage } from "../../workflow/images.js";
import { runShop } from "../../workflow/k3s.js";
import { followReadme } from "../../workflow/laptop.js";
import type { Terminal, Type } from "../../workflow/terminal.js";

const folder = mkdtempSync(path.join(tmpdir(), "quorum-workflow-"));
const images = {
    ...Object.fromEntries(VENDOR_IMAGES.map((name) => [name, imageFor(name)!])),
    node: HELPER_IMAGES.agentImage,
    store: S3_SERVER_IMAGE,
};

async function openTerminal(): Promise<Terminal> {
    const cwd = mkdtempSync(path.join(folder, "clone-"));
    const { pulumi, env } = await preparePulumi({ stateDir: path.join(cwd, ".state") });
    linkCheckout(cwd, pulumi);
    for (const file of ["Pulumi.yaml", "Pulumi.dev.yaml"])
        cpSync(path.join(ROOT, file), path.join(cwd, file));
    const PATH = [path.dirname(binary("kubernetes")), env["PATH"]].join(path.delimiter);
    return { cwd, images, env: { ...env, PATH, KUBECONFIG: kubeconfigPath() } };
}

const ensureKind = (...names: string[]) => ensureSandbox(names, undefined, nodesIn(""));

beforeAll(() => ensureKind("mysql", "backup"));
afterAll(async () => {
    await stopSandbox(() => undefined);
    rmSync(folder, { recursive: true });
});

test("the comparison finds each kind of difference", async () => {
    const facts = {
        ...vendorFacts("mysql"),
        environment: { PATH: "/bin" },
        versions: { bash: "4.4" },
        programs: ["emacs"],
        lacks: ["mysqld"],
    };
    expect((await compareImage("mysql", await openTerminal(), facts)).join("\n")).toMatch(
        /PATH is \/usr.*bash is 5.*emacs is missing.*mysqld is there/s,
    );
});

test(
    "the sandbox's images have the facts of the vendors' images",
    unless(NO_MICROMAMBA),
    async () => {
        await ensureKind(...Object.values(images));
        const terminal = await openTerminal();
        const differences = await Promise.all(
            VENDOR_IMAGES.map((name) => compareImage(name, terminal)),
        );
        // Its PATH chooses the release.
        expect(differences.flat()).toEqual([
            expect.stringMatching(/^localhost\/mongo:8.0: PATH is /),
        ]);
    },
);

test.for(["mysql", "postgresql", "mongodb"] as const)(
    "the README's commands, a failover, a backup and a restore keep the rows of %s",
    unless(NO_MICROMAMBA),
    async (engine) => {
        await ensureKind(engine, images.store);
        await followReadme(engine, await openTerminal());
    },
);

// No registry that the tests reach has K3s. So the steps that install it have never run.
test("the steps of the job k3s work with the sandbox's Kubernetes on Kine in place of K3s", async () => {
    await ensureKind("postgresql", "kine");
    const start = async (type: Type) => {
        const outputs = JSON.parse(await type("npx pulumi stack output --json")) as Record<
            string,
            unknown
        >;
        await startKubernetesOnKine(kineOutput(outputs)!);
    };
    await runShop("postgresql", await openTerminal(), {
        start,
        restart: (type) => stopKubernetesOnKine().then(() => start(type)),
        kubectl: `kubectl --context ${KINE_CONTEXT}`,
        shop: { folder: "sandbox/shop", url: SHOP_URL },
    });
});
