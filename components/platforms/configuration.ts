// A stack's configuration as the arguments of a database and its platform.

import * as pulumi from "@pulumi/pulumi";
import { PROGRAM_KEYS, readConfig, stackConfig, withPackageConfig } from "../specification/config";
import { SpecError } from "../specification/problems";
import type { ClusterSpecInput } from "../specification/spec";
import { unquotedProblems } from "../specification/stack-files";
import { inConfiguration, type Wording } from "../specification/wording";
import { isConfigSecret } from "../running/update";
import { acceptSpec } from "../rules/accept";
import { type ExistingSettings, kubeconfigProblems, settingsProblems } from "./existing-settings";

/** A checked configuration. */
export interface Configuration {
    /** For {@link DatabaseCluster} and {@link openPlatform}. The name is that of the stack, unless the configuration has one. */
    readonly args: ClusterSpecInput & { readonly wording: Wording };
    /** For {@link openPlatform}: the keys `kubeconfig`, `context` and `clusters`. */
    readonly settings: ExistingSettings;
}

/**
 * Reads the keys of the project in the stack's configuration (docs/configuration.md).
 *
 * @throws SpecError with every problem.
 */
export function readConfiguration(): Configuration {
    const project = pulumi.getProject();
    const settings = stackConfig(project);
    const wording = inConfiguration(project, settings["name"] === undefined ? "stack" : undefined);
    const secrets = Object.keys(settings).filter(
        (key) => !PROGRAM_KEYS.has(key) && isConfigSecret(`${project}:${key}`),
    );
    // No other problem is listed, because it could show the value.
    if (secrets.length > 0) {
        const reason =
            "is a secret or has one, and Kubernetes would store it in clear. Keys only name Secrets, and never have their content. If " +
            "the value is not confidential, set it again with --plaintext";
        throw new SpecError(
            secrets.map((path) => ({ path, value: "...", reason })),
            wording,
        );
    }
    const place = { root: pulumi.getRootDirectory(), project, stack: pulumi.getStack() };
    const given = { name: place.stack, ...withPackageConfig(readConfig(settings)) };
    const problems = [
        ...settingsProblems(given, settings),
        ...kubeconfigProblems(given, settings),
        ...unquotedProblems(settings, place),
    ];
    return { args: { ...acceptSpec(given, problems, wording).input, wording }, settings };
}
