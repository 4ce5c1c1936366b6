// Runs beside the sandbox's Prometheus, and keeps its configuration the same as the objects in Kubernetes.
//
//   node operator.js FOLDER [hurried]

import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import {
    groupsOf,
    type PodMonitor,
    type PrometheusRule,
    scrapeConfigsOf,
} from "./configuration.js";

const ROUND_MILLISECONDS = 5000;

const [folder = "", mode] = process.argv.slice(2);
const isHurried = mode === "hurried";

async function ask(url: string, options: RequestInit): Promise<string> {
    const response = await fetch(url, { ...options, signal: AbortSignal.timeout(30_000) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${url}: ${text}`);
    return text;
}

async function list<T>(resource: string): Promise<T[]> {
    const token = readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/token", "utf8");
    const server = `https://${process.env["KUBERNETES_SERVICE_HOST"]!}`;
    const text = await ask(`${server}/apis/monitoring.coreos.com/v1/${resource}`, {
        headers: { authorization: `Bearer ${token}` },
    });
    return (JSON.parse(text) as { items: T[] }).items;
}

/** Resolves to the configuration that Prometheus has loaded. JSON is valid YAML. */
async function round(loaded: string): Promise<string> {
    const monitors = await list<PodMonitor>("podmonitors");
    const rules = await list<PrometheusRule>("prometheusrules");
    const files = {
        scrapes: { scrape_configs: monitors.flatMap((each) => scrapeConfigsOf(each, isHurried)) },
        rules: { groups: rules.flatMap((each) => groupsOf(each, isHurried)) },
    };
    const wanted = JSON.stringify(files);
    if (wanted === loaded) return loaded;
    for (const [name, content] of Object.entries(files))
        writeFileSync(`${folder}/${name}.yaml`, JSON.stringify(content));
    await ask("http://127.0.0.1:9090/-/reload", { method: "POST" });
    console.log(`loaded ${monitors.length} PodMonitors and ${rules.length} PrometheusRules`);
    return wanted;
}

async function main(): Promise<never> {
    for (let loaded = ""; ;) {
        try {
            loaded = await round(loaded);
        } catch (error) {
            console.error(String(error));
        }
        await sleep(ROUND_MILLISECONDS);
    }
}

process.on("SIGTERM", () => process.exit(0));
void main();
