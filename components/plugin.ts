// The Pulumi plugin of this package, for programs in other languages (PulumiPlugin.yaml, which build.ts writes). Its schema is generated
// from the keys of a specification (test/unit/package/plugin-schema.ts). Programs in TypeScript and JavaScript import the component itself.

import { provider as plugins } from "@pulumi/pulumi";
import { SpecError } from "./specification/problems";
import { inArguments } from "./specification/wording";
import { serveOneUpdate } from "./running/update";
import {
    type ExistingClusterArgs,
    existingPlatform,
    existingPlatforms,
    type ExistingPlatformsArgs,
} from "./platforms/existing";
import { openPlatform } from "./platforms/open";
import { DatabaseCluster, type DatabaseClusterArgs, outputsOf } from "./database-cluster";
import schema from "./plugin-schema.json";

const TYPE = "quorum:index:DatabaseCluster";

const provider: plugins.Provider = {
    version: schema.version,
    getSchema: () => Promise.resolve(JSON.stringify(schema)),
    construct: async (name, type, inputs, options) => {
        if (type !== TYPE) {
            throw new Error(`there is no ${type}, only ${TYPE}`);
        }
        const { kubeconfig, context, clusters, ...args } = inputs as DatabaseClusterArgs & Places;
        const kubernetes = await platformOf(name, args, { kubeconfig, context, clusters });
        const cluster = new DatabaseCluster(name, { ...args, kubernetes }, options);
        // A plugin can fail the update only by this call.
        await cluster.completed;
        const { cost, kubeconfig: created } = kubernetes ?? {};
        return { urn: cluster.urn, state: { ...outputsOf(cluster), cost, kubeconfig: created } };
    },
};

/** The arguments that take the place of `kubernetes`, which is no plain data. */
type Places = ExistingClusterArgs & Partial<ExistingPlatformsArgs>;

/** The platform that the arguments name; `undefined` for that of the options. */
async function platformOf(
    component: string,
    args: DatabaseClusterArgs,
    { clusters, ...one }: Places,
) {
    const name = `${component}-kubernetes`;
    const others = args.platform === "gke" ? "platform gke" : clusters && "clusters";
    const problems = Object.entries<unknown>({
        ...one,
        ...(args.platform === "gke" && { clusters }),
    })
        .filter(([, value]) => others && value !== undefined)
        .map(([path]) => ({
            path,
            value: "...",
            reason: `has no effect beside ${others!}: remove it`,
        }));
    if (problems.length > 0) throw new SpecError(problems, inArguments(component));
    if (args.platform === "gke") return openPlatform(name, { name: component, ...args });
    if (clusters) return existingPlatforms(name, { clusters });
    return (one.kubeconfig ?? one.context) === undefined ? undefined : existingPlatform(name, one);
}

// Pulumi calls the exported function.
export = (): Promise<void> => {
    serveOneUpdate();
    return plugins.main(provider, process.argv.slice(2));
};
