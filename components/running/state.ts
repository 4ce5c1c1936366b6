// The stack's state, as Pulumi's engine shows it to a program.

import * as pulumi from "@pulumi/pulumi";
import {
    ResourceInvokeRequest,
    type ResourceInvokeResponse,
} from "@pulumi/pulumi/proto/resource_pb";
import type * as protobuf from "google-protobuf/google/protobuf/struct_pb";
import { createRequire } from "module";
import { setTimeout } from "timers/promises";
import { promisify } from "util";
import { at } from "../specification/input";
import { knowsHooks } from "./update";

export type Outputs = Readonly<Record<string, unknown>>;

/** The outputs of a resource that this update has registered. The engine drops those of a component whose inputs change. */
export async function storedOutputs(urn: string): Promise<Outputs> {
    const { state } = (await pulumi.runtime.invoke("pulumi:pulumi:getResource", { urn })) as {
        state?: Outputs;
    };
    return state ?? {};
}

export interface StoredResource {
    readonly urn: string;
    readonly type: string;
    readonly outputs: Outputs;
}

/**
 * The engine writes the state meanwhile. With a local backend, a read fails while the file with the state's attributes is empty (setAttrs in
 * gocloud.dev/blob/fileblob).
 */
const TRIES = 20;
const PAUSE_MILLISECONDS = 100;

/** All resources of the stack, also those that this update has not registered yet. The engine loads the whole state for it. */
export async function storedResources(): Promise<StoredResource[]> {
    // Pulumi's mocks have no state.
    if (!knowsHooks()) return [];
    const monitor = pulumi.runtime.getMonitor()!;
    const fullName = [pulumi.getOrganization(), pulumi.getProject(), pulumi.getStack()].join("/");
    const requireOfSdk = createRequire(require.resolve("@pulumi/pulumi"));
    const { Struct } = requireOfSdk("google-protobuf/google/protobuf/struct_pb") as typeof protobuf;
    const invoke = promisify<ResourceInvokeRequest, ResourceInvokeResponse>(
        monitor.invoke.bind(monitor),
    );
    // The SDK's `invoke` would construct every resource that an output refers to, and fail for those that are not registered yet.
    const read = (stackName: string, tries = TRIES): Promise<ResourceInvokeResponse> =>
        invoke(
            new ResourceInvokeRequest()
                .setTok("pulumi:pulumi:readStackResourceOutputs")
                .setArgs(Struct.fromJavaScript({ stackName })),
        ).catch(async (error: unknown) => {
            if (tries === 1 || !String(error).includes("failed to load checkpoint")) throw error;
            await setTimeout(PAUSE_MILLISECONDS);
            return read(stackName, tries - 1);
        });
    const response = await read(fullName).catch((error: unknown) => {
        // The deprecated layout of a self-managed backend has no projects.
        if (String(error).includes("invalid character '/'")) return read(pulumi.getStack());
        throw error;
    });
    const { outputs } = response.getReturn()!.toJavaScript();
    return Object.entries(outputs as unknown as Record<string, StoredResource>).map(
        ([urn, resource]) => ({ ...resource, urn, outputs: opened(resource.outputs) as Outputs }),
    );
}

/** The UIDs of the objects in a state. */
export const uidsIn = (state: readonly StoredResource[]): ReadonlySet<unknown> =>
    new Set(state.map(({ outputs }) => at(outputs, ["metadata", "uid"])));

/** A value with the content of each secret in place of the secret. */
function opened(value: unknown): unknown {
    if (pulumi.runtime.isRpcSecret(value)) return opened(pulumi.runtime.unwrapRpcSecret(value));
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, opened(part)]));
}
