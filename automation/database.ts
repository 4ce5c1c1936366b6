// The functions for a database: plan, deploy, status, destroy. Most calls run one command of Pulumi's CLI on one stack.

import { isDeepStrictEqual } from "util";
import * as pulumi from "@pulumi/pulumi";
import { StackNotFoundError, type PreviewOptions, type Stack } from "@pulumi/pulumi/automation";
import { hasKubeconfig } from "../components/running/client";
import { at } from "../components/specification/input";
import { Refusal } from "../components/specification/refusal";
import { isIdentity } from "../components/objects/identity";
import { objectNames } from "../components/plan/names";
import { settingsProblems, type ExistingSettings } from "../components/platforms/existing-settings";
import { type AcceptedSpec, acceptSpec, membersOf, reviveSpec } from "../components/rules/accept";
import { lookAt } from "../components/running/running";
import type { ClusterSpecInput, CompleteSpec } from "../components/specification/spec";
import type { Member } from "../components/plan/topology";
import { inConfiguration } from "../components/specification/wording";
import { Listener, type Changes, type Progress } from "./events";
import { setSecret, withStack, withWorkspace, type Workspace } from "./stack";

/** A database and its specification. */
export interface Request {
    /** Name of the Pulumi stack. It is also the name of the cluster if the specification has none. */
    readonly stack: string;
    readonly spec: Omit<ClusterSpecInput, "name"> & { readonly name?: string };
    /** The Kubernetes cluster, on platform `existing`. Default: KUBECONFIG, else ~/.kube/config. */
    readonly kubernetes?: ExistingSettings;
}

export interface Options {
    /**
     * Stops the command when the signal is aborted. Pulumi finishes or cancels the current steps and unlocks the stack. After that the
     * promise is rejected with the signal's reason. The next `deploy` continues from there.
     */
    readonly signal?: AbortSignal;
    /**
     * Reads every object from Kubernetes first, as `pulumi up --refresh` does. Then the update recreates objects that were deleted by hand.
     * Only for `plan` and `deploy`. Default: false.
     */
    readonly refresh?: boolean;
    /** Is called for each event about the members during the command. */
    readonly onProgress?: (progress: Progress) => void;
}

/** The result of {@link plan}. */
export interface Plan extends Changes {
    /** Whether the change rules refuse the update. The remarks say why. */
    readonly refused: boolean;
}

/** The stack's outputs, with secrets as plain text: `connection` and `binding` contain a password. */
export type Outputs = pulumi.Unwrap<Awaited<ReturnType<typeof import("../index")>>> & {
    /** Platform gke only. */
    readonly kubeconfig?: string;
};

export interface Deployment extends Changes {
    readonly outputs: Outputs;
}

/** The state of a database as Pulumi stores it. */
export interface Status {
    /** The specification of the last update, whether it completed or not. */
    readonly spec: CompleteSpec;
    readonly members: readonly Member[];
    /**
     * Whether an update has applied all of `spec`. If not, `deploy` continues it. It stays true if a later `deploy` of the same specification
     * fails, for example a repair with `refresh`: only the error of that call tells.
     */
    readonly completed: boolean;
    /** The outputs of the last completed update. */
    readonly outputs: Partial<Outputs>;
}

/**
 * Returns the effects of a deployment without changing anything.
 *
 * @throws SpecError with every problem if the specification is refused. Then no command was started.
 * @example
 * const { refused, remarks } = await plan(workspace, { stack: "orders", spec: { ...spec, replicas: 5 } });
 */
export async function plan(
    workspace: Workspace,
    request: Request,
    options: Options = {},
): Promise<Plan> {
    const listener = await listen(workspace, request, options);
    try {
        await run(workspace, request, options, listener, "borrow", (stack, how) =>
            stack.preview(how),
        );
        return { ...listener.changes(), refused: false };
    } catch (error) {
        if (listener.refused) {
            return { ...listener.changes(), refused: true };
        }
        throw error;
    }
}

/**
 * Creates a database, or changes it to the requested specification. The promise is resolved when every member is ready.
 *
 * @throws SpecError if the specification is refused, and ChangeRefusedError if the change is refused. Then nothing was changed.
 * @throws UpdateFailedError if the update failed before its end. Another call continues it.
 * @throws ConcurrentUpdateError (Pulumi's) while another update of the stack runs.
 */
export async function deploy(
    workspace: Workspace,
    request: Request,
    options: Options = {},
): Promise<Deployment> {
    const listener = await listen(workspace, request, options);
    const { outputs } = await run(workspace, request, options, listener, "create", (stack, how) =>
        stack.up(how),
    );
    const values = Object.entries(outputs).map(([name, { value }]) => [name, value as unknown]);
    return { ...listener.changes(), outputs: Object.fromEntries(values) as Outputs };
}

/** Deletes a database and its stack. `storage.onDelete` decides whether the data is kept. */
export async function destroy(
    workspace: Workspace,
    stack: string,
    { signal, onProgress }: Options = {},
): Promise<void> {
    const listener = new Listener(undefined, undefined, onProgress);
    await withStack(workspace, stack, (opened) =>
        ending(listener, signal, () =>
            opened.destroy({ ...quietly(listener, signal), remove: true }),
        ),
    );
}

/** Returns the names of all stacks of the workspace. */
export const stacks = (workspace: Workspace): Promise<string[]> =>
    withWorkspace(workspace, async (opened) => (await opened.listStacks()).map(({ name }) => name));

/** Returns the state of a database; `undefined` if there is none. It also works during an update. */
export async function status(workspace: Workspace, stack: string): Promise<Status | undefined> {
    try {
        return await withWorkspace(workspace, async (opened) =>
            statusOf((await opened.exportStack(stack)).deployment as Checkpoint),
        );
    } catch (error) {
        if (error instanceof StackNotFoundError) {
            return undefined;
        }
        throw error;
    }
}

/**
 * Removes the lock that an update leaves if its process is killed. Call it only if no update runs: of two simultaneous updates, each would
 * overwrite the state of the other.
 */
export const unlock = (workspace: Workspace, stack: string): Promise<void> =>
    withStack(workspace, stack, (opened) => opened.cancel());

/**
 * Checks a specification without running the CLI. Returns the specification with the cluster's name.
 *
 * @throws SpecError with every problem.
 */
export const check = (request: Request): ClusterSpecInput => accept(request).input;

/** @internal */
export function accept({ stack, spec, kubernetes = {} }: Request): AcceptedSpec {
    const wanted = { name: stack, ...spec };
    const wording = inConfiguration("quorum", spec.name === undefined ? "stack" : undefined);
    return acceptSpec(wanted, settingsProblems(wanted, kubernetes), wording);
}

/** Creates the listener of one command. It reads the running state as the stack's program does, so that both print the same remarks. */
async function listen(
    { environment }: Workspace,
    request: Request,
    { onProgress }: Options,
): Promise<Listener> {
    const kubernetes = { files: environment?.["KUBECONFIG"], ...request.kubernetes };
    const accepted = accept(request);
    const { spec } = accepted;
    const isOne = spec.platform === "existing" && kubernetes.clusters === undefined;
    const running =
        isOne && hasKubeconfig(kubernetes)
            ? await lookAt(kubernetes, spec).catch(() => undefined)
            : undefined;
    return new Listener(accepted, running, onProgress);
}

/** Configures the stack as `pulumi config set` does, and runs one command on it. */
function run<T>(
    workspace: Workspace,
    { stack, spec, kubernetes = {} }: Request,
    { signal, refresh }: Options,
    listener: Listener,
    missing: "create" | "borrow",
    command: (stack: Stack, how: PreviewOptions) => Promise<T>,
): Promise<T> {
    const work = async (opened: Stack) => {
        checkProgram(stack, (await opened.exportStack()).deployment as Checkpoint);
        await opened.setAllConfig(configOf(spec));
        // Not in parallel: each command rewrites the stack's file.
        for (const [key, { value }] of Object.entries(configOf(kubernetes))) {
            await setSecret(opened, key, value);
        }
        return ending(listener, signal, () =>
            command(opened, { ...quietly(listener, signal), refresh }),
        );
    };
    return withStack(workspace, stack, work, missing);
}

/** @throws Refusal if the stack has a resource of another program. Quorum's own program would delete it. */
function checkProgram(stack: string, { resources = [] }: Checkpoint): void {
    const other = resources.find((resource) => resource.protect === true || !isOfProgram(resource));
    if (other === undefined) return;
    throw new Refusal(
        `Stack ${stack} belongs to another program, and this call would ${other.protect ? "unprotect" : "delete"} ${other.urn}. Update the stack with that program.`,
    );
}

const DATABASE = "quorum:index:DatabaseCluster";

/** Whether index.ts registers such a resource. */
function isOfProgram({ type, urn }: { readonly type: string; readonly urn: string }): boolean {
    const [, , types, name] = urn.split("::") as [string, string, string, string];
    if (type === DATABASE) return types === DATABASE && name === "database";
    if (types.startsWith(`${DATABASE}$`)) return /^database(-|$)/.test(name);
    return /^(pulumi:|quorum:index:GkePlatform)/.test(types) || isIdentity(urn);
}

const quietly = ({ hear }: Listener, signal: AbortSignal | undefined): PreviewOptions => ({
    color: "never",
    onEvent: hear,
    ...(signal && { signal }),
});

/** Runs a command. If it fails, throws the reason from the engine's events, because the CLI's error has only an exit code. */
async function ending<T>(
    listener: Listener,
    signal: AbortSignal | undefined,
    command: () => Promise<T>,
): Promise<T> {
    signal?.throwIfAborted();
    try {
        return await command();
    } catch (error) {
        signal?.throwIfAborted();
        throw listener.failure(error);
    }
}

/** Configuration values in the form that the CLI writes: text, or JSON for everything else. */
const configOf = (values: object) =>
    Object.fromEntries(
        Object.entries(values)
            .filter(([, value]) => value !== undefined)
            .map(([key, value]) => [
                `quorum:${key}`,
                { value: typeof value === "string" ? value : JSON.stringify(value) },
            ]),
    );

interface Checkpoint {
    readonly resources?: readonly {
        readonly type: string;
        readonly urn: string;
        readonly dependencies?: readonly string[];
        readonly delete?: boolean;
        readonly protect?: boolean;
        readonly inputs?: unknown;
        readonly outputs?: Readonly<Record<string, unknown>>;
    }[];
}

function statusOf({ resources = [] }: Checkpoint): Status | undefined {
    const find = (type: string) => resources.find((resource) => resource.type === type);
    const database = find(DATABASE);
    if (database === undefined) {
        return undefined;
    }
    const spec = reviveSpec(database.inputs);
    // The binding depends on every member, so `destroy` deletes it first. The component is deleted last and keeps its outputs until then.
    const { binding } = objectNames(spec);
    const isBound = resources.some(
        ({ type, inputs }) =>
            type === "kubernetes:core/v1:Secret" && at(inputs, ["metadata", "name"]) === binding,
    );
    // Pulumi deletes last. The resource Protection depends on all objects that are to stay.
    const protection = find("quorum:index:Protection");
    const staying = new Set(protection?.dependencies);
    const isLeft = resources.some(
        (each) =>
            each.urn.includes(":DatabaseCluster$") &&
            each.type.startsWith("kubernetes:") &&
            (each.delete === true || !staying.has(each.urn)),
    );
    return {
        spec,
        members: membersOf(database.inputs),
        completed:
            isBound &&
            !isLeft &&
            isDeepStrictEqual(protection?.outputs?.["applied"], database.inputs) &&
            database.outputs?.["endpoints"] !== undefined,
        outputs: inClear(find("pulumi:pulumi:Stack")?.outputs ?? {}) as Partial<Outputs>,
    };
}

/** Replaces secrets by their values. In an exported state, a secret is an object with its JSON. */
const inClear = (outputs: unknown): unknown =>
    JSON.parse(JSON.stringify(outputs), (_, value: Record<string, unknown> | null) =>
        value?.[pulumi.runtime.specialSigKey] === pulumi.runtime.specialSecretSig
            ? (JSON.parse(value["plaintext"] as string) as unknown)
            : value,
    );
