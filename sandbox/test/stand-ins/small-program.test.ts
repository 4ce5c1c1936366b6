// Test of a small program with Pulumi's CLI, its own Kubernetes provider, and the sandbox's stand-ins for the language host and the random
// provider. No pod runs here; test/harness/pods has tests with pods.

import { execa } from "execa";
import { once } from "node:events";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { preparePulumi, type PreparedPulumi } from "../../pulumi/home.js";
import { startControlPlane, type ControlPlane } from "../../cluster/bare-control-plane.js";
import { writeTinyProgram } from "./tiny-program.js";

const PROGRAM = `
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

const config = new pulumi.Config();
const provider = new k8s.Provider("cluster", {
    kubeconfig: config.requireSecret("kubeconfig"),
    clusterIdentifier: "test",
});
const namespace = new k8s.core.v1.Namespace("home", {}, { provider });
const inside = { namespace: namespace.metadata.name };
const password = new random.RandomPassword("password", { length: 16, special: false });
new k8s.core.v1.Secret(
    "login",
    { metadata: inside, stringData: { password: password.result } },
    { provider },
);
const settings = new k8s.core.v1.ConfigMap(
    "settings",
    { metadata: { ...inside, name: "settings" }, data: { level: config.require("level") } },
    { provider },
);
const labels = { app: "member" };
new k8s.apps.v1.StatefulSet(
    "member",
    {
        metadata: { ...inside, name: "member", annotations: { "pulumi.com/skipAwait": "true" } },
        spec: {
            replicas: 0,
            serviceName: "member",
            selector: { matchLabels: labels },
            template: {
                metadata: { labels },
                spec: {
                    containers: [
                        {
                            name: "main",
                            image: config.require("image"),
                            resources: { requests: { memory: "1024Mi" } },
                        },
                    ],
                },
            },
        },
    },
    { provider, dependsOn: settings },
);
export const home = namespace.metadata.name;
export const secretPassword = password.result;
`;

let plane: ControlPlane;
let folder: string;
let prepared: PreparedPulumi;

const configuration = (version: string) => [
    ...["--config", `level=${version}`],
    ...["--config", `image=localhost/main:${version}`],
];
const pulumi = (...args: string[]) =>
    execa(prepared.pulumi, [...args, "--stack", "test", "--non-interactive"], {
        cwd: folder,
        env: prepared.env,
        all: true,
        reject: false,
    });

beforeAll(async () => {
    plane = await startControlPlane();
    folder = writeTinyProgram(PROGRAM);
    // The stand-ins are under test, even if Pulumi's own plugins are installed.
    process.env["QUORUM_STANDINS"] = "1";
    prepared = await preparePulumi({ stateDir: join(folder, "state") });
    await execa(prepared.pulumi, ["stack", "init", "test"], { cwd: folder, env: prepared.env });
    const set = await pulumi("config", "set", "--secret", "kubeconfig", plane.kubeconfig);
    expect(set.exitCode, set.all).toBe(0);
});

afterAll(async () => {
    delete process.env["QUORUM_STANDINS"];
    rmSync(folder, { recursive: true, force: true });
    await plane.stop();
});

test("the stand-ins in use are named, and the Kubernetes provider is Pulumi's own", () => {
    // A downloaded CLI has its own language host.
    const host = existsSync(`${prepared.pulumi}-language-nodejs`) ? [] : ["language-nodejs"];
    expect(prepared.standIns).toEqual([...host, "resource-random"]);
    expect(prepared.kubernetesProvider.release).toMatch(/^4\.\d+\.\d+$/);
});

test.each([
    ["language-nodejs", "pulumi-language-nodejs"],
    ["resource-random", "pulumi-resource-random"],
])("%s prints its port at once, and ends with the process that started it", async (name, file) => {
    const plugins = join(prepared.env["PULUMI_HOME"]!, "plugins");
    const installed = readdirSync(plugins).find((entry) => entry.startsWith(name))!;
    const started = Date.now();
    const plugin = execa(join(plugins, installed, file), ["127.0.0.1:9"], {
        stdin: "pipe",
        reject: false,
    });
    const [port] = (await once(plugin.stdout, "data")) as [Buffer];
    expect(port.toString()).toMatch(/^\d+\n$/);
    // Measured: 0.11 to 0.14 s. The bound is for a machine that is busy with other tests.
    expect(Date.now() - started).toBeLessThan(3000);
    plugin.stdin.end();
    expect((await plugin).exitCode).toBe(0);
});

test("a program is previewed, created, refreshed, changed and destroyed", async () => {
    const preview = await pulumi("preview", ...configuration("1"));
    expect(preview.all).toMatch(/\+ 7 to create/);
    expect(preview.exitCode).toBe(0);

    const up = await pulumi("up", "--yes", "--skip-preview", ...configuration("1"));
    expect(up.all).toMatch(/\+ 7 created/);
    expect(up.exitCode).toBe(0);
    // The CLI would warn about a plugin on PATH, and about a provider that is older than its SDK package.
    expect(up.all).not.toContain("warning:");

    const again = await pulumi("up", "--yes", "--expect-no-changes");
    expect(again.exitCode, again.all).toBe(0);

    const refresh = await pulumi("refresh", "--yes", "--expect-no-changes");
    expect(refresh.exitCode, refresh.all).toBe(0);

    const change = await pulumi("up", "--yes", "--skip-preview", ...configuration("2"));
    expect(change.all).toMatch(/kubernetes:core\/v1:ConfigMap settings replaced/);
    expect(change.all).toMatch(/kubernetes:apps\/v1:StatefulSet member updated/);
    expect(change.exitCode).toBe(0);

    const state = await pulumi("stack", "export");
    const shown = await pulumi("stack", "output", "secretPassword", "--show-secrets");
    expect(shown.stdout).toMatch(/^[A-Za-z0-9]{16}$/);
    const encoded = Buffer.from(shown.stdout).toString("base64");
    expect(state.stdout).not.toContain(shown.stdout);
    expect(state.stdout).not.toContain(encoded);

    const destroy = await pulumi("destroy", "--yes", "--skip-preview");
    expect(destroy.all).toMatch(/- 7 deleted/);
    expect(destroy.exitCode).toBe(0);
});
