// Asks Secrets of other namespaces whether they consent to be read (plan/reads.ts). Only their annotations are used.

import type { KubeConfig } from "@kubernetes/client-node";
import { consents, type SecretName } from "../plan/reads";

/** The answer of a Secret. `unknown`: the login may not read it. */
export type Consent = "given" | "withheld" | "no Secret" | "unknown";

/**
 * @throws Error if Kubernetes does not answer.
 * @internal
 */
export async function readConsent(
    config: KubeConfig,
    secret: SecretName,
    reader: string,
): Promise<Consent> {
    const { CoreV1Api } = await import("@kubernetes/client-node");
    try {
        const { metadata } = await config.makeApiClient(CoreV1Api).readNamespacedSecret(secret);
        return consents(metadata?.annotations, reader) ? "given" : "withheld";
    } catch (error) {
        const { code } = error as { code?: number };
        if (code === 404) return "no Secret";
        if (code === 403) return "unknown";
        throw error;
    }
}
