// The look of a component at Kubernetes, and why there may be none.

import type * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import { type ClientSettings, hasKubeconfig } from "./client";
import { lookAt, type Running } from "./running";
import { knowsHooks, valueIfKnown } from "./update";

export interface Sight {
    readonly running?: Running;
    /** Why there is no running state. */
    readonly failure?: string;
    /** Left out if there is no kubeconfig. */
    readonly settings?: ClientSettings;
    /** Whether this is a preview that does not know the kubeconfig yet. */
    readonly isLater: boolean;
}

/** Looks at a database cluster. Databases with the same `moment` share the parts that concern all of them. */
export async function lookThrough(
    client: pulumi.Output<ClientSettings>,
    spec: CompleteSpec,
    moment: string,
): Promise<Sight> {
    const settings = await valueIfKnown(client);
    // Under Pulumi's mocks, no real cluster is read.
    if (!settings || !knowsHooks() || !hasKubeconfig(settings)) {
        return { failure: "this process has no kubeconfig", isLater: !settings };
    }
    return lookAt(settings, spec, moment).then(
        (running) => ({ running, settings, isLater: false }),
        (error: unknown) => ({ failure: (error as Error).message, settings, isLater: false }),
    );
}
