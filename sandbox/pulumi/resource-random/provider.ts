// The stand-in for Pulumi's random provider, as far as programs of this project use it. The values come from node:crypto. As with the real
// provider, a resource keeps its value until an argument changes.

import grpc from "@grpc/grpc-js";
import type {
    CheckRequest,
    CreateRequest,
    DiffRequest,
    ReadRequest,
} from "@pulumi/pulumi/proto/provider_pb.js";
import { silentLog } from "../engine-log.js";
import { handler, PluginError, unsupported } from "../grpc-handler.js";
import {
    containsUnknown,
    equalTrees,
    fromStruct,
    plainObject,
    secret,
    toStruct,
    UNKNOWN,
    withSecretsLike,
    type TreeObject,
} from "../property-tree.js";
import { emptyPb, providerGrpc, providerPb } from "../protocol.js";
import {
    checkFailure,
    configureResponse,
    createResponse,
    introduce,
    readResponse,
    type Introduction,
} from "../provider-service.js";
import type { Service } from "../serve.js";
import { urnType } from "../urn.js";
import { kindOf, type RandomKind } from "./kinds.js";

const NAMED_STAND_IN =
    "This is the sandbox's stand-in for Pulumi's random provider (sandbox/pulumi/README.md), not the real one.";

/** The arguments with their defaults, and the outputs. Everything secret is marked. */
function stateOf(kind: RandomKind, inputs: TreeObject, outputs: TreeObject): TreeObject {
    const marked = withSecretsLike(kind.withDefaults(plainObject(inputs)), inputs) as TreeObject;
    const values = Object.entries(outputs).map(([name, value]) => [
        name,
        kind.secrets.includes(name) ? secret(value) : value,
    ]);
    return { ...marked, ...(Object.fromEntries(values) as TreeObject) };
}

function check(request: CheckRequest) {
    const kind = kindOf(urnType(request.getUrn()));
    const inputs = fromStruct(request.getNews());
    const response = new providerPb.CheckResponse();
    response.setInputs(toStruct(inputs));
    for (const name of kind.required.filter((required) => inputs[required] === undefined)) {
        response.addFailures(checkFailure(name, `"${name}" is required.`));
    }
    return response;
}

/** Every changed argument replaces the resource, because there is nothing to update in place. */
function diff(request: DiffRequest) {
    const kind = kindOf(urnType(request.getUrn()));
    const olds = kind.withDefaults(plainObject(fromStruct(request.getOldInputs())));
    const news = kind.withDefaults(plainObject(fromStruct(request.getNews())));
    const response = new providerPb.DiffResponse();
    const ignored = request.getIgnorechangesList();
    for (const key of new Set([...Object.keys(olds), ...Object.keys(news)])) {
        if (ignored.includes(key) || equalTrees(olds[key], news[key])) continue;
        const change = new providerPb.PropertyDiff();
        const { ADD_REPLACE, DELETE_REPLACE, UPDATE_REPLACE } = providerPb.PropertyDiff.Kind;
        if (olds[key] === undefined) change.setKind(ADD_REPLACE);
        else change.setKind(news[key] === undefined ? DELETE_REPLACE : UPDATE_REPLACE);
        change.setInputdiff(true);
        response.addDiffs(key);
        response.addReplaces(key);
        response.getDetaileddiffMap().set(key, change);
    }
    const { DIFF_NONE, DIFF_SOME } = providerPb.DiffResponse.DiffChanges;
    response.setChanges(response.getReplacesList().length === 0 ? DIFF_NONE : DIFF_SOME);
    response.setHasdetaileddiff(true);
    return response;
}

function create(request: CreateRequest) {
    const kind = kindOf(urnType(request.getUrn()));
    const inputs = fromStruct(request.getProperties());
    if (request.getPreview() || containsUnknown(inputs)) {
        const unknown = Object.fromEntries(kind.outputs.map((name) => [name, UNKNOWN]));
        return createResponse({ id: "", properties: stateOf(kind, inputs, unknown) });
    }
    const { id, outputs } = kind.make(kind.withDefaults(plainObject(inputs)));
    return createResponse({ id, properties: stateOf(kind, inputs, outputs) });
}

/** A random value exists only in the state, so a read returns the state. */
function read(request: ReadRequest) {
    const state = fromStruct(request.getProperties());
    if (Object.keys(state).length === 0) {
        throw new PluginError(
            "The sandbox's stand-in for Pulumi's random provider cannot import a value that is not in the state.",
        );
    }
    const inputs = fromStruct(request.getInputs());
    return readResponse({ id: request.getId(), properties: state, inputs });
}

export function randomProvider(version: string, engineAddress?: string): Service {
    let log = silentLog;
    const introduction: Introduction = {
        name: "random",
        version,
        description: NAMED_STAND_IN,
        namesByEngine: false,
        engineAddress,
        logsTo: (next) => (log = next),
    };
    const noComponents = "The random provider has no components and no functions.";
    const implementation: grpc.UntypedServiceImplementation = {
        ...introduce(introduction),
        diffConfig: handler(() => new providerPb.DiffResponse()),
        configure: handler(() => {
            log.debug(NAMED_STAND_IN);
            return configureResponse(introduction);
        }),
        check: handler(check),
        diff: handler(diff),
        create: handler(create),
        read: handler(read),
        update: unsupported("A random resource is never updated in place."),
        delete: handler(() => new emptyPb.Empty()),
        cancel: handler(() => new emptyPb.Empty()),
        invoke: unsupported(noComponents),
        call: unsupported(noComponents),
        construct: unsupported(noComponents),
        parameterize: unsupported("The random provider takes no parameters."),
    };
    return { definition: providerGrpc.ResourceProviderService, implementation };
}
