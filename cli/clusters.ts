// Finds the database clusters of a Kubernetes cluster by the labels of their ConfigMaps.

import { isRehearsalCopy, ownerIn } from "../components/plan/names";
import { Failure } from "./failure";
import { type Kubernetes, unless } from "./kubernetes";

export interface Cluster {
    readonly namespace: string;
    readonly name: string;
}

/**
 * The clusters of one namespace, or of all. If the login may not read all namespaces, it tries that of the context, and the `likely` ones.
 */
export async function listClusters(
    kubernetes: Kubernetes,
    namespace: string | undefined,
    likely: readonly string[] = [],
): Promise<Cluster[]> {
    const query = { labelSelector: "app.kubernetes.io/part-of=quorum" };
    const list = (namespace?: string) =>
        kubernetes.listMetadata("configmaps", { namespace }, query);
    const guess = async () => {
        const tried = [...new Set([kubernetes.namespace ?? "default", ...likely])];
        const answers = await Promise.all(tried.map((each) => unless([403], list(each))));
        if (answers.some(Boolean)) return answers.flatMap((answer) => answer ?? []);
        throw new Failure("This login may not read all namespaces. Name one with --namespace.");
    };
    const found = namespace
        ? await list(namespace)
        : ((await unless([403], list())) ?? (await guess()));
    const clusters = found.map((each) => ({
        namespace: each.namespace!,
        name: ownerIn(each.labels) ?? "",
    }));
    const byName = new Map(clusters.map((each) => [`${each.namespace}/${each.name}`, each]));
    // The copy of a rehearsal has its original's name. That name must not become ambiguous for monitoring.
    return [...byName.values()].filter(
        (each) => each.name !== "" && (namespace !== undefined || !isRehearsalCopy(each)),
    );
}

interface Wanted {
    readonly namespace?: string | undefined;
    /** May be left out if there is only one cluster. */
    readonly name?: string | undefined;
    /** Whether `name` may be that of a member. It begins with the name of its cluster. */
    readonly mayBeMember?: boolean;
}

/** @throws Failure if no cluster fits, or several do. */
export async function findCluster(kubernetes: Kubernetes, wanted: Wanted): Promise<Cluster> {
    const { namespace, name, mayBeMember } = wanted;
    const parts = name?.split("-") ?? [];
    const beginnings = parts.map((_, cut) => parts.slice(0, parts.length - cut).join("-"));
    const names = mayBeMember ? beginnings : beginnings.slice(0, 1);
    // By default, a cluster's namespace has its name.
    const all = await listClusters(kubernetes, namespace, names);
    const longest = names.find((each) => all.some((cluster) => cluster.name === each));
    const named = name === undefined ? all : all.filter((cluster) => cluster.name === longest);
    const near = named.filter((cluster) => cluster.namespace === kubernetes.namespace);
    const fitting = near.length > 0 ? near : named;
    if (fitting.length === 1) return fitting[0]!;

    const choices = (clusters: readonly Cluster[]) =>
        clusters.map((each) => `\n  ${each.name} --namespace ${each.namespace}`).join("");
    if (fitting.length > 1)
        throw new Failure(`There are several clusters. Name one:${choices(fitting)}`);
    const where = namespace ? `namespace ${namespace} of the context` : "the context";
    throw new Failure(
        `There is no cluster${name ? ` ${name}` : ""} in ${where} ${kubernetes.context}. ` +
            (all.length > 0 ? `There are:${choices(all)}` : "Check --context and --namespace."),
    );
}
