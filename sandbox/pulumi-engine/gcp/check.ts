// Checks what a program sends to Google's provider against the declarations of @pulumi/gcp: names, types, enumerations and required
// inputs, at any depth.
//
//     expect(gcpProblems(await runProgram({ config }))).toEqual([]);
//
// The compiler checks the same in typed code, but not the values from configuration, casts or computed keys. This check does not prove
// that Google accepts the values. The package's constructors pass on only the inputs that they know, so a misspelt name at the top of a
// resource never gets here: only the compiler finds it.

import type { InvokeCall, Registration } from "../registration.js";
import { formatPath, type PropertyPath } from "../../pulumi/property-path.js";
import { isMap, Secret, UNKNOWN, type PropertyMap, type Value } from "../values.js";
import {
    argumentsOf,
    functionArgumentsOf,
    nestedObject,
    type Declaration,
    type Property,
    type Shape,
} from "./declarations.js";

/** What a run sent. */
interface Sent {
    resources: readonly Registration[];
    invokes: readonly InvokeCall[];
}

const PROVIDER = "pulumi:providers:gcp";

/**
 * One sentence for every input of a resource, provider or function of gcp that is unknown, has a wrong type, or is missing. Values that
 * are known only after the update are accepted.
 */
export function gcpProblems({ resources, invokes }: Sent): string[] {
    return [
        ...resources.filter(isOfGcp).flatMap(problemsOf),
        ...invokes
            .filter(({ token }) => token.startsWith("gcp:"))
            .flatMap(({ token, args }) =>
                sentences(token, objectProblems([], args, functionArgumentsOf(token))),
            ),
    ];
}

function isOfGcp({ type, custom, managed }: Registration): boolean {
    return custom && managed && (type.startsWith("gcp:") || type === PROVIDER);
}

function problemsOf({ type, name, inputs }: Registration): string[] {
    const declared = argumentsOf(type);
    const given = type === PROVIDER ? fromJson(inputs, declared) : inputs;
    return sentences(`${type} ${name}`, objectProblems([], given, declared));
}

function sentences(subject: string, problems: readonly string[]): string[] {
    return problems.map((problem) => `${subject}: ${problem}`);
}

/** The SDK sends a provider's arguments as JSON text if they are not strings. */
function fromJson(inputs: PropertyMap, declared: Declaration): PropertyMap {
    const entries = Object.entries(inputs).map(([key, value]): [string, Value] => {
        const isText = typeof value === "string" && declared.get(key)?.shape.kind !== "string";
        return [key, isText ? (JSON.parse(value) as Value) : value];
    });
    return Object.fromEntries(entries);
}

function objectProblems(path: PropertyPath, given: PropertyMap, declared: Declaration): string[] {
    const absent = [...declared]
        .filter(([key, { required }]) => required && isAbsent(given[key]))
        .map(([key]) => `${formatPath([...path, key])} is missing, and is required`);
    const wrong = Object.entries(given).flatMap(([key, value]) => {
        const property = declared.get(key);
        const at = [...path, key];
        return property === undefined
            ? [`${formatPath(at)} is no input`]
            : propertyProblems(at, value, property);
    });
    return [...absent, ...wrong];
}

function propertyProblems(path: PropertyPath, value: Value, property: Property): string[] {
    const problems = valueProblems(path, value, property.shape);
    return problems.length > 0 || property.values.length === 0
        ? problems
        : textsIn(value)
              .filter((text) => !property.values.includes(text))
              .map(
                  (text) =>
                      `${formatPath(path)} is "${text}", which is none of ${property.values.join(", ")}`,
              );
}

function textsIn(value: Value): string[] {
    return (Array.isArray(value) ? value : [value]).filter((entry) => typeof entry === "string");
}

function valueProblems(path: PropertyPath, given: Value, shape: Shape): string[] {
    const value = opened(given);
    if (value === UNKNOWN || value === null) {
        return [];
    }
    if (shape.kind === "list" && Array.isArray(value)) {
        return value.flatMap((entry, index) => valueProblems([...path, index], entry, shape.of));
    }
    if (shape.kind === "map" && isMap(value)) {
        return Object.entries(value).flatMap(([key, entry]) =>
            valueProblems([...path, key], entry, shape.of),
        );
    }
    if (shape.kind === "object" && isMap(value)) {
        return objectProblems(path, value, nestedObject(shape.name));
    }
    const isPlain = typeof value !== "object" && typeof value === shape.kind;
    return isPlain
        ? []
        : [`${formatPath(path)} is ${kindOf(value)}, where ${expected(shape)} belongs`];
}

function opened(value: Value): Value {
    return value instanceof Secret ? opened(value.value) : value;
}

/** The kind of a value, and not the value itself: it may be a secret. */
function kindOf(value: Value): string {
    if (Array.isArray(value)) {
        return "a list";
    }
    return typeof value === "object" ? "an object" : `a ${typeof value}`;
}

function expected(shape: Shape): string {
    switch (shape.kind) {
        case "list":
            return `a list of ${shape.of.kind}s`;
        case "map":
        case "object":
            return "an object";
        default:
            return `a ${shape.kind}`;
    }
}

function isAbsent(value: Value | undefined): boolean {
    return value === undefined || value === null;
}
