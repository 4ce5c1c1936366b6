// The two gRPC services that a program talks to, for one deployment.

import engineService from "@pulumi/pulumi/proto/engine_grpc_pb.js";
import engineProto from "@pulumi/pulumi/proto/engine_pb.js";
import resourceService from "@pulumi/pulumi/proto/resource_grpc_pb.js";
import resourceProto from "@pulumi/pulumi/proto/resource_pb.js";
import emptyProto from "google-protobuf/google/protobuf/empty_pb.js";
import type { IEngineServer } from "@pulumi/pulumi/proto/engine_grpc_pb.js";
import type { IResourceMonitorServer } from "@pulumi/pulumi/proto/resource_grpc_pb.js";
import { handler, PluginError } from "../pulumi/grpc-handler.js";
import { serve as serveAll } from "../pulumi/serve.js";
import { structOf } from "./callbacks.js";
import type { Deployment } from "./deployment.js";
import type { Severity } from "./registration.js";
import { propertiesOf } from "./requests.js";

/** The features that the engine reports to the SDK. */
const FEATURES = new Set([
    "secrets",
    "resourceReferences",
    "outputValues",
    "aliasSpecs",
    "deletedWith",
    "replaceWith",
    "replacementTrigger",
    "transforms",
    "parameterization",
    "resourceHooks",
]);

export interface EngineServer {
    address: string;
    close(): void;
}

export async function serve(deployment: Deployment): Promise<EngineServer> {
    const serving = await serveAll(
        {
            definition: resourceService.ResourceMonitorService,
            implementation: { ...monitorOf(deployment) },
        },
        { definition: engineService.EngineService, implementation: { ...engineOf(deployment) } },
    );
    return {
        address: `127.0.0.1:${serving.port}`,
        close: () => {
            deployment.callbacks.close();
            serving.stop();
        },
    };
}

/** A unary call. The program receives the message of an error, but not the stack trace. */
const answering = <Request, Response>(answer: (request: Request) => Response | Promise<Response>) =>
    handler(async (request: Request) => {
        try {
            return await answer(request);
        } catch (error) {
            throw error instanceof PluginError ? error : new PluginError((error as Error).message);
        }
    });

function empty() {
    return new emptyProto.Empty();
}

type MonitorCalls = Pick<
    IResourceMonitorServer,
    | "supportsFeature"
    | "registerResource"
    | "registerResourceOutputs"
    | "readResource"
    | "invoke"
    | "registerResourceHook"
    | "registerPackage"
    | "signalAndWaitForShutdown"
>;

export function monitorOf(deployment: Deployment): MonitorCalls {
    return {
        supportsFeature: answering((request) => {
            const response = new resourceProto.SupportsFeatureResponse();
            response.setHassupport(FEATURES.has(request.getId()));
            return response;
        }),
        registerResource: answering(async (request) => {
            const registration = await deployment.register(request);
            const response = new resourceProto.RegisterResourceResponse();
            response.setUrn(registration.urn);
            response.setId(registration.id);
            // A component's outputs come later, through registerResourceOutputs.
            response.setObject(structOf(registration.custom ? registration.outputs : {}));
            return response;
        }),
        registerResourceOutputs: answering(async (request) => {
            await deployment.registerOutputs(request.getUrn(), propertiesOf(request.getOutputs()));
            return empty();
        }),
        readResource: answering(async (request) => {
            const registration = await deployment.read(request);
            const response = new resourceProto.ReadResourceResponse();
            response.setUrn(registration.urn);
            response.setProperties(structOf(registration.outputs));
            return response;
        }),
        invoke: answering((request) => {
            const args = propertiesOf(request.getArgs());
            const result = deployment.invoke(request.getTok(), args, request.getProvider());
            const response = new resourceProto.ResourceInvokeResponse();
            response.setReturn(structOf(result));
            return response;
        }),
        registerResourceHook: answering((request) => {
            deployment.callbacks.registerHook(request);
            return empty();
        }),
        registerPackage: answering((request) => {
            const response = new resourceProto.RegisterPackageResponse();
            response.setRef(`${request.getName()}@${request.getVersion()}`);
            return response;
        }),
        signalAndWaitForShutdown: answering(async () => {
            await deployment.finish();
            return empty();
        }),
    };
}

type EngineCalls = Pick<
    IEngineServer,
    "log" | "getRootResource" | "setRootResource" | "requirePulumiVersion"
>;

function engineOf(deployment: Deployment): EngineCalls {
    const severities: Partial<Record<number, Severity>> = {
        [engineProto.LogSeverity.INFO]: "info",
        [engineProto.LogSeverity.WARNING]: "warning",
        [engineProto.LogSeverity.ERROR]: "error",
    };
    return {
        log: answering((request) => {
            // Debug messages are left out: the SDK sends many of them, and no test depends on one.
            const severity = severities[request.getSeverity()];
            if (severity !== undefined) {
                deployment.log({ severity, text: request.getMessage(), urn: request.getUrn() });
            }
            return empty();
        }),
        getRootResource: answering(() => {
            const response = new engineProto.GetRootResourceResponse();
            response.setUrn(deployment.rootUrn);
            return response;
        }),
        setRootResource: answering((request) => {
            deployment.rootUrn = request.getUrn();
            return new engineProto.SetRootResourceResponse();
        }),
        requirePulumiVersion: answering(() => new engineProto.RequirePulumiVersionResponse()),
    };
}
