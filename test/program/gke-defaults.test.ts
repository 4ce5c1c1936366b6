// Platform gke: machines keep the defaults of the release of Quorum that created them, as the members do. An HTTPS server stands for the
// API server, and the fake engine for Google's answer about the cluster.
import { afterAll, beforeAll, expect, test } from "vitest";
import { readFileSync, chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { Authority } from "../../sandbox/test/authority.js";
import {
    runProgram,
    valueAt,
    withoutSecrets,
    type RunOptions,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { GKE, ON_GKE } from "./google.js";
import { inputOf } from "./registered.js";

const folder = mkdtempSync(path.join(tmpdir(), "quorum-gke-"));
let server: Server;
/** Path -> object. Every other list is empty. */
const objects: Record<string, unknown> = { "/version": { major: "1", minor: "34" } };
beforeAll(async () => {
    const authority = new Authority(folder);
    const pair = readFileSync(authority.issue("server", "IP:127.0.0.1"));
    server = createServer({ cert: pair, key: pair }, ({ method, url = "" }, response) => {
        const isKnown = method === "GET";
        response.writeHead(isKnown ? 200 : 404, { "content-type": "application/json" });
        response.end(JSON.stringify(objects[url.split("?")[0]!] ?? { metadata: {}, items: [] }));
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const plugin = path.join(folder, "gke-gcloud-auth-plugin");
    writeFileSync(plugin, `#!/bin/sh\necho '{"status":{"token":"known"}}'\n`);
    chmodSync(plugin, 0o755);
});
afterAll(() => {
    server.close();
    rmSync(folder, { recursive: true });
});

const run = (machines: object, options: Partial<RunOptions> = {}) =>
    runProgram({
        config: {
            ...GKE,
            name: "orders",
            engine: "mysql",
            gke: '{"project":"acme-prod","endpoint":"public","authorizedNetworks":["192.0.2.0/24"]}',
            machines: JSON.stringify({ type: "n2-standard-4", ...machines }),
        },
        ...ON_GKE,
        ...options,
    });

const bootDisks = ({ resources }: RunResult) => [
    ...new Set(
        resources
            .filter(({ type }) => type.endsWith(":NodePool"))
            .map(({ inputs }) => valueAt(inputs, "nodeConfig.diskSizeGb")),
    ),
];

test("a default that another release has changed does not change machines that exist", async () => {
    // The current default is 50Gi. This is the state that an earlier release with the default 60Gi would have left.
    const first = await run({ bootDisk: "60Gi" });
    const reached = inputOf(first, "ConfigMap database-reached", "data") as Record<string, string>;
    const asked = JSON.parse(reached["asked.json"]!) as { machines: { bootDisk?: string } };
    delete asked.machines.bootDisk;
    objects["/api/v1/namespaces/orders/configmaps/orders-reached"] = {
        data: { ...reached, "asked.json": JSON.stringify(asked) },
    };
    objects["/api/v1/namespaces/orders/configmaps/orders-lock"] = {
        metadata: inputOf(first, "ConfigMap database-lock", "metadata"),
        data: inputOf(first, "ConfigMap database-lock", "data"),
    };
    objects["/apis/apps/v1/namespaces/orders/statefulsets"] = {
        items: first.resources
            .filter(({ type }) => type.endsWith(":StatefulSet"))
            .map(({ inputs }) => ({
                ...(withoutSecrets(inputs) as object),
                status: { readyReplicas: 1 },
            })),
    };
    objects["/api/v1/namespaces/orders/secrets"] = {
        items: [{ metadata: { name: "orders-credentials" } }],
    };
    const next = await run(
        {},
        {
            previous: first,
            preview: true,
            environment: { PATH: `${folder}:${process.env["PATH"] ?? ""}` },
            invokes: {
                "gcp:container/getCluster:getCluster": () => ({
                    endpoint: `127.0.0.1:${(server.address() as AddressInfo).port}`,
                    masterAuths: [
                        {
                            clusterCaCertificate: readFileSync(
                                path.join(folder, "ca.crt"),
                                "base64",
                            ),
                        },
                    ],
                    controlPlaneEndpointsConfigs: [
                        { dnsEndpointConfigs: [{ endpoint: "gke.example" }] },
                    ],
                }),
            },
        },
    );
    expect(next.messages.filter(({ severity }) => severity === "error")).toEqual([]);
    expect([bootDisks(first), bootDisks(next)]).toEqual([[60], [60]]);
});
