// Test of a small program with the real Pulumi CLI on the sandbox's cloud. The program is created, refreshed, changed and destroyed. Its
// disk is retained, and a new stack adopts it.

import { execa } from "execa";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { preparePulumi, type PreparedPulumi } from "../../../pulumi/home.js";
import { writeTinyProgram } from "../tiny-program.js";
import { Bench, MACHINES } from "../../../pulumi-engine/gcp/bench.js";

const PROGRAM = `
import { Disk } from "@pulumi/gcp/compute/disk";
import { Network } from "@pulumi/gcp/compute/network";
import { Subnetwork } from "@pulumi/gcp/compute/subnetwork";
import { Cluster } from "@pulumi/gcp/container/cluster";
import { NodePool } from "@pulumi/gcp/container/nodePool";
import { getSecretVersionOutput } from "@pulumi/gcp/secretmanager/getSecretVersion";
import { Secret } from "@pulumi/gcp/secretmanager/secret";
import { SecretVersion } from "@pulumi/gcp/secretmanager/secretVersion";
import * as pulumi from "@pulumi/pulumi";

const config = new pulumi.Config();
const adopt = config.getBoolean("adopt") ?? false;
const network = new Network("net", { name: "db", autoCreateSubnetworks: false });
const subnetwork = new Subnetwork("net", {
    name: "db",
    network: network.id,
    ipCidrRange: "10.64.0.0/20",
    secondaryIpRanges: [
        { rangeName: "pods", ipCidrRange: "10.68.0.0/16" },
        { rangeName: "services", ipCidrRange: "10.72.0.0/20" },
    ],
});
const cluster = new Cluster("db", {
    name: "db",
    location: "sandbox",
    network: network.id,
    subnetwork: subnetwork.id,
    ipAllocationPolicy: { clusterSecondaryRangeName: "pods", servicesSecondaryRangeName: "services" },
    initialNodeCount: 1,
    removeDefaultNodePool: true,
    deletionProtection: config.getBoolean("protect") ?? true,
});
new NodePool("b", {
    cluster: cluster.name,
    location: cluster.location,
    nodeLocations: ["sandbox-b"],
    nodeCount: 1,
    nodeConfig: { machineType: config.get("machine") ?? "n2-standard-4" },
});
new Disk(
    "data",
    { name: "db-b-0", zone: "sandbox-b", type: "pd-balanced", size: config.requireNumber("size") },
    {
        retainOnDelete: true,
        ignoreChanges: adopt ? ["size", "pulumiLabels"] : [],
        ...(adopt && { import: "projects/acme/zones/sandbox-b/disks/db-b-0" }),
    },
);
const secret = new Secret("login", { secretId: "login", replication: { auto: {} } });
const version = new SecretVersion("login", {
    secret: secret.id,
    secretData: config.requireSecret("password"),
});
export const endpoint = cluster.endpoint;
export const password = pulumi
    .all([version.id])
    .apply(() => getSecretVersionOutput({ secret: "login" }).secretData);
`;

/** A program that adopts the disk of the other program. */
const ADOPTION = `
import { Disk } from "@pulumi/gcp/compute/disk";
import * as pulumi from "@pulumi/pulumi";

const config = new pulumi.Config();
new Disk(
    "data",
    { name: "db-b-0", zone: "sandbox-b", type: "pd-balanced", size: config.requireNumber("size") },
    {
        ignoreChanges: [config.require("ignore")],
        import: "projects/acme/zones/sandbox-b/disks/db-b-0",
    },
);
`;

export function endToEnd(): void {
    describe("a program with the real CLI", () => {
        let bench: Bench;
        let folder: string;
        let prepared: PreparedPulumi;

        const pulumi = (stack: string, ...args: string[]) =>
            execa(prepared.pulumi, [...args, "--stack", stack, "--non-interactive"], {
                cwd: folder,
                env: prepared.env,
                all: true,
                reject: false,
            });
        const set = async (stack: string, values: Record<string, string>) => {
            for (const [key, value] of Object.entries(values)) {
                const secret = key === "password" ? ["--secret"] : [];
                const done = await pulumi(stack, "config", "set", ...secret, key, value);
                expect(done.exitCode, done.all).toBe(0);
            }
        };
        const newStack = async (stack: string, values: Record<string, string>) => {
            await execa(prepared.pulumi, ["stack", "init", stack], {
                cwd: folder,
                env: prepared.env,
            });
            await set(stack, { "gcp:project": "acme", "gcp:region": "sandbox", ...values });
        };
        const up = async (stack: string, ...args: string[]) => {
            const done = await pulumi(stack, "up", "--yes", "--skip-preview", ...args);
            expect(done.exitCode, done.all).toBe(0);
            return done.all;
        };

        beforeAll(async () => {
            bench = await Bench.start();
            folder = writeTinyProgram(PROGRAM);
            // The stand-ins are under test, even if Pulumi's own plugins are installed.
            process.env["QUORUM_STANDINS"] = "1";
            prepared = await preparePulumi({
                stateDir: join(folder, "state"),
                cloud: bench.cloud.directory,
            });
        });

        afterAll(() => {
            delete process.env["QUORUM_STANDINS"];
            bench.stop();
            rmSync(folder, { recursive: true, force: true });
        });

        it("lists the stand-ins for Google's plugins", () => {
            expect(prepared.standIns.slice(-3)).toEqual([
                "resource-random",
                "resource-gcp",
                "gke-gcloud-auth-plugin",
            ]);
        });

        it("has the login plugin on PATH", async () => {
            const server = "https://172.30.7.1:6443";
            const { stdout } = await execa("gke-gcloud-auth-plugin", [], {
                env: {
                    ...prepared.env,
                    KUBERNETES_EXEC_INFO: JSON.stringify({ spec: { cluster: { server } } }),
                },
            });
            expect(JSON.parse(stdout)).toMatchObject({
                kind: "ExecCredential",
                status: { clientKeyData: "key for one" },
            });
            const lost = await execa("gke-gcloud-auth-plugin", [], {
                env: { ...prepared.env, KUBERNETES_EXEC_INFO: "" },
                reject: false,
            });
            expect(lost.exitCode).toBe(1);
            expect(lost.stderr).toBe(
                "gke-gcloud-auth-plugin (the sandbox's stand-in): KUBERNETES_EXEC_INFO is not set: only a kubeconfig can run this.",
            );
        });

        it("is previewed, created, refreshed, changed and destroyed, and a new stack adopts its disk", async () => {
            await newStack("one", { size: "10", password: "correct-horse" });
            const preview = await pulumi("one", "preview");
            expect(preview.all).toMatch(/\+ 8 to create/);
            expect(bench.cloud.find("projects/*/global/networks/*")).toEqual([]);

            expect(await up("one")).toMatch(/\+ 8 created/);
            expect((await pulumi("one", "stack", "output", "endpoint")).stdout).toBe(
                `${MACHINES.controlPlanes[0]!.endpoint}:6443`,
            );
            await up("one", "--expect-no-changes");
            const refresh = await pulumi("one", "refresh", "--yes", "--expect-no-changes");
            expect(refresh.exitCode, refresh.all).toBe(0);

            await set("one", { size: "20", machine: "n2-standard-8" });
            const changed = await up("one");
            expect(changed).toMatch(/gcp:compute:Disk data updated/);
            expect(changed).toMatch(/gcp:container:NodePool b updated/);
            expect(changed).toMatch(/~ 2 updated/);

            const exported = await pulumi("one", "stack", "export");
            expect(exported.stdout).not.toContain("correct-horse");

            const refused = await pulumi("one", "destroy", "--yes", "--skip-preview");
            expect(refused.exitCode).not.toBe(0);
            expect(refused.all).toMatch(
                /Cannot destroy cluster because deletion_protection is set to true/,
            );
            await set("one", { protect: "false" });
            // The resources that were deleted before the refusal are recreated. The disk was retained, and is adopted.
            await set("one", { adopt: "true" });
            await up("one");
            const destroyed = await pulumi("one", "destroy", "--yes", "--skip-preview");
            expect(destroyed.exitCode, destroyed.all).toBe(0);
            expect(bench.cloud.find("projects/*/locations/*/clusters/*")).toEqual([]);
            expect(
                bench.cloud
                    .find("projects/*/zones/*/disks/*")
                    .map(({ resource }) => resource.properties["size"]),
            ).toEqual([20]);

            await newStack("two", { size: "10", password: "x", adopt: "true", protect: "false" });
            const adopted = await up("two");
            expect(adopted).toMatch(/gcp:compute:Disk data imported/);
            await up("two", "--expect-no-changes");
        });

        it("replaces an adopted disk of another size, unless the program ignores the size", async () => {
            // Since 2026, the engine imports a resource with differences, and then updates or even replaces it (pulumi/docs#18198).
            writeFileSync(join(folder, "index.ts"), ADOPTION);
            const options = (ignoreChanges: string) => ["--config", `ignore=${ignoreChanges}`];
            await newStack("three", { size: "10" });
            const careless = await pulumi("three", "preview", ...options("labels"));
            expect(careless.all).toMatch(/gcp:compute:Disk data replace/);
            const careful = await pulumi("three", "preview", ...options("size"));
            expect(careful.all).not.toMatch(/replace/);
            // Pulumi's mark is one of the differences. Its update is harmless.
            expect(await up("three", ...options("size"))).toMatch(/gcp:compute:Disk data updated/);
            expect(
                bench.there("projects/acme/zones/sandbox-b/disks/db-b-0")!.properties["size"],
            ).toBe(20);
        });
    });
}
