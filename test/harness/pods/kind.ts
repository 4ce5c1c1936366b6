// An imitation of kind for the steps of the public workflow: the sandbox with one node without a zone, and with its own images.
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { onTestFinished } from "vitest";
import { HELPER_IMAGES } from "../../../sandbox/images/index.js";
import { S3_SERVER_IMAGE } from "../../../sandbox/images/s3-server.js";
import { VENDOR_IMAGES } from "../../../sandbox/images/vendor.js";
import {
    ensureSandbox,
    imageFor,
    kubeconfigPath,
    nodesIn,
    preparePulumi,
} from "../../../sandbox/index.js";
import { linkCheckout } from "../../../sandbox/stack.js";
import { binary } from "../../../sandbox/tools.js";
import { ROOT } from "../../lists.js";
import type { Terminal } from "../../workflow/terminal.js";

export const IMAGES = {
    ...Object.fromEntries(VENDOR_IMAGES.map((name) => [name, imageFor(name)!])),
    node: HELPER_IMAGES.agentImage,
    store: S3_SERVER_IMAGE,
};

/** Starts the cluster with these images, and opens a terminal in a new clone. The clone is deleted after the test. */
export async function terminalOnKind(...images: string[]): Promise<Terminal> {
    await ensureSandbox(images, undefined, nodesIn(""));
    const cwd = mkdtempSync(path.join(tmpdir(), "quorum-workflow-"));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const { pulumi, env } = await preparePulumi({ stateDir: path.join(cwd, ".state") });
    linkCheckout(cwd, pulumi);
    for (const file of ["Pulumi.yaml", "Pulumi.dev.yaml"]) {
        cpSync(path.join(ROOT, file), path.join(cwd, file));
    }
    const PATH = [path.dirname(binary("kubernetes")), env["PATH"]].join(path.delimiter);
    return { cwd, images: IMAGES, env: { ...env, PATH, KUBECONFIG: kubeconfigPath() } };
}
