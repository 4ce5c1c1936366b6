// Network policies are enforced: a client that is not allowed gets no answer, by any route.
// sandbox/test/unit/network-policies.test.ts has each kind of selector, network, port range and protocol.

import { execa } from "execa";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { DNS_ADDRESS, ensureSandbox } from "../../index.js";
import { eventually, service, shellPod, webPod, World } from "./world.js";

/** curl's exit code if there is no answer. */
const NO_ANSWER = "ended with 28";

const world = new World("sandbox-policies");
let outside: string;

beforeAll(async () => {
    await ensureSandbox();
    await world.create();
    await world.apply(
        webPod("web", "b1"),
        shellPod("stranger", "sleep 3600", { node: "b1" }),
        shellPod("friend", "sleep 3600", { node: "c1" }),
        service("site", { selector: { app: "web" } }),
        service("outside", { type: "LoadBalancer", selector: { app: "web" } }),
    );
    for (const pod of ["web", "stranger", "friend"]) await world.ready(pod);
    outside = await eventually(
        () => world.get("service/outside", "{.status.loadBalancer.ingress[0].ip}"),
        (address) => address !== "",
        10,
    );
});

afterEach(async () => {
    await world.kubectl("delete", "networkpolicy", "--all");
});

afterAll(() => world.remove());

function policy(name: string, app: string, spec: object): object {
    return {
        apiVersion: "networking.k8s.io/v1",
        kind: "NetworkPolicy",
        metadata: { name },
        spec: { podSelector: { matchLabels: { app } }, ...spec },
    };
}

const nobody = policy("nobody", "web", { policyTypes: ["Ingress"] });
const friends = policy("friends", "web", {
    ingress: [
        { from: [{ podSelector: { matchLabels: { app: "friend" } } }], ports: [{ port: "http" }] },
    ],
});

const curl = (url: string) => `curl --silent --max-time 2 ${url} || echo "ended with $?"`;

const askFrom =
    (pod: string, url = "http://site/") =>
    async () =>
        // `kubectl exec` fails until the pod runs.
        (await world.kubectl("exec", pod, "--", "sh", "-c", curl(url)).catch(() => "")).trim();

/** Asks from this machine, through the load balancer's address. */
const askFromOutside = async () =>
    (await execa("sh", ["-c", curl(`http://${outside}/`)])).stdout.trim();

async function becomes(ask: () => Promise<string>, answer: string): Promise<void> {
    expect(await eventually(ask, (now) => now === answer, 15)).toBe(answer);
}

test("without a policy, every client gets an answer", async () => {
    for (const ask of [askFrom("stranger"), askFrom("friend"), askFromOutside]) {
        await becomes(ask, "web");
    }
});

test("a pod without allowed clients is reached only by kubelet and by itself", async () => {
    await world.apply(nobody);
    for (const ask of [askFrom("stranger"), askFrom("friend"), askFromOutside]) {
        await becomes(ask, NO_ANSWER);
    }
    expect(await askFrom("web")()).toBe("web");
    const restarted = webPod("restarted", "b1");
    await world.apply(policy("restarted", "restarted", { policyTypes: ["Ingress"] }), restarted);
    await world.ready("restarted");
    await world.kubectl("delete", "pod", "restarted");
});

test("an allowed client reaches the pod by Service and by address, and only on the named port", async () => {
    await world.apply(friends);
    await becomes(askFrom("stranger"), NO_ANSWER);
    const address = await world.get("pod/web", "{.status.podIP}");
    expect(await askFrom("friend")()).toBe("web");
    expect(await askFrom("friend", `http://${address}:8080/`)()).toBe("web");
    // Nothing listens there. If the packet arrived, the answer would be "refused" (7).
    expect(await askFrom("friend", `http://${address}:8081/`)()).toBe(NO_ANSWER);
    expect(await askFromOutside()).toBe(NO_ANSWER);
});

test("a pod with egress rules reaches only the named destinations", async () => {
    await world.apply(
        policy("names-only", "friend", {
            policyTypes: ["Egress"],
            egress: [
                {
                    to: [{ ipBlock: { cidr: `${DNS_ADDRESS}/32` } }],
                    ports: [{ port: 53, protocol: "UDP" }],
                },
            ],
        }),
    );
    await becomes(askFrom("friend"), NO_ANSWER);
    const name = `site.${world.namespace}.svc.cluster.local`;
    expect(await world.kubectl("exec", "friend", "--", "nslookup", name)).toContain(
        await world.get("service/site", "{.spec.clusterIP}"),
    );
    // Egress rules do not apply to requests to the pod.
    expect(await askFrom("stranger")()).toBe("web");
});
