// The keys `kubeconfig`, `context` and `clusters` of a stack's configuration, which name existing Kubernetes clusters. They belong to the
// program and not to a specification.

import { z } from "zod";
import { at, zonesIn } from "../specification/input";
import { type Problem, toProblems } from "../specification/problems";
import { type ClientSettings, sourcesOf, contentOf } from "../running/client";

/** The values as Pulumi provides them: text. */
export interface ExistingSettings {
    readonly kubeconfig?: string;
    readonly context?: string;
    /** JSON: zone -> {@link ZoneSettings}. */
    readonly clusters?: string;
}

/** The Kubernetes cluster of one zone. */
export interface ZoneSettings {
    /** Path or content of a kubeconfig. Default: KUBECONFIG, else ~/.kube/config. */
    readonly kubeconfig?: string | undefined;
    /** Context in the kubeconfig. Default: its current context. */
    readonly context?: string | undefined;
    /** URL of the API server, for pods in the other Kubernetes clusters. */
    readonly server: string;
}

const zoneSchema = z.strictObject({
    kubeconfig: z.string().min(1, "must not be empty").optional(),
    context: z.string().min(1, "must not be empty").optional(),
    server: z
        .string("the URL by which pods of the other clusters reach its API server is required")
        .regex(
            /^https:\/\/[^\s/?#]+$/,
            "must be the URL of an API server without a path, for example https://10.0.0.2:6443",
        ),
});

const clustersSchema = z.object({ clusters: z.record(z.string(), zoneSchema) });

const isExisting = (input: unknown): boolean =>
    (at(input, ["platform"]) ?? "existing") === "existing";
const isPerZone = (input: unknown): boolean =>
    at(input, ["layout"]) === "cluster-per-zone" && isExisting(input);

/** Finds problems of the settings. Which settings are allowed depends on the specification's input, as far as it can be read. */
export function settingsProblems(input: unknown, settings: ExistingSettings): Problem[] {
    if (!isPerZone(input)) {
        return settings.clusters === undefined
            ? []
            : [
                  {
                      path: "clusters",
                      value: "...",
                      reason: "belongs to layout cluster-per-zone on platform existing: remove the key",
                  },
              ];
    }
    const alone = (["kubeconfig", "context"] as const)
        .filter((key) => settings[key] !== undefined)
        .map((path): Problem => {
            const reason = `names one Kubernetes cluster: with layout cluster-per-zone, set quorum:clusters.<zone>.${path}`;
            return { path, value: "...", reason };
        });
    return [...alone, ...clustersProblems(zonesIn(input), settings.clusters)];
}

function clustersProblems(zones: readonly string[], text: string | undefined): Problem[] {
    if (text === undefined) {
        const reason =
            "layout cluster-per-zone needs the Kubernetes cluster of each zone: " +
            "pulumi config set --path quorum:clusters.<zone>.context, .kubeconfig and .server";
        return [{ path: "clusters", value: undefined, reason }];
    }
    const given = { clusters: fromJson(text) };
    const { error, data } = clustersSchema.safeParse(given);
    if (error) {
        return error.issues
            .flatMap((issue) => toProblems(clustersSchema, issue, given))
            .map(hideSecrets);
    }
    if (zones.length === 0) {
        return [];
    }
    return [
        ...zones
            .filter((zone) => !Object.hasOwn(data.clusters, zone))
            .map((zone): Problem => {
                const reason = `zone ${zone} needs its Kubernetes cluster: server, and a kubeconfig or context`;
                return { path: `clusters.${zone}`, value: undefined, reason };
            }),
        ...Object.keys(data.clusters)
            .filter((zone) => !zones.includes(zone))
            .map((zone): Problem => {
                const reason = `is no zone of quorum:zones (${zones.join(", ")}): add the zone, or remove this entry`;
                return { path: `clusters.${zone}`, value: "...", reason };
            }),
    ];
}

/**
 * Finds problems of the kubeconfigs that the settings name. Only the program itself checks them, because other machines have other files.
 *
 * Without this check, Pulumi's provider would print that the cluster is unreachable, and how to remove all of its objects from the state.
 */
export function kubeconfigProblems(input: unknown, settings: ExistingSettings): Problem[] {
    if (!isPerZone(input)) {
        return isExisting(input) ? problemsOfOne("", settings) : [];
    }
    const { data } = clustersSchema.safeParse({ clusters: fromJson(settings.clusters ?? "{}") });
    return Object.entries(data?.clusters ?? {}).flatMap(([zone, cluster]) =>
        problemsOfOne(`clusters.${zone}.`, cluster),
    );
}

/** The part of a kubeconfig that is checked. `kind delete cluster` leaves a kubeconfig with nulls. */
const kubeconfigSchema = z.object({
    contexts: z.array(z.object({ name: z.string() })).nullish(),
    "current-context": z.string().nullish(),
});

const readKubeconfigs = (settings: ClientSettings) =>
    sourcesOf(settings).flatMap((source) => {
        try {
            return [kubeconfigSchema.parse(contentOf(source))];
        } catch {
            // The error would quote the content, which may contain a secret.
            return [];
        }
    });

/** The context that the settings name, or else the current one. */
export const contextOf = (settings: ClientSettings): string | undefined =>
    settings.context ||
    (readKubeconfigs(settings)
        .map((each) => each["current-context"])
        .find(Boolean) ??
        undefined);

function problemsOfOne(prefix: string, settings: ClientSettings): Problem[] {
    const { kubeconfig, context } = settings;
    const found = readKubeconfigs(settings);
    if (kubeconfig && found.length === 0) {
        const reason = "there is no such file, or it is no kubeconfig";
        return [{ path: `${prefix}kubeconfig`, value: "...", reason }];
    }
    const names = found.flatMap(({ contexts }) => contexts ?? []).map(({ name }) => name);
    const chosen = contextOf(settings);
    // A kubeconfig without contexts counts as none.
    if (names.length === 0 || (chosen && names.includes(chosen))) {
        return [];
    }
    const reason = `the kubeconfig has no ${context ? "such" : "current"} context; its contexts are ${names.join(", ")}`;
    return [{ path: `${prefix}context`, value: context || undefined, reason }];
}

/** Hides values that may be the content of a kubeconfig, which contains keys. */
const hideSecrets = (problem: Problem): Problem =>
    problem.value === undefined || problem.path.endsWith(".server")
        ? problem
        : { ...problem, value: "..." };

/** Reads the Kubernetes clusters from settings without problems. */
export const clustersOf = ({ clusters }: ExistingSettings): Record<string, ZoneSettings> =>
    clustersSchema.parse({ clusters: fromJson(clusters ?? "{}") }).clusters;

function fromJson(text: string): unknown {
    try {
        return JSON.parse(text);
    } catch {
        return text;
    }
}
