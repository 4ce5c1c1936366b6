// The look of a component at Kubernetes, and why there may be none.

import * as pulumi from "@pulumi/pulumi";
import { Refused } from "../pod/log";
import { Refusal } from "../specification/refusal";
import type { CompleteSpec } from "../specification/spec";
import { type ClientSettings, hasKubeconfig } from "./client";
import { lookAt, type Running } from "./running";
import { knowsHooks, valueIfKnown } from "./update";

export interface Inspection {
    readonly running?: Running;
    /** Why there is no running state. */
    readonly failure?: string;
    /** Left out if there is no kubeconfig. */
    readonly settings?: ClientSettings;
    /** Whether this is a preview that does not know the kubeconfig yet. */
    readonly isLater: boolean;
}

/** The Kubernetes clusters of a database. */
export interface Clients {
    /** The only one, or the one with the cluster record. */
    readonly home: pulumi.Output<ClientSettings>;
    /** Layout `cluster-per-zone`: the others, by zone. */
    readonly remotes: Readonly<Record<string, pulumi.Output<ClientSettings>>>;
}

/** Looks at a database cluster. Databases with the same `moment` share the parts that concern all of them. */
export async function inspect(
    clients: Clients,
    spec: CompleteSpec,
    moment?: string,
): Promise<Inspection> {
    const settings = await valueIfKnown(clients.home);
    // Under Pulumi's mocks, no real cluster is read.
    if (!settings || !knowsHooks() || !hasKubeconfig(settings)) {
        return { failure: "this process has no kubeconfig", isLater: !settings };
    }
    const remotes = await valueIfKnown(pulumi.all(clients.remotes));
    if (!remotes) return { failure: "a kubeconfig is not known yet", isLater: true };
    const inZone = ([zone, each]: [string, ClientSettings]) =>
        lookAt(each, spec, moment).catch((error: unknown) => {
            throw new Error(`zone ${zone}: ${(error as Error).message}`);
        });
    return Promise.all([
        lookAt(settings, spec, moment),
        ...Object.entries(remotes).map(inZone),
    ]).then(
        ([home, ...others]) => ({
            running: others.reduce(withMembersOf, home),
            settings,
            isLater: false,
        }),
        (error: unknown) => {
            if (error instanceof Refused)
                throw new Refusal(`${spec.name}: ${error.message}. Nothing was changed.`);
            return { failure: (error as Error).message, settings, isLater: false };
        },
    );
}

/** Adds the members of another Kubernetes cluster, with their claims and Services. */
const withMembersOf = (all: Running, { members, claims, services = [] }: Running): Running => ({
    ...all,
    members: [...all.members, ...members],
    claims: [...all.claims, ...claims],
    services: all.services?.concat(
        services.filter((service) => members.some(({ name }) => name === service)),
    ),
});
