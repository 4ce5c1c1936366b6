// A program without Quorum that registers the same resources, each by its class and with its inputs written out.
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import { readFileSync } from "node:fs";

interface Resource {
    readonly type: string;
    readonly name: string;
    readonly inputs: Record<string, never>;
}

type ResourceClass = new (
    name: string,
    args: object,
    options: pulumi.CustomResourceOptions,
) => pulumi.Resource;

const provider = new k8s.Provider("hand-written");
const resources = JSON.parse(
    readFileSync(process.env["QUORUM_BENCH_RESOURCES"]!, "utf8"),
) as Resource[];

for (const { type, name, inputs } of resources) {
    // kubernetes:core/v1:Service is k8s.core.v1.Service.
    const [pkg, path = "", kind = ""] = type.split(":");
    if (pkg === "kubernetes") {
        const [group = "", version = ""] = path.split("/");
        const groups = k8s as unknown as Record<
            string,
            Record<string, Record<string, ResourceClass>>
        >;
        new groups[group.split(".")[0]!]![version]![kind]!(name, inputs, { provider });
    } else if (kind === "RandomUuid") {
        new random.RandomUuid(name);
    } else if (pkg === "random") {
        new random.RandomPassword(name, inputs as unknown as random.RandomPasswordArgs);
    } else if (pkg === "quorum") {
        new pulumi.ComponentResource(type, name, inputs);
    }
}
