// The Pulumi update that runs the program. A service can run many updates in one process, one after another or at once, so nothing here
// outlives its update. This file and state.ts have all uses of functions that Pulumi's SDK exports without declaring them.

import * as pulumi from "@pulumi/pulumi";
import { SupportsFeatureRequest } from "@pulumi/pulumi/proto/resource_pb";
import * as dependencies from "@pulumi/pulumi/runtime/dependsOn";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks";
import * as state from "@pulumi/pulumi/runtime/state";
import { AsyncResource } from "async_hooks";

interface Undeclared {
    readonly getStore: () => { readonly settings: { readonly options: { parallel?: number } } };
    readonly isConfigSecret: (key: string) => boolean;
    readonly gatherExplicitDependencies: (dependsOn: unknown) => Promise<pulumi.Resource[]>;
    readonly getAllTransitivelyReferencedResources: (
        resources: Set<pulumi.Resource>,
        excluded: Set<pulumi.Resource>,
    ) => Promise<pulumi.Resource[]>;
}

const sdk = { ...pulumi.runtime, ...state, ...dependencies } as unknown as Undeclared;

/**
 * Whether resource hooks can run. Pulumi's mocks, for tests of programs, do not know hooks, and would never register a resource
 * that has some.
 */
export function knowsHooks(): boolean {
    const monitor = pulumi.runtime.getMonitor();
    return !(monitor instanceof MockMonitor) || "registerResourceHook" in monitor;
}

/**
 * A hook that runs with the settings of the update that creates it. The SDK calls hooks outside of the context in which a plugin or an
 * inline program has these settings. There a preview would look like an update, and messages would not reach the engine. A name
 * that another hook has gets a number.
 */
export const hookOfUpdate = (
    name: string,
    run: pulumi.ResourceHookFunction,
    options?: pulumi.ResourceHookOptions,
): pulumi.ResourceHook =>
    new pulumi.ResourceHook(uniqueInUpdate(name), AsyncResource.bind(run), options);

/** Whether the stack's configuration has this key, or a part of its value, as a secret. */
export const isConfigSecret = (key: string): boolean => sdk.isConfigSecret(key);

/** Whether a resource has the option `protect`, its own or that of a parent. */
export const isProtected = (resource: pulumi.Resource): boolean =>
    Reflect.get(resource, "__protect") === true;

/** How many steps Pulumi takes at once (`--parallel`). Inline programs and plugins have it in their settings. */
export function parallelSteps(): number {
    const steps = Number(
        sdk.getStore().settings.options.parallel ?? process.env["PULUMI_NODEJS_PARALLEL"],
    );
    return steps > 0 ? steps : Infinity;
}

/** The value of an output; `undefined` while a preview does not know it. `apply` is no alternative: it skips an unknown value. */
export async function valueIfKnown<T>(output: pulumi.Output<T>): Promise<T | undefined> {
    const { isKnown, promise } = output as unknown as {
        readonly isKnown: Promise<boolean>;
        readonly promise: () => Promise<T>;
    };
    const [known, value] = await Promise.all([isKnown, promise()]);
    return known ? value : undefined;
}

/**
 * An argument of a provider; `undefined` if it was left out. In a preview, the SDK reports a missing argument as unknown. But only one that
 * is really unknown has a marker as its value.
 */
export function argumentOf(
    provider: pulumi.ProviderResource,
    name: string,
): pulumi.Output<string | undefined> {
    const output = Reflect.get(provider, name) as pulumi.Output<string> | undefined;
    return pulumi.output(
        output && markedValueOf(output).then((value) => (value === undefined ? undefined : output)),
    );
}

/** A provider for the options of a resource, if the choice takes time. The SDK waits for the provider's URN and ID before it registers the resource. */
export const laterProvider = (
    similar: pulumi.ProviderResource,
    chosen: Promise<pulumi.ProviderResource>,
): pulumi.ProviderResource =>
    Object.assign(Object.create(similar) as pulumi.ProviderResource, {
        urn: pulumi.output(chosen.then(({ urn }) => urn)),
        id: pulumi.output(chosen.then(({ id }) => id)),
        __registrationId: undefined,
    });

/** The value of an output, with a marker in place of each part that a preview does not know. */
const markedValueOf = (output: pulumi.Output<unknown>): Promise<unknown> =>
    (output as unknown as { promise: (marked: true) => Promise<unknown> }).promise(true);

/** A value that a preview does not know. A saved plan accepts any value in its place. */
export const unknownText = (): pulumi.Output<string> =>
    pulumi.output(pulumi.unknown) as unknown as pulumi.Output<string>;

/**
 * Waits for what a component depends on: a parent with an object, and the resources of `dependsOn` with their children, except the
 * component itself. `isPending` says that this preview only plans one of them.
 */
export async function awaitDependencies(
    component: pulumi.Resource,
    { dependsOn, parent }: pulumi.ResourceOptions,
) {
    const named = new Set(await sdk.gatherExplicitDependencies(dependsOn));
    if (pulumi.CustomResource.isInstance(parent)) named.add(parent);
    const all = await sdk.getAllTransitivelyReferencedResources(named, new Set([component]));
    const urns = await Promise.all(all.map(({ urn }) => valueIfKnown(urn)));
    // The children of a component in another language are not visible, so they may be new. A plugin gets its dependencies without IDs.
    const ids = await Promise.all(
        all.map(async (each) =>
            pulumi.CustomResource.isInstance(each)
                ? valueIfKnown(pulumi.output(each.id))
                : undefined,
        ),
    );
    return {
        resources: all,
        urns: urns.sort(),
        isPending: pulumi.runtime.isDryRun() && ids.includes(undefined),
    };
}

const shared = new WeakMap<object, Map<unknown, unknown>>();
let onlyUpdate: object | undefined;

/** Declares that this process serves one update. A plugin does, but the SDK separates the components that it constructs. */
export function serveOneUpdate(): void {
    onlyUpdate = {};
}

/** Whether the CLI has started this process, as it starts providers. An inline program can have another KUBECONFIG than they have. */
export const sharesProviderEnvironment = (): boolean =>
    onlyUpdate !== undefined || process.env["PULUMI_NODEJS_MONITOR"] !== undefined;

/** A value that all databases of an update share. The first of them creates it. */
export function sharedInUpdate<T>(key: unknown, create: () => T): T {
    const update = onlyUpdate ?? pulumi.runtime.getMonitor() ?? sdk.getStore();
    const values = shared.get(update) ?? new Map<unknown, unknown>();
    shared.set(update, values);
    if (!values.has(key)) values.set(key, create());
    return values.get(key) as T;
}

/** Prepares a task that repeats with a pause, in milliseconds, from `start` until `stop` or the end of the update. */
export function repeating(pause: number, task: () => Promise<void>) {
    const monitor = pulumi.runtime.getMonitor();
    // An update that is aborted or fails tells its program nothing, but its engine stops answering.
    const isRunning = () =>
        new Promise<boolean>((resolve) => {
            monitor!.supportsFeature(new SupportsFeatureRequest(), (error) => resolve(!error));
        }).catch(() => false);
    let isStopped = false;
    const start = (): void => {
        const run = async () => {
            if (isStopped || !(await isRunning())) return;
            await task();
            start();
        };
        // The timer must not keep the program running after its resources are registered.
        setTimeout(() => void run(), pause).unref();
    };
    return { start, stop: () => void (isStopped = true) };
}

/** The connection to the engine of each copy of the SDK. A program that pins another version runs on another copy than Quorum. */
function allMonitors() {
    const copies = Object.entries(require.cache)
        .filter(([file]) => /@pulumi.pulumi.runtime.settings\.js$/.test(file))
        .map(([, module]) => module!.exports as Pick<typeof pulumi.runtime, "getMonitor">);
    const monitors = new Set([pulumi.runtime, ...copies].map((copy) => copy.getMonitor()));
    // Old versions report nothing.
    return [...monitors].flatMap((each) => (each?.signalAndWaitForShutdown ? [each] : []));
}

/**
 * Keeps the update running until some work has ended. Pulumi deletes nothing unless the work succeeds.
 *
 * Pulumi deletes every resource that a finished program has not registered. The SDK reports a program as finished also if its promises wait
 * for each other, and an inline program also after an error in a promise. So that report is held back here.
 */
export async function beforeDeletions<T>(name: string, work: Promise<T>): Promise<T> {
    const done = pulumi.runtime.rpcKeepAlive();
    let outcome: "waiting" | "succeeded" | "failed" = "waiting";
    for (const monitor of knowsHooks() ? allMonitors() : []) {
        const report = monitor.signalAndWaitForShutdown.bind(monitor) as (
            ...args: unknown[]
        ) => void;
        const signalAndWaitForShutdown = (request: unknown, answer: (failure: null) => void) => {
            if (outcome === "succeeded") {
                report(request, answer);
                return;
            }
            if (outcome === "waiting") {
                console.error(
                    `${name} waits for a resource that waits for it, so nothing was deleted. Check its dependsOn and its outputs.`,
                );
                process.exitCode = 1;
            }
            answer(null);
        };
        Object.assign(monitor, { signalAndWaitForShutdown });
    }
    try {
        const result = await work;
        outcome = "succeeded";
        return result;
    } catch (error) {
        outcome = "failed";
        throw error;
    } finally {
        done();
    }
}

/** A name that no other caller in this update gets. It is `name` for the first one. */
function uniqueInUpdate(name: string): string {
    const counts = sharedInUpdate(uniqueInUpdate, () => new Map<string, number>());
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return count === 1 ? name : `${name}#${count}`;
}

/** The inputs that a hook gets, with the values of their secrets. The provider makes a whole field secret if a part of it is. */
export async function revealed(value: unknown): Promise<unknown> {
    if (pulumi.Output.isInstance<unknown>(value)) return revealed(await markedValueOf(value));
    if (typeof value !== "object" || value === null || pulumi.isUnknown(value)) return value;
    const parts = await Promise.all(
        Object.entries(value).map(async ([key, part]) => [key, await revealed(part)] as const),
    );
    return Array.isArray(value) ? parts.map(([, part]) => part) : Object.fromEntries(parts);
}
