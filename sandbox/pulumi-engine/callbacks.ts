// Calls back into the running program: its resource hooks and transforms.

import callbackProto from "@pulumi/pulumi/proto/callback_pb.js";
import callbackService from "@pulumi/pulumi/proto/callback_grpc_pb.js";
import resourceProto from "@pulumi/pulumi/proto/resource_pb.js";
import { credentials } from "@grpc/grpc-js";
import structProto from "google-protobuf/google/protobuf/struct_pb.js";
import type { Callback } from "@pulumi/pulumi/proto/callback_pb.js";
import type { CallbacksClient } from "@pulumi/pulumi/proto/callback_grpc_pb.js";
import type {
    RegisterResourceHookRequest,
    TransformRequest,
    TransformResponse,
} from "@pulumi/pulumi/proto/resource_pb.js";
import type { Struct } from "google-protobuf/google/protobuf/struct_pb.js";
import type { Registration } from "./registration.js";
import { encodeProperties, type PropertyMap } from "./values.js";

interface Hook {
    callback: Callback;
    onDryRun: boolean;
}

/** The arguments of a hook. A value is undefined if it does not exist at that moment. */
export interface HookArguments {
    newInputs?: PropertyMap | undefined;
    oldInputs?: PropertyMap | undefined;
    newOutputs?: PropertyMap | undefined;
    oldOutputs?: PropertyMap | undefined;
}

export class Callbacks {
    private readonly clients = new Map<string, CallbacksClient>();
    private readonly hooks = new Map<string, Hook>();

    /** Throws if the name is taken. */
    registerHook(request: RegisterResourceHookRequest): void {
        const name = request.getName();
        if (this.hooks.has(name)) {
            throw new Error(`resource hook already registered for name "${name}"`);
        }
        this.hooks.set(name, {
            callback: request.getCallback()!,
            onDryRun: request.getOnDryRun(),
        });
    }

    hook(name: string): Hook | undefined {
        return this.hooks.get(name);
    }

    /** Calls a hook. Returns the message of its error, or undefined. */
    async callHook(
        hook: Hook,
        registration: Registration,
        args: HookArguments,
    ): Promise<string | undefined> {
        const request = new resourceProto.ResourceHookRequest();
        request.setUrn(registration.urn);
        request.setId(registration.id);
        request.setName(registration.name);
        request.setType(registration.type);
        request.setNewInputs(structOf(args.newInputs));
        request.setOldInputs(structOf(args.oldInputs));
        request.setOldOutputs(structOf(args.oldOutputs));
        request.setNewOutputs(structOf(args.newOutputs));
        const answer = resourceProto.ResourceHookResponse.deserializeBinary(
            await this.call(hook.callback, request.serializeBinary()),
        );
        return answer.getError() === "" ? undefined : answer.getError();
    }

    async transform(callback: Callback, request: TransformRequest): Promise<TransformResponse> {
        const answer = await this.call(callback, request.serializeBinary());
        return resourceProto.TransformResponse.deserializeBinary(answer);
    }

    private call(callback: Callback, request: Uint8Array): Promise<Uint8Array> {
        const call = new callbackProto.CallbackInvokeRequest();
        call.setToken(callback.getToken());
        call.setRequest(request);
        return new Promise((resolve, reject) => {
            this.clientOf(callback.getTarget()).invoke(call, (error, response) => {
                if (error !== null) {
                    reject(new Error(error.details));
                } else {
                    resolve(response.getResponse_asU8());
                }
            });
        });
    }

    private clientOf(target: string): CallbacksClient {
        let client = this.clients.get(target);
        if (client === undefined) {
            client = new callbackService.CallbacksClient(target, credentials.createInsecure());
            this.clients.set(target, client);
        }
        return client;
    }

    close(): void {
        for (const client of this.clients.values()) {
            client.close();
        }
    }
}

export function structOf(properties: PropertyMap): Struct;
export function structOf(properties: PropertyMap | undefined): Struct | undefined;
export function structOf(properties: PropertyMap | undefined): Struct | undefined {
    return properties === undefined
        ? undefined
        : structProto.Struct.fromJavaScript(encodeProperties(properties));
}
