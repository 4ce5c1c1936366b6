// Opens the platform that a specification names.

import * as pulumi from "@pulumi/pulumi";
import { type SpecWithOutputs, replaceOutputs } from "../specification/late";
import { SpecError } from "../specification/problems";
import { Refusal } from "../specification/refusal";
import type { ClusterSpecInput } from "../specification/spec";
import { inArguments, type Wording } from "../specification/wording";
import type { ClientSettings } from "../running/client";
import { lookAt } from "../running/running";
import { acceptSpec } from "../rules/accept";
import { acceptPlaced } from "../rules/places";
import type { Platform } from "../objects/platform";
import { existingPlatform, existingPlatforms } from "./existing";
import { clustersOf, type ExistingSettings, settingsProblems } from "./existing-settings";
import type * as gke from "./gke/platform";

/**
 * Opens the platform of a database, and registers its resources. Their names begin with `name`. On platform `gke`, it creates the network,
 * Kubernetes and the node pools, which keep the defaults with which they were created.
 *
 * @param args The arguments of the database, with its `name`.
 * @param settings On platform `existing`, which Kubernetes clusters these are. Default: that of kubectl.
 * @throws SpecError with every problem.
 * @example
 * const kubernetes = await openPlatform("kubernetes", args);
 * new DatabaseCluster("database", { ...args, kubernetes });
 */
export async function openPlatform(
    name: string,
    { wording = inArguments(name), ...args }: SpecWithOutputs & { readonly wording?: Wording },
    settings: ExistingSettings = {},
): Promise<Platform> {
    const input = replaceOutputs(args, ({ placeholder }) => placeholder) as ClusterSpecInput;
    const problems = settingsProblems(input, settings);
    if (input.platform !== "gke") {
        if (problems.length > 0) throw new SpecError(problems, wording);
        return input.layout === "cluster-per-zone"
            ? existingPlatforms(name, { clusters: clustersOf(settings) })
            : existingPlatform(name, {
                  kubeconfig: settings.kubeconfig,
                  context: settings.context,
              });
    }
    const checked = acceptSpec(input, problems, wording);
    const { findKubernetes, gkePlatform } = loadGke();
    const found = await findKubernetes(checked);
    // Without an answer the platform still changes, because the change may be what lets this machine in.
    const running = found && (await lookAt(found, checked.spec).catch(() => undefined));
    const platform = gkePlatform(name, acceptPlaced(input, running, wording));
    // A preview that changes the Kubernetes cluster does not know its new kubeconfig.
    if (!found || !pulumi.runtime.isDryRun()) return platform;
    const foundClusters: Record<string, ClientSettings | undefined> = {};
    for (const zone of Object.keys(platform.clusters ?? {}))
        foundClusters[zone] = await findKubernetes(checked, zone);
    return { ...platform, client: pulumi.output(found), foundClusters };
}

/**
 * Loads the platform `gke`. Its package of Google Cloud is not a dependency, and only programs that use this platform need it.
 *
 * @throws Refusal with the command that installs it.
 */
function loadGke(): typeof gke {
    try {
        // eslint-disable-next-line @typescript-eslint/no-require-imports -- an import would be loaded by every program
        return require("./gke/platform") as typeof gke;
    } catch (error) {
        throw (error as NodeJS.ErrnoException).code === "MODULE_NOT_FOUND"
            ? new Refusal(
                  "Platform gke needs Pulumi's package of Google Cloud: npm install @pulumi/gcp@10. Nothing was changed.",
              )
            : error;
    }
}
