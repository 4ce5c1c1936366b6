// Steps with a server that pretends to be a member and asks for passwords. test/unit/engines has the clients of each engine's agent and
// jobs with such a server.
import { expect, onTestFinished } from "vitest";
import { kubectl } from "../../../sandbox/index.js";
import type { Step } from "../../harness/pods/journey.js";
import { apply, eventually } from "../../harness/pods/kubernetes.js";
import { Monitor } from "../../harness/pods/monitoring.js";
import { PROTOCOLS, RogueServer } from "../../harness/pods/rogue-server.js";
import { anotherJob } from "./interruptions.js";

/** Address of this machine for the sandbox's pods. */
const HERE = "172.30.7.254";

async function startRogue(name: string, port: number, engine: string): Promise<RogueServer> {
    const rogue = new RogueServer(name);
    onTestFinished(() => rogue.close());
    await rogue.listen(HERE, port, PROTOCOLS[engine as keyof typeof PROTOCOLS]);
    return rogue;
}

/** MySQL tells most, because its clients send the password itself to a server that asks for it. */
export const rogueMember: Step = {
    title: "the membership job and the agents send nothing to a rogue server that has the name of a member",
    isCalm: true,
    run: async (journey) => {
        const { name, namespace } = journey;
        const [leader, away] = [await journey.leader(), (await journey.followers())[0]!];
        const rogue = await startRogue(`${away}.${name}.svc.cluster.local`, 3306, "mysql");
        await namespace.kubectl("scale", "statefulset", away, "--replicas=0");
        await eventually(`${away} to be down`, 120, async () => {
            return !(await namespace.members()).has(away);
        });
        const labels = { "kubernetes.io/service-name": away };
        await apply({
            apiVersion: "discovery.k8s.io/v1",
            kind: "EndpointSlice",
            metadata: { name: "rogue", namespace: name, labels },
            addressType: "IPv4",
            endpoints: [{ addresses: [HERE], conditions: { ready: true } }],
            ports: [{ name: "rogue", port: 3306 }],
        });
        await eventually("the name to lead to the rogue server", 60, async () =>
            (await journey.inside(leader, "getent", "hosts", `${away}.${name}`)).includes(HERE),
        );
        const earlier = await journey.jobPods();
        const returning = eventually(`a new job to wait for ${away}`, 180, async () => {
            const job = (await journey.jobPods()).at(-1)!;
            const waits = (await journey.logOf(job)).includes(`still waiting: ${away}`);
            return waits && !earlier.includes(job);
        }).finally(async () => {
            await namespace.kubectl("delete", "endpointslice", "rogue");
            await namespace.bringBack([away]);
        });
        await Promise.all([journey.up(anotherJob(journey)), returning]);
        expect(rogue.attempts).toBeGreaterThan(0);
        expect(rogue.heard).toEqual([]);
    },
};

const PORT = 15_000;
/** The requests that tell each engine's exporter to read from another server. */
const PROBES: Readonly<Record<string, string>> = {
    postgresql: `/probe?target=${encodeURIComponent(`postgresql://quorum_monitor@${HERE}:${PORT}/postgres?sslmode=require`)}`,
    mysql: `/probe?target=${HERE}:${PORT}`,
    mongodb: `/scrape?target=${HERE}:${PORT}`,
};

export const rogueTarget: Step = {
    title: "an exporter gives its password to no server that a caller names",
    isCalm: true,
    run: async ({ name, namespace, subject: { engine } }) => {
        const rogue = await startRogue("rogue", PORT, engine);
        const monitor = new Monitor(name);
        await monitor.start();
        await monitor.scrapes(7);
        const [exporter] = await monitor.query(`up{namespace="${name}", component="monitoring"}`);
        const url = `http://${exporter!.metric["instance"]!}${PROBES[engine]!}`;
        // The rogue server never completes a login, so an exporter that talks to it may never answer.
        const asking = `fetch("${url}", { signal: AbortSignal.timeout(8000) }).then((r) => r.status, String).then(console.log)`;
        const status = await kubectl([
            ...["--namespace=monitoring", "exec", "deployment/prometheus", "--container=operator"],
            ...["--", "node", "--eval", asking],
        ]);
        // MongoDB's exporter refuses the target. The others connect to it.
        if (engine === "mongodb") expect(status).toContain("404");
        else expect(rogue.attempts).toBeGreaterThan(0);
        const password = await namespace.secret(`${name}-user-quorum-monitor`, "password");
        expect(rogue.heard.join()).not.toContain(password.slice(0, 16));
    },
};
