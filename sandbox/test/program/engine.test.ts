// The fake engine's refusals, and its searches for leaks and wrong inputs. Quorum's tests show that Quorum meets none of them, which means
// something only if they exist. These tests do not prove that the real engine behaves like this; the rules come from its source code.

import resourceProto from "@pulumi/pulumi/proto/resource_pb.js";
import { describe, expect, test } from "vitest";
import { structOf } from "../../pulumi-engine/callbacks.js";
import { Deployment, type DeploymentOptions } from "../../pulumi-engine/deployment.js";
import { gcpProblems } from "../../pulumi-engine/gcp/check.js";
import {
    Secret,
    secretsSweep,
    type PropertyMap,
    type RunResult,
} from "../../pulumi-engine/index.js";
import { blankRegistration } from "../../pulumi-engine/requests.js";

const CLAIM = "kubernetes:core/v1:PersistentVolumeClaim";
const DISK = "gcp:compute/disk:Disk";

type Resource = [type: string, name: string, inputs: PropertyMap, protect?: true];

/** An update of a program that registers these resources. */
async function update(resources: readonly Resource[], options: Partial<DeploymentOptions> = {}) {
    const deployment = new Deployment({
        at: { stack: "test", project: "engine" },
        preview: false,
        outputsUnknown: false,
        config: {},
        state: new Map(),
        failOn: () => undefined,
        computed: () => undefined,
        invokes: {},
        ...options,
    });
    try {
        for (const [type, name, inputs, protect] of resources) {
            const request = new resourceProto.RegisterResourceRequest();
            request.setType(type).setName(name).setCustom(true).setObject(structOf(inputs));
            await deployment.register(request.setProtect(protect ?? false));
        }
        await deployment.finish();
    } catch (error) {
        if (!deployment.failed) throw error;
    }
    return { state: deployment.stateAfter(), errors: deployment.messages.map(({ text }) => text) };
}

describe("the engine refuses", () => {
    const claim = (storageClassName: string) => ({
        metadata: { name: "data" },
        spec: { storageClassName },
    });
    const disk = { name: "data", project: "acme", zone: "europe-west1-b", type: "pd-balanced" };

    test.each<[string, string, PropertyMap, string]>([
        ["Duplicate resource URN", CLAIM, claim("slow"), "one"],
        ['PersistentVolumeClaim "data" already exists', CLAIM, claim("slow"), "other"],
        ["disks/data' already exists", DISK, disk, "other"],
    ])("a name that is taken: %s", async (refusal, type, inputs, name) => {
        const { errors } = await update([
            [type, "one", inputs],
            [type, name, inputs],
        ]);
        expect(errors).toEqual([expect.stringContaining(refusal)]);
    });

    test("a default provider that is disabled", async () => {
        const config = { "pulumi:disable-default-providers": '["kubernetes"]' };
        const { errors } = await update([[CLAIM, "it", claim("slow")]], { config });
        expect(errors).toEqual([expect.stringContaining("Default provider for 'kubernetes'")]);
    });

    test("to delete or replace a protected resource", async () => {
        const { state } = await update([[CLAIM, "it", claim("slow"), true]]);
        const deleted = await update([], { state });
        const replaced = await update([[CLAIM, "it", claim("fast"), true]], { state });
        expect([...deleted.errors, ...replaced.errors]).toEqual([
            expect.stringContaining("cannot be deleted because it is protected"),
            expect.stringContaining("unable to replace resource"),
        ]);
    });
});

test("the sweep finds a password outside of an envelope: in inputs, in messages, and as base64 in outputs", () => {
    const password = "correct-horse";
    const inputs = { kept: new Secret(password), leaked: password };
    const run: Partial<RunResult> = {
        resources: [{ ...blankRegistration("it", CLAIM, "it"), inputs }],
        messages: [{ severity: "info", text: `the password is ${password}`, urn: "" }],
        outputs: { kept: { secret: password }, shown: [btoa(password)] },
    };
    expect(secretsSweep(run as RunResult, [password])).toEqual([
        "it inputs: leaked",
        "stack outputs: shown[0]",
        "message 0",
    ]);
});

test.each<[string, PropertyMap, string[]]>([
    [
        "container/nodePool:NodePool",
        { nodeLocations: "b", nodeConfig: { bootDisk: { sizeGB: 50, provisionedIops: "3000" } } },
        [
            "cluster is missing, and is required",
            "nodeLocations is a string, where a list of strings belongs",
            "nodeConfig.bootDisk.sizeGB is no input",
            "nodeConfig.bootDisk.provisionedIops is a string, where a number belongs",
        ],
    ],
    [
        "compute/disk:Disk",
        { labels: new Secret({ index: 0 }) },
        ["labels.index is a number, where a string belongs"],
    ],
    [
        "compute/subnetwork:Subnetwork",
        { network: "orders", role: "SPARE", secondaryIpRanges: [{ ipCidrRange: "10.68.0.0/16" }] },
        [
            'role is "SPARE", which is none of ACTIVE, BACKUP',
            "secondaryIpRanges[0].rangeName is missing, and is required",
        ],
    ],
])("the check against @pulumi/gcp finds wrong inputs of %s", (type, inputs, problems) => {
    const resources = [{ ...blankRegistration("", `gcp:${type}`, "it"), inputs }];
    expect(gcpProblems({ resources, invokes: [] })).toEqual(
        problems.map((problem) => `gcp:${type} it: ${problem}`),
    );
});
