// The sample application of examples/kine, on the Kubernetes that stores its objects in Kine.

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { nodeOf, ON_KINE, ONE_NODE_ON_KINE } from "../cluster/plan.js";
import { kubectlOf } from "../cluster/readiness.js";
import { SandboxError } from "../failure.js";
import { KINE_CONTEXT } from "../kine.js";
import { programDirectory } from "../places.js";

/** The storefront's port on the node. */
export const SHOP_URL = `http://${nodeOf(ON_KINE, ONE_NODE_ON_KINE.nodes[0]!).address}:30080`;

const START_SECONDS = 180;
const REQUEST_SECONDS = 5;

/** The shop's page, through a new connection. Rejects unless every service has answered. */
async function shopPage(): Promise<string> {
    const response = await fetch(SHOP_URL, {
        headers: { connection: "close" },
        signal: AbortSignal.timeout(REQUEST_SECONDS * 1000),
    });
    const page = await response.text();
    if (!page.includes("<h1>Tea shop</h1>")) throw new Error(`${response.status} ${page}`);
    return page;
}

export const deployShop = (): Promise<string> =>
    kubectlOf(ON_KINE, "apply", "--kustomize", join(programDirectory, "sandbox/shop"));

/** Resolves to the shop's page as soon as there is one. */
export async function awaitShop(): Promise<string> {
    const end = Date.now() + START_SECONDS * 1000;
    for (;;) {
        try {
            return await shopPage();
        } catch (error) {
            if (Date.now() < end) await sleep(500);
            else
                throw new SandboxError(
                    `${SHOP_URL} has no page after ${START_SECONDS} s (${String(error)}). ` +
                        `In "make shell", look at: kubectl --context ${KINE_CONTEXT} describe pods --namespace shop`,
                );
        }
    }
}
