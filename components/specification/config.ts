// Stack configuration -> unchecked specification. Pulumi passes every value as text.

import * as pulumi from "@pulumi/pulumi";
import { SPEC_KEYS } from "./spec";

/** Keys whose values stay text even if they look like a number, such as version `18`. */
const TEXT_KEYS: ReadonlySet<string> = new Set([
    "name",
    "engine",
    "version",
    "finalizeUpgrade",
    "image",
    "agentImage",
    "rcloneImage",
    "imagePullPolicy",
    "layout",
    "platform",
    "namespace",
    "clusterDomain",
    "primary",
    "database",
    "durability",
    "replication",
]);

/** Keys of the program that are not part of a cluster's specification. */
export const PROGRAM_KEYS: ReadonlySet<string> = new Set(["kubeconfig", "context", "clusters"]);

/**
 * Reads all keys of one configuration namespace. Values that are no text in a specification are parsed as JSON if possible. The
 * specification's validation reports all wrong keys and values at once, so nothing is refused here.
 */
export function readConfig(values: Readonly<Record<string, string>>): Record<string, unknown> {
    const input: Record<string, unknown> = {};
    for (const [key, text] of Object.entries(values)) {
        if (!PROGRAM_KEYS.has(key)) {
            const value = TEXT_KEYS.has(key) ? text : fromJson(text);
            // The type of an unknown key is unknown too, so messages show the number as it was written: 8.0, not 8.
            const isOther = typeof value === "number" && `${value}` !== text;
            input[key] = isOther && !SPEC_KEYS.includes(key) ? text : value;
        }
    }
    return input;
}

/** Key of Pulumi's package for Google Cloud that names the project. `quorum:gke.project` overrides it. */
const GOOGLE_PROJECT = "gcp:project";

/** Adds values from the configuration of Pulumi's own packages. */
export function withPackageConfig(
    input: Readonly<Record<string, unknown>>,
    all: Readonly<Record<string, string>> = pulumi.runtime.allConfig(),
): Record<string, unknown> {
    const project = all[GOOGLE_PROJECT];
    const gke = input.gke ?? {};
    return input.platform === "gke" && project !== undefined && typeof gke === "object"
        ? { ...input, gke: { project, ...gke } }
        : { ...input };
}

/** The stack's configuration of this project, by key without the project's namespace. */
export function stackConfig(project: string): Record<string, string> {
    const prefix = `${project}:`;
    return Object.fromEntries(
        Object.entries(pulumi.runtime.allConfig())
            .filter(([key]) => key.startsWith(prefix))
            .map(([key, value]) => [key.slice(prefix.length), value]),
    );
}

/** The text itself if it is no JSON. */
export function fromJson(text: string): unknown {
    try {
        return JSON.parse(text);
    } catch {
        return text;
    }
}
