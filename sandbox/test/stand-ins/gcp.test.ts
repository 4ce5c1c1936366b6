// The refusals and replacements of the stand-in for Pulumi's gcp provider. Quorum's tests show that Quorum meets none of them, which means
// something only if they exist. These tests do not show that Google has the same rules; the stand-in names their sources.

import { afterEach, describe, expect, test } from "vitest";
import { GoogleCloud } from "../../pulumi-engine/gcp/cloud.js";
import { credentialFor } from "../../pulumi/gke-gcloud-auth-plugin/credential.js";
import type { TreeObject } from "../../pulumi/property-tree.js";
import { FORCE_NEW, FORCE_NEW_WHEN, REQUIRED } from "../../pulumi/resource-gcp/force-new.js";
import { inputsInPackage } from "../../pulumi/resource-gcp/inputs.js";
import { TYPES } from "../../pulumi/resource-gcp/kinds/index.js";
import type { ProjectRules } from "../../pulumi/resource-gcp/project.js";
import { textAt } from "../../pulumi/resource-gcp/values.js";

const CLUSTER = "container/cluster:Cluster";
const POOL = "container/nodePool:NodePool";
const DISK = "compute/disk:Disk";
const SECRET = "secretmanager/secret:Secret";

const A_CLUSTER = {
    name: "orders",
    location: "europe-west1",
    network: "shared",
    subnetwork: "shared",
    ipAllocationPolicy: { clusterSecondaryRangeName: "pods" },
    initialNodeCount: 1,
    removeDefaultNodePool: true,
};
const A_DISK = { name: "data", zone: "europe-west1-b", type: "pd-balanced", size: 10 };
const A_SECRET = { secretId: "login", replication: { auto: {} } };
const PODS = { rangeName: "pods", ipCidrRange: "10.65.0.0/16" };

test("the tables for plans have all types, and name only inputs that @pulumi/gcp has", () => {
    const strangers = TYPES.flatMap((type) =>
        [...FORCE_NEW[type]!, ...Object.keys(FORCE_NEW_WHEN[type] ?? {}), ...REQUIRED[type]!]
            .filter((path) => !inputsInPackage(type).includes(path.split(".")[0]!))
            .map((path) => `${type} ${path}`),
    );
    expect(strangers).toEqual([]);
});

describe("the stand-in", () => {
    let google: GoogleCloud;
    afterEach(() => google.close());
    async function open(rules: ProjectRules = {}) {
        google = await GoogleCloud.open("acme", rules);
        return google.network("shared", [PODS]);
    }

    test.each<[string, string, TreeObject, ProjectRules?]>([
        [
            "has not been used in project",
            SECRET,
            A_SECRET,
            { services: ["compute.googleapis.com"] },
        ],
        ["gcp.resourceLocations violated", SECRET, A_SECRET, { regionsOnly: true }],
        ['"SSD_TOTAL_GB": request requires', CLUSTER, A_CLUSTER, { ssd: 250 }],
        ["1 to 40 lower-case letters", CLUSTER, { ...A_CLUSTER, name: "c".repeat(41) }],
        ["cannot be smaller than 10 GB", DISK, { ...A_DISK, size: 9 }],
        ["cannot be set for disk type", DISK, { ...A_DISK, provisionedIops: 3000 }],
        ["already exists", "compute/network:Network", { name: "shared" }],
        ["was not found", "compute/router:Router", { name: "lost", network: "nowhere" }],
        [
            "conflicts with existing subnetwork",
            "compute/subnetwork:Subnetwork",
            { name: "other", network: "shared", ipCidrRange: "10.65.128.0/20" },
        ],
        [
            "does not exist",
            "projects/iAMMember:IAMMember",
            {
                project: "acme",
                role: "roles/viewer",
                member: "serviceAccount:nobody@acme.iam.gserviceaccount.com",
            },
        ],
    ])("refuses a new resource: %s", async (refusal, type, args, rules) => {
        await open(rules);
        await expect(google.make(type, args)).rejects.toThrow(refusal);
    });

    test("refuses a pool whose machines do not support its disks", async () => {
        await open();
        await google.make(CLUSTER, A_CLUSTER);
        const pool = google.make(POOL, {
            name: "members",
            location: "europe-west1",
            cluster: "orders",
            nodeLocations: ["europe-west1-b"],
            nodeConfig: { machineType: "n4-standard-4", diskType: "pd-balanced" },
        });
        await expect(pool).rejects.toThrow("pd-balanced cannot be used with machine type n4");
    });

    test("deletes nothing that is protected or in use", async () => {
        const { network, subnetwork } = await open();
        const cluster = await google.make(CLUSTER, A_CLUSTER);
        const address = await google.make("compute/address:Address", { name: "used" });
        await google.cloud.update(address.id, (now) => ({ ...now, status: { users: ["a/b"] } }));
        await expect(google.provider.delete(cluster)).rejects.toThrow("deletion_protection");
        for (const used of [network, subnetwork, address]) {
            await expect(google.provider.delete(used)).rejects.toThrow("is already being used");
        }
    });

    test("keeps secondary ranges that a cluster uses, and does not add and remove ranges in one request", async () => {
        const { subnetwork } = await open();
        const cluster = await google.make(CLUSTER, { ...A_CLUSTER, deletionProtection: false });
        const secondaryIpRanges = [{ rangeName: "more", ipCidrRange: "10.66.0.0/16" }];
        const change = () =>
            google.provider.update(subnetwork, { ...subnetwork.inputs, secondaryIpRanges });
        await expect(change()).rejects.toThrow("'pods' is already being used");
        await google.provider.delete(cluster);
        await expect(change()).rejects.toThrow("Cannot add and remove secondary IP ranges");
    });

    test.each<[TreeObject, string]>([
        [
            { privateClusterConfig: { enablePrivateEndpoint: true } },
            "privateClusterConfig.privateEndpoint",
        ],
        [
            {
                controlPlaneEndpointsConfig: {
                    dnsEndpointConfig: { allowExternalTraffic: true },
                    ipEndpointsConfig: { enabled: false },
                },
            },
            "controlPlaneEndpointsConfig.dnsEndpointConfig.endpoint",
        ],
    ])("closes the public endpoint of a cluster with %j", async (args, path) => {
        await open();
        const { state } = await google.make(CLUSTER, { ...A_CLUSTER, ...args });
        expect(textAt(state, ...path.split("."))).toBe("203.0.113.1:6443");
        expect(state["endpoint"]).not.toBe("203.0.113.1:6443");
    });

    test("replaces a disk that was enlarged outside of Pulumi, unless the program ignores its size", async () => {
        await open();
        const made = await google.make(DISK, A_DISK);
        await google.cloud.update(made.id, (now) => ({
            ...now,
            properties: { ...now.properties, size: 20 },
        }));
        const labelled = { ...A_DISK, labels: { a: "b" } };
        const updated = await google.provider.update(made, labelled);
        expect(await google.provider.replaces(updated, labelled)).toEqual(["size"]);
        expect(await google.provider.replaces(updated, labelled, ["size"])).toEqual([]);
    });

    test("gives no login for a cluster outside of the sandbox", async () => {
        await open();
        const info = JSON.stringify({ spec: { cluster: { server: "https://other.invalid" } } });
        expect(() => credentialFor(info, google.cloud.directory)).toThrow(
            "is not a control plane of the sandbox",
        );
    });
});
