// The platform of a component that names none: the Kubernetes cluster of the provider in its options, or of Pulumi's default provider.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { Refusal } from "../specification/refusal";
import { argumentOf, sharedInUpdate, valueIfKnown } from "../running/update";
import type { Platform } from "../objects/platform";
import { openCluster, type ProviderSettings } from "./existing";

/** The providers that options name. A later one takes precedence. */
export const providersIn = ({
    provider,
    providers = [],
}: pulumi.ComponentResourceOptions): pulumi.ProviderResource[] => [
    ...Object.values(providers),
    ...(provider ? [provider] : []),
];

export const isOfKubernetes = (provider: pulumi.ProviderResource): boolean =>
    k8s.Provider.isInstance(provider);

/**
 * Opens the Kubernetes cluster that the options lead to. Quorum uses a provider of its own with the same connection. So it has the
 * settings that a database needs, and a change of the caller's provider replaces nothing. Databases with the same provider and
 * parent share it. With another parent's provider, a database would be destroyed with that parent.
 *
 * @throws Refusal if there is no provider, and the stack forbids the default one.
 */
export function inheritedPlatform(name: string, opts: pulumi.ComponentResourceOptions): Platform {
    const { parent } = opts;
    const source =
        providersIn(opts).findLast(isOfKubernetes) ?? parent?.getProvider("kubernetes:core/v1:Pod");
    const open = (): Platform => ({
        ...openCluster(
            `${name}-quorum`,
            source ? settingsOf(source, name) : defaultSettings(name),
            { parent, protect: false, dependsOn: source },
        ),
        machinesOf: () => [],
    });
    const byParent = sharedInUpdate(
        source ?? pulumi.runtime.getMonitor(),
        () => new Map<unknown, Platform>(),
    );
    if (!byParent.has(parent)) byParent.set(parent, open());
    return byParent.get(parent)!;
}

const renderRefusal = (name: string) =>
    new Refusal(
        `${name}: its provider has renderYamlToDirectory. A database cannot be rendered, because its members must change in order: use a provider that reaches Kubernetes.`,
    );

/** A provider has its arguments as outputs, each as text. */
function settingsOf(provider: pulumi.ProviderResource, name: string): ProviderSettings {
    const checked = valueIfKnown(argumentOf(provider, "renderYamlToDirectory")).then((folder) => {
        if (!folder) return argumentOf(provider, "kubeconfig");
        throw renderRefusal(name);
    });
    const parsed = <T>(key: string) =>
        argumentOf(provider, key).apply(
            (text) => (typeof text === "string" ? JSON.parse(text) : text) as T,
        );
    return {
        kubeconfig: pulumi.output(checked),
        context: argumentOf(provider, "context"),
        cluster: argumentOf(provider, "cluster"),
        kubeClientSettings: parsed("kubeClientSettings"),
        deleteUnreachable: parsed("deleteUnreachable"),
    };
}

function defaultSettings(name: string): ProviderSettings {
    const { getConfig } = pulumi.runtime;
    const forbidden = JSON.parse(getConfig("pulumi:disable-default-providers") ?? "[]") as string[];
    if (forbidden.includes("kubernetes") || forbidden.includes("*")) {
        throw new Refusal(
            `${name} has no provider for Kubernetes, and pulumi:disable-default-providers forbids the default one. Pass a provider in its options.`,
        );
    }
    if (getConfig("kubernetes:renderYamlToDirectory")) throw renderRefusal(name);
    return {
        kubeconfig: getConfig("kubernetes:kubeconfig"),
        context: getConfig("kubernetes:context"),
        cluster: getConfig("kubernetes:cluster"),
    };
}
