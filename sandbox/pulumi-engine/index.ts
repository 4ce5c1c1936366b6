// A fake Pulumi engine for tests. It runs a whole program (its index.ts, configuration and hooks) through the SDK's own runner, without
// Pulumi's CLI, providers or a cluster, and returns everything that the program registered.
//
//     const first = await runProgram({ config: { engine: "mysql", members: "3" } });
//     const next = await runProgram({ config: { engine: "mysql", members: "5" }, previous: first });
//
// It does not prove that the program's own TypeScript loader works (test/harness/pods does), that a provider or an API server accepts the
// objects, or that anything becomes ready. It does not support refresh, targets, destroy, remote components, error hooks, and transforms of
// the stack or of invokes. It ignores aliases, so a renamed resource is created again. If a run fails before it has deleted a replaced object,
// that object is forgotten. In a preview, the CLI shows a hook's refusal after the words "Preview failed: ", which are left out here.

import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { NOTHING_HAPPENED, runChild, type ChildResult } from "./child.js";
import { Deployment, type GoogleSide, type InvokeAnswers } from "./deployment.js";
import { inAPlace } from "./places.js";
import { fullKeyOf, missingConfig, readProject, stackConfig } from "./project.js";
import type { Project } from "./project.js";
import type { ComputedOutputs } from "./provider-outputs.js";
import type { ProcessReport, Registration, RunResult, StackOutput } from "./registration.js";
import { serve } from "./server.js";
import type { StackIdentity } from "./urn.js";
import { Asset, ResourceReference, Secret, type PropertyMap, type Value } from "./values.js";

export { valueAt } from "./property-path.js";
export type { Registration, RunResult } from "./registration.js";
export { filesLoadedOf } from "./loaded-files.js";
export { secretsSweep } from "./secrets-sweep.js";
export { deletionOrderOf, dependsOnTransitively, orderOf } from "./order.js";
export { mapWithoutSecrets, Secret, withoutSecrets } from "./values.js";
export type { PropertyMap, Value } from "./values.js";

/** The repository's own program. */
const PROGRAM = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const TIMEOUT_MILLISECONDS = 600_000;
/** The exit code of the Pulumi CLI for a failed deployment. */
const DEPLOYMENT_FAILED = 255;

export interface RunOptions {
    /** Stack configuration. Keys without a namespace are the project's own. */
    config: Readonly<Record<string, string>>;
    /** The keys of `config` that are secret. */
    secretKeys?: readonly string[];
    /** `pulumi preview` in place of `pulumi up`. */
    preview?: boolean;
    /** Default "test". */
    stack?: string;
    /** Default: the name in Pulumi.yaml. */
    project?: string;
    /** The folder of the program's Pulumi.yaml. Default: this repository. */
    program?: string;
    /** The run whose state this one continues. Default: a new stack. */
    previous?: RunResult;
    /** For previews: all outputs of a new resource are unknown, even those that repeat an input. */
    outputsUnknown?: boolean;
    /**
     * The error message if a provider fails to create, update or delete a resource; undefined if it succeeds. Only for updates. A
     * Kubernetes object that fails exists anyway, but never became ready.
     */
    failOn?: (urn: string) => string | undefined;
    /** Outputs that a provider computes, in addition to those that the engine knows (Kubernetes, random, gcp). */
    computed?: ComputedOutputs;
    /** Answers to provider functions, by token. Any other function call fails. */
    invokes?: InvokeAnswers;
    /** Google's part of an update (gcp/cloud.ts). Default: outputs are invented, and nothing is refused. */
    google?: GoogleSide;
    /** Environment variables of the program, in addition to PATH and HOME. */
    environment?: Readonly<Record<string, string>>;
    /** Report the files that the program's process loads, its processor time and its memory, as `process` of the result. Default: false. */
    report?: boolean;
    /** Start the program as the Pulumi CLI does, without the changes that make tests faster. For measurements. Default: false. */
    asInstalled?: boolean;
    /** In milliseconds. A longer run is rejected. Default: 10 minutes. */
    timeout?: number;
}

/** Runs the program once, to its end. Runs of one test file can overlap. If there are more of them than processors, the others wait. */
export function runProgram(options: RunOptions): Promise<RunResult> {
    return inAPlace(() => runNow(options));
}

/** The authority of the members' certificates, in the ConfigMap that a job writes and the program then reads. */
export const AUTHORITY = "-----BEGIN CERTIFICATE-----\n";
const shownAuthority: ComputedOutputs = ({ type, managed, id }) =>
    type === "kubernetes:core/v1:ConfigMap" && !managed && id.endsWith("-certificates")
        ? { data: { "ca.crt": AUTHORITY } }
        : undefined;

async function runNow(options: RunOptions): Promise<RunResult> {
    const started = Date.now();
    const project = readProject(options.program ?? PROGRAM);
    const at = {
        stack: options.stack ?? "test",
        project: options.project ?? project.name ?? "quorum",
    };
    const config = stackConfig(project, at.project, options.config);
    const preview = options.preview ?? false;
    const deployment = new Deployment({
        at,
        preview,
        outputsUnknown: options.outputsUnknown ?? false,
        config,
        state: stateOf(options.previous),
        failOn: options.failOn ?? (() => undefined),
        computed: (registration) =>
            options.computed?.(registration) ?? shownAuthority(registration),
        invokes: options.invokes ?? {},
        google: options.google,
    });
    const child = refuseMissingConfig(deployment, project, at, config)
        ? NOTHING_HAPPENED
        : await runAgainst(deployment, options, { project, at, config, preview });
    return {
        exitCode: deployment.failed ? DEPLOYMENT_FAILED : child.exitCode,
        preview,
        ...at,
        config,
        messages: deployment.messages,
        stdout: child.stdout,
        stderr: child.stderr,
        process: child.report === "" ? undefined : (JSON.parse(child.report) as ProcessReport),
        resources: deployment.resources,
        outputs: stackOutputs(deployment.stackOutputs),
        invokes: deployment.invokes,
        steps: deployment.steps,
        state: deployment.stateAfter(),
        duration: Date.now() - started,
    };
}

function stateOf(previous: RunResult | undefined): ReadonlyMap<string, Registration> {
    if (previous?.preview === true) {
        throw new Error("`previous` is a preview, which leaves no state: give the run before it");
    }
    return previous?.state ?? new Map<string, Registration>();
}

/** Reports missing configuration, as the CLI does before it starts the program. */
function refuseMissingConfig(
    deployment: Deployment,
    project: Project,
    at: StackIdentity,
    config: Readonly<Record<string, string>>,
): boolean {
    const missing = missingConfig(project, at.project, config);
    for (const key of missing) {
        const text = `Stack '${at.stack}' is missing configuration value '${key}'`;
        deployment.messages.push({ severity: "error", text, urn: "" });
    }
    deployment.failed ||= missing.length > 0;
    return missing.length > 0;
}

/** The options with their defaults. */
interface Settled {
    project: Project;
    at: StackIdentity;
    config: Readonly<Record<string, string>>;
    preview: boolean;
}

async function runAgainst(
    deployment: Deployment,
    options: RunOptions,
    settled: Settled,
): Promise<ChildResult> {
    const timeout = options.timeout ?? TIMEOUT_MILLISECONDS;
    const secretKeys = (options.secretKeys ?? []).map((key) => fullKeyOf(key, settled.at.project));
    const environment = options.environment ?? {};
    const server = await serve(deployment);
    try {
        const child = await runChild(
            {
                ...settled,
                address: server.address,
                secretKeys,
                environment,
                timeout,
                report: options.report ?? false,
                asInstalled: options.asInstalled ?? false,
            },
            () => deployment.failed,
        );
        if (child.timedOut) {
            throw new Error(
                `the program did not end within ${timeout / 1000} s; it had registered ` +
                    `${deployment.resources.length} resources, the last one ` +
                    `${deployment.resources.at(-1)?.urn ?? "none"}\n${child.stdout}${child.stderr}`,
            );
        }
        return child;
    } finally {
        server.close();
    }
}

function stackOutputs(outputs: PropertyMap): Record<string, StackOutput> {
    return Object.fromEntries(
        Object.entries(outputs).map(([key, value]) => [key, stackOutput(value)]),
    );
}

function stackOutput(value: Value): StackOutput {
    if (value instanceof Secret) {
        return { secret: stackOutput(value.value) };
    }
    if (value instanceof ResourceReference) {
        return { urn: value.urn, id: stackOutput(value.id) };
    }
    if (value instanceof Asset) {
        return stackOutputs(value.content);
    }
    if (Array.isArray(value)) {
        return value.map(stackOutput);
    }
    return typeof value === "object" && value !== null ? stackOutputs(value) : value;
}
