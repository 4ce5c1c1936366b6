// The settings of a connection to Kubernetes, as Pulumi's provider has them.

import * as pulumi from "@pulumi/pulumi";
import { type ClientSettings, hasKubeconfig } from "./client";
import { argumentOf, valueIfKnown } from "./update";

/** The settings with which a provider reaches Kubernetes. */
export const clientOf = (provider: pulumi.ProviderResource): pulumi.Output<ClientSettings> =>
    pulumi.output({
        kubeconfig: argumentOf(provider, "kubeconfig"),
        context: argumentOf(provider, "context"),
        cluster: argumentOf(provider, "cluster"),
    });

/** The settings of a connection; `undefined` if they are not known yet, or if there is no kubeconfig. */
export async function usableSettings(
    client: pulumi.Output<ClientSettings> | undefined,
): Promise<ClientSettings | undefined> {
    const settings = client && (await valueIfKnown(client));
    return settings && hasKubeconfig(settings) ? settings : undefined;
}
