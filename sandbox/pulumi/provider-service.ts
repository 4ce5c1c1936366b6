// The common part of the gRPC services of all provider stand-ins: the introduction to the engine, the log, and the responses that have the
// same form for every provider.

import type grpc from "@grpc/grpc-js";
import type { CheckRequest, ProviderHandshakeRequest } from "@pulumi/pulumi/proto/provider_pb.js";
import { connectEngineLog, silentLog, type EngineLog } from "./engine-log.js";
import { handler, unsupported } from "./grpc-handler.js";
import { toStruct, type TreeObject } from "./property-tree.js";
import { pluginPb, providerPb } from "./protocol.js";

/** A new resource, as the engine stores it. */
export interface Made {
    /** "" in a preview. */
    readonly id: string;
    readonly properties: TreeObject;
}

/** An existing resource, as the provider reads it. */
export interface Found {
    /** "" if the resource no longer exists. */
    readonly id: string;
    readonly properties: TreeObject;
    readonly inputs: TreeObject;
}

export const GONE: Found = { id: "", properties: {}, inputs: {} };

export interface Introduction {
    /** The package's name. */
    readonly name: string;
    readonly version: string;
    /** A sentence that says that this is a stand-in. */
    readonly description: string;
    /** True if generated names follow the engine's configuration. */
    readonly namesByEngine: boolean;
    /** The address of the engine's log service, if it is an argument of the process. Otherwise the handshake has it. */
    readonly engineAddress?: string | undefined;
    /** Receives the log, which replaces the previous one. */
    readonly logsTo: (log: EngineLog) => void;
}

/** The methods that introduce a stand-in to the engine, and those that no stand-in supports. */
export function introduce(intro: Introduction): grpc.UntypedServiceImplementation {
    const { name, version, description, namesByEngine, engineAddress } = intro;
    let log = silentLog;
    const connect = (address: string) => {
        log.close();
        log = connectEngineLog(address);
        intro.logsTo(log);
    };
    if (engineAddress !== undefined) connect(engineAddress);
    return {
        handshake: handler((request: ProviderHandshakeRequest) => {
            if (request.getEngineAddress() !== "") connect(request.getEngineAddress());
            const response = new providerPb.ProviderHandshakeResponse();
            response.setAcceptSecrets(true);
            response.setSupportsAutonamingConfiguration(namesByEngine);
            return response;
        }),
        getPluginInfo: handler(() => {
            const info = new pluginPb.PluginInfo();
            info.setVersion(version);
            return info;
        }),
        getSchema: handler(() => {
            const response = new providerPb.GetSchemaResponse();
            response.setSchema(JSON.stringify({ name, version, description }));
            return response;
        }),
        checkConfig: handler((request: CheckRequest) => {
            const response = new providerPb.CheckResponse();
            response.setInputs(request.getNews());
            return response;
        }),
        attach: unsupported("This stand-in is always started by the CLI."),
        getMapping: handler(() => new providerPb.GetMappingResponse()),
        getMappings: handler(() => new providerPb.GetMappingsResponse()),
    };
}

/** The response that reports the features of a configured stand-in. */
export function configureResponse({ namesByEngine }: Pick<Introduction, "namesByEngine">) {
    const response = new providerPb.ConfigureResponse();
    response.setAcceptsecrets(true);
    response.setSupportspreview(true);
    response.setSupportsAutonamingConfiguration(namesByEngine);
    return response;
}

export function checkFailure(property: string, reason: string) {
    const failure = new providerPb.CheckFailure();
    failure.setProperty(property);
    failure.setReason(reason);
    return failure;
}

export function createResponse({ id, properties }: Made) {
    const response = new providerPb.CreateResponse();
    response.setId(id);
    response.setProperties(toStruct(properties));
    return response;
}

export function updateResponse(properties: TreeObject) {
    const response = new providerPb.UpdateResponse();
    response.setProperties(toStruct(properties));
    return response;
}

export function readResponse({ id, properties, inputs }: Found) {
    const response = new providerPb.ReadResponse();
    response.setId(id);
    if (id === "") return response;
    response.setProperties(toStruct(properties));
    response.setInputs(toStruct(inputs));
    return response;
}
