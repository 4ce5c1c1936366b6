// The users of the sample application on Kine's Kubernetes: customers who load its page, and an operator who scales it. Both never rest.
import { shopPage } from "../../../sandbox/shop/shop.js";
import type { ApiServer } from "./kube-client.js";
import { eventually } from "./kubernetes.js";
import { sleep } from "./workload.js";

const STOREFRONT = "/apis/apps/v1/namespaces/shop/deployments/storefront";
const PODS = "/api/v1/namespaces/shop/pods";

/** Pauses between two pages and between two scalings, in milliseconds. */
const [PAGE_PAUSE, SCALING_PAUSE] = [200, 5000];

/** The time limit of one scaling, in seconds. It includes an outage of the database, and the controllers' next election. */
const SCALING_SECONDS = 240;

export interface ShopReport {
    pages: number;
    /** The errors of the pages that did not load. A customer does not try again. */
    readonly failures: string[];
    /** How long each scaling took, in seconds. */
    readonly scalings: number[];
}

interface PodList {
    readonly items: readonly { readonly metadata: { readonly name: string } }[];
}

interface Deployment {
    readonly spec: { readonly replicas: number };
    readonly status: { readonly readyReplicas?: number };
}

/** Loads pages and scales the storefront while `action` runs. The first scaling begins a second after it, and the last one ends after it. */
export async function shopDuring(
    api: ApiServer,
    action: () => Promise<unknown>,
): Promise<ShopReport> {
    const report: ShopReport = { pages: 0, failures: [], scalings: [] };
    const answered = new Set<string>();
    const now = { isActing: true, isScaling: true };
    const load = async () => {
        while (now.isScaling) {
            try {
                answered.add(
                    /<footer>(\S+) asked catalog-\S+ and stock-/.exec(await shopPage())![1]!,
                );
                report.pages++;
            } catch (error) {
                report.failures.push(`${new Date().toISOString()} ${String(error)}`);
            }
            await sleep(PAGE_PAUSE);
        }
    };
    const operate = async () => {
        await sleep(1000);
        do {
            const began = performance.now();
            await scaleOutAndIn(api, answered);
            report.scalings.push((performance.now() - began) / 1000);
            await sleep(SCALING_PAUSE);
        } while (now.isActing);
    };
    const results = await Promise.allSettled([
        action().finally(() => (now.isActing = false)),
        operate().finally(() => (now.isScaling = false)),
        load(),
    ]);
    for (const result of results) if (result.status === "rejected") throw result.reason;
    return report;
}

/**
 * Deletes the storefront's pod, and asks it for pages for that many seconds. A Service does so if the controllers end just after a deletion.
 * Rejects if a page fails, or if the pod does not end afterwards.
 */
export async function askDeletedPod(api: ApiServer, seconds: number): Promise<void> {
    const selection = "labelSelector=app%3Dstorefront&fieldSelector=status.phase%3DRunning";
    // On Kine, a list can wait 3 s for the API server's cache (docs/kine.md).
    const names = async () =>
        (await api.get<PodList>(`${PODS}?${selection}`, 10_000)).items.map(
            ({ metadata }) => metadata.name,
        );
    const pod = (await names())[0]!;
    await api.ask("DELETE", `${PODS}/${pod}`);
    const end = Date.now() + seconds * 1000;
    while (Date.now() < end) {
        await api.ask("GET", `${PODS}/${pod}:8080/proxy/`, undefined, 5000);
        await sleep(PAGE_PAUSE);
    }
    await eventually("the deleted pod's end", 60, async () => !(await names()).includes(pod));
}

/** Adds a pod, waits until a customer has got a page from a new pod, and removes a pod. */
async function scaleOutAndIn(api: ApiServer, answered: ReadonlySet<string>): Promise<void> {
    const known = answered.size;
    await scale(api, 2);
    await eventually("a page from the new pod", 60, () => Promise.resolve(answered.size > known));
    await scale(api, 1);
}

async function scale(api: ApiServer, replicas: number): Promise<void> {
    const metadata = { name: "storefront", namespace: "shop" };
    await eventually(`${replicas} storefronts`, SCALING_SECONDS, async () => {
        const { spec, status } = await api.get<Deployment>(STOREFRONT);
        if (spec.replicas === replicas) return status.readyReplicas === replicas;
        await api.ask("PUT", `${STOREFRONT}/scale`, { metadata, spec: { replicas } });
        return false;
    });
}
