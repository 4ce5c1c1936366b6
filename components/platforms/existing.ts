// The platform `existing`: Kubernetes clusters that exist already, by their kubeconfigs.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { ClientSettings } from "../running/client";
import { sharesProviderEnvironment } from "../running/update";
import { providerHooks } from "../objects/location";
import { type OnKubernetes, FIXED_SETTINGS, type Platform } from "../objects/platform";
import { contextOf } from "./existing-settings";

/** An existing Kubernetes cluster. */
export interface ExistingClusterArgs {
    /**
     * Path or content of a kubeconfig. The content may be an object, such as `kubeconfig` of a cluster of `@pulumi/eks`. Default: the files
     * in KUBECONFIG, else ~/.kube/config.
     *
     * The value is stored in the stack's state as a secret. With a path, every machine that updates the stack needs the file at that path.
     * With the default, each machine uses its own files.
     */
    readonly kubeconfig?: pulumi.Input<string | object>;
    /** Context in the kubeconfig. Default: its current context. `destroy` and `refresh` use the context of the last update. */
    readonly context?: pulumi.Input<string>;
}

/** One of several Kubernetes clusters. */
interface ExistingZoneArgs extends ExistingClusterArgs {
    /** URL of the API server, for pods in the other Kubernetes clusters, for example `https://10.0.0.2:6443`. */
    readonly server: pulumi.Input<string>;
}

export interface ExistingPlatformsArgs {
    /** Zone -> its Kubernetes cluster. */
    readonly clusters: Readonly<Record<string, ExistingZoneArgs>>;
}

/** Creates a provider for an existing Kubernetes cluster. The provider's name in Pulumi is `name`. */
export function existingPlatform(
    name: string,
    { kubeconfig, context }: ExistingClusterArgs = {},
): Platform {
    return { ...openCluster(name, { kubeconfig, context }), machinesOf: () => [] };
}

/** Creates a provider for the Kubernetes cluster of each zone (layout `cluster-per-zone`). Its name in Pulumi is `name`-`zone`. */
export function existingPlatforms(name: string, { clusters }: ExistingPlatformsArgs): Platform {
    const opened = Object.entries(clusters)
        .sort(([one], [other]) => (one < other ? -1 : 1))
        .map(
            ([zone, { server, kubeconfig, context }]) =>
                [
                    zone,
                    { ...openCluster(`${name}-${zone}`, { kubeconfig, context }), server },
                ] as const,
        );
    const { client, options, adoptingProvider } = opened[0]![1];
    return {
        client,
        options,
        adoptingProvider,
        clusters: Object.fromEntries(opened),
        machinesOf: () => [],
    };
}

/** The settings of a provider that say how it reaches Kubernetes. */
export interface ProviderSettings extends Pick<
    k8s.ProviderArgs,
    "kubeClientSettings" | "deleteUnreachable"
> {
    readonly kubeconfig?: pulumi.Input<string | object | undefined>;
    readonly context?: pulumi.Input<string | undefined>;
    readonly cluster?: pulumi.Input<string | undefined>;
}

/** Creates the provider for one Kubernetes cluster, with the settings that a database needs. */
export function openCluster(
    name: string,
    { kubeconfig, context: named, cluster, ...others }: ProviderSettings,
    opts: pulumi.ResourceOptions = {},
): OnKubernetes & { client: pulumi.Output<ClientSettings> } {
    const text = pulumi
        .output(kubeconfig)
        .apply((given) => (typeof given === "object" ? JSON.stringify(given) : given));
    // `destroy` and `refresh` run no program. Without a name in the state, they would follow `kubectl config use-context` to another cluster.
    const context =
        (named && typeof named === "string") || !sharesProviderEnvironment()
            ? named
            : pulumi.output({ kubeconfig: text, context: named }).apply(contextOf);
    const args = {
        ...others,
        // Another machine may lack a context that Quorum has chosen. A refresh there must not empty the state.
        deleteUnreachable:
            others.deleteUnreachable &&
            pulumi
                .all([others.deleteUnreachable, named])
                .apply(([wanted, name]) => (name ? wanted : undefined)),
        // With "", the provider reads the same files as kubectl. With undefined, the SDK would store the value of KUBECONFIG in the state.
        // On another machine that path does not exist, and a preview would fail. The provider would also read a list of files as one path.
        // An unknown kubeconfig is a secret too. Otherwise the update would violate the plan of its preview.
        kubeconfig: kubeconfig ? pulumi.secret(text.apply((given) => given ?? "")) : "",
        context,
        cluster,
        // ConfigMaps and Secrets change in place. Pods that must restart after a change have a checksum of the content.
        enableConfigMapMutable: true,
        enableSecretMutable: true,
        ...FIXED_SETTINGS,
        // A changed kubeconfig may still lead to the same Kubernetes cluster. Without a fixed identifier, it would replace every resource.
        // The change rules recognise another Kubernetes cluster by its identity.
        clusterIdentifier: "existing",
    } as k8s.ProviderArgs;
    let adoptingProvider: k8s.Provider | undefined;
    return {
        client: pulumi.output({ kubeconfig: text, context, cluster }),
        options: {
            provider: new k8s.Provider(name, args, { ...opts, hooks: providerHooks(name) }),
        },
        // This provider overwrites an object that exists already. So it is used only for kept data, and for objects that are proven to be
        // this stack's (objects/leftovers.ts). Any other object that exists must stop the update.
        adoptingProvider: () =>
            (adoptingProvider ??= new k8s.Provider(
                `${name}-kept`,
                { ...args, upsertExistingObjects: true },
                opts,
            )),
    };
}
