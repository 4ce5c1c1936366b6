// The stack's configuration after `make up ENGINE=... IMAGE=...`.

import { expect, test } from "vitest";
import { applyWishes, checkedInConfig, pendingId } from "../../stack.js";

const checkedIn = {
    "quorum:name": "orders",
    "quorum:engine": "mysql",
    "quorum:image": "localhost/mysql:9.7",
    "quorum:version": "9.7.4",
    "quorum:agentImage": "localhost/node:26",
    "quorum:rcloneImage": "localhost/rclone:sid",
};

test("the stack's copy has the values of all environments, and those of the sandbox", () => {
    expect(checkedInConfig()).toMatchObject({
        ...checkedIn,
        "pulumi:disable-default-providers": ["kubernetes"],
        "quorum:zones": ["a", "b", "c"],
    });
});

test("without options, the configuration stays as it is", () => {
    expect(applyWishes(checkedIn, {})).toEqual(checkedIn);
});

test("another engine gets its own sandbox image, and the previous version is removed", () => {
    expect(applyWishes(checkedIn, { engine: "postgresql" })).toEqual({
        "quorum:name": "orders",
        "quorum:engine": "postgresql",
        "quorum:image": "localhost/postgresql:18",
        "quorum:agentImage": "localhost/node:26",
        "quorum:rcloneImage": "localhost/rclone:sid",
    });
});

test("the add-on backup gets the sandbox's store, and takes it along when it goes", () => {
    const backed = applyWishes(checkedIn, { addon: "backup" });
    expect(backed["quorum:backup"]).toMatchObject({ store: { bucket: "backups" } });
    expect(applyWishes({ ...backed, "quorum:addons": [] }, {})).not.toHaveProperty("quorum:backup");
});

test("a return to the checked-in engine restores its configuration", () => {
    const other = applyWishes(checkedIn, { engine: "postgresql" });
    expect(applyWishes(other, { engine: "mysql" })).toEqual(checkedIn);
});

test("the engine that is already configured keeps its version", () => {
    expect(applyWishes(checkedIn, { engine: "mysql" })).toEqual(checkedIn);
});

test("a requested image takes precedence", () => {
    const wishes = { image: "localhost/mysql:9.7-r1" };
    expect(applyWishes(checkedIn, wishes)).toEqual({
        ...checkedIn,
        "quorum:image": "localhost/mysql:9.7-r1",
    });
});

test("Node.js comes from the sandbox's own image, also in older stacks, unless another one is set", () => {
    const { "quorum:agentImage": image, ...before } = checkedIn;
    expect(applyWishes(before, {})).toEqual({ ...before, "quorum:agentImage": image });
    const own = { ...checkedIn, "quorum:agentImage": "node:22" };
    expect(applyWishes(own, {})).toEqual(own);
});

test("the configuration in the argument is not changed", () => {
    const config = { ...checkedIn };
    applyWishes(config, { engine: "postgresql", addon: "kine" });
    expect(config).toEqual(checkedIn);
});

test("an add-on gets its sandbox image, and keeps its other settings", () => {
    const config = { ...checkedIn, "quorum:kine": { replicas: 3 } };
    expect(applyWishes(config, { addon: "kine" })).toEqual({
        ...checkedIn,
        "quorum:addons": ["kine"],
        "quorum:allowChanges": ["trust:kine"],
        "quorum:kine": { replicas: 3, image: "localhost/kine:0.18.0" },
    });
});

test.each([
    ["kubernetes:core/v1:Namespace", { metadata: { name: "orders" } }, "orders"],
    ["kubernetes:core/v1:Secret", { metadata: { name: "s", namespace: "n" } }, "n/s"],
    [
        "gcp:compute/disk:Disk",
        { project: "p", zone: "sandbox-a", name: "orders-a-0", size: 10 },
        "projects/p/zones/sandbox-a/disks/orders-a-0",
    ],
    [
        "gcp:serviceaccount/account:Account",
        { project: "p", accountId: "orders-node" },
        "projects/p/serviceAccounts/orders-node@p.iam.gserviceaccount.com",
    ],
    // Google assigns its number.
    [
        "gcp:secretmanager/secretVersion:SecretVersion",
        { secret: "projects/p/secrets/s" },
        undefined,
    ],
    ["random:index/randomPassword:RandomPassword", { length: 16 }, undefined],
])(
    "the ID of a resource whose creation was interrupted follows from its inputs: %s",
    (type, inputs, id) => {
        expect(pendingId({ urn: "", type, inputs })).toBe(id);
    },
);

test("on the stand-in for Google Cloud, the program creates cluster, machines and disks", () => {
    const applied = applyWishes(checkedIn, { platform: "gke" });
    expect(applied).toEqual({
        ...checkedIn,
        "quorum:platform": "gke",
        "quorum:gke": { project: "quorum-sandbox", deletionProtection: false },
        "quorum:zones": ["sandbox-a", "sandbox-b", "sandbox-c"],
        "quorum:storage": { driver: "gce-disk", size: "10Gi" },
        "quorum:machines": { type: "e2-standard-4" },
        "gcp:project": "quorum-sandbox",
    });
});

test("a stack on the stand-in for Google Cloud keeps later settings", () => {
    const config = {
        ...applyWishes(checkedIn, { platform: "gke" }),
        "quorum:storage": { driver: "gce-disk", size: "20Gi" },
    };
    expect(applyWishes(config, { platform: "gke" })).toEqual(config);
    expect(applyWishes(config, {})).toEqual(config);
});
