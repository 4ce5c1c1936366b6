// Steps for the add-on monitoring, with Debian's Prometheus and Alertmanager. The Prometheus Operator is an imitation, and there is no
// Grafana (sandbox/monitoring).
import { expect } from "vitest";
import type { Step } from "../../harness/pods/journey.js";
import { Monitor } from "../../harness/pods/monitoring.js";
import { followRunbook } from "../../harness/pods/remedies.js";

export const scraped: Step = {
    title: "Prometheus reads all targets, every query of the dashboard has data, and no alert fires",
    isCalm: true,
    run: async ({ name, namespace }) => {
        const monitor = new Monitor(name);
        await monitor.start();
        // Three agents, three exporters, and the backup.
        await monitor.scrapes(7);
        const ask = () => monitor.askDashboard(namespace);
        const { count, empty } = await ask();
        expect(count).toBeGreaterThan(15);
        if (empty.some((query) => query.includes("verif"))) {
            await monitor.quiet();
            await followRunbook("QuorumBackupUnverified", namespace);
        }
        await expect
            .poll(async () => (await ask()).empty, { timeout: 120_000, interval: 3000 })
            .toEqual([]);
        await monitor.quiet();
    },
};

export const runbooks: Step = {
    title: "the commands in docs/alerts.md start a stopped receiver, and run the renewal of the certificates",
    isCalm: true,
    run: async ({ name, namespace }) => {
        const receiver = `deployment/${name}-backup-receiver`;
        await namespace.kubectl("scale", receiver, "--replicas=0");
        await followRunbook("QuorumBackupSilent", namespace);
        expect(await namespace.kubectl("get", receiver, "-o=jsonpath={.spec.replicas}")).toBe("1");
        // These commands wait until the job has succeeded.
        await followRunbook("QuorumCertificateExpiring", namespace);
        await namespace.kubectl("rollout", "status", receiver, "--timeout=2m");
    },
};
