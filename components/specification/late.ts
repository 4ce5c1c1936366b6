// Outputs in a specification. Other resources of the program may provide names, addresses, labels and annotations, because none of them
// decides which members exist. The component waits for their values. Until then, and in a preview that does not know a value, a
// placeholder is checked in its place.

import * as pulumi from "@pulumi/pulumi";
import type { ClusterSpecInput } from "./spec";

/** A specification as the component accepts it, with outputs at some keys. */
export type SpecWithOutputs = With<
    ClusterSpecInput,
    {
        storage: With<Part<"storage">, { className: Text }>;
        access: With<
            Part<"access">,
            { members: Exposure<"members">; clients: Exposure<"clients"> }
        >;
        pod: With<
            Part<"pod">,
            Record<"labels" | "annotations" | "serviceAccountAnnotations", Texts> & {
                imagePullSecrets: pulumi.Input<readonly Text[]>;
            }
        >;
        licence: With<Part<"licence">, { secret: Text }>;
        backup: With<Part<"backup">, { store: Store }>;
        origin: With<
            Part<"origin">,
            {
                store: Store;
                server: With<NonNullable<Part<"origin">["server"]>, { host: Text; secret: Text }>;
            }
        >;
    }
>;
type Part<K extends keyof ClusterSpecInput> = NonNullable<ClusterSpecInput[K]>;
type Exposure<K extends "members" | "clients"> = With<
    NonNullable<Part<"access">[K]>,
    { addresses: pulumi.Input<Record<string, Text>>; annotations: Texts }
>;
type Store = With<Part<"backup">["store"], { bucket: Text; secret: Text }>;
type Text = pulumi.Input<string>;
type Texts = pulumi.Input<Readonly<Record<string, Text | number | boolean>>>;
/**
 * The same keys, with other types for some of them. A mapped type keeps the comment of each key; `Omit` and `&` would lose it.
 */
type With<T, Others> = { readonly [K in keyof T]: K extends keyof Others ? Others[K] : T[K] };

/** Matches the keys that take outputs. A list or a map may be one output, or have outputs as its values. */
export const LATE_KEYS = new RegExp(
    `^(${[
        "storage.className",
        "access.(members|clients).(addresses|annotations)",
        "pod.(labels|annotations|serviceAccountAnnotations|imagePullSecrets)",
        "licence.secret",
        "(backup|origin).store.(bucket|secret)",
        "origin.server.(host|secret)",
    ].join("|")})(\\.|$)`,
);

/** An output in a specification. */
export interface Late {
    readonly path: string;
    readonly output: pulumi.Output<unknown>;
    /** A text, or an empty list or map if the output is a whole one. */
    readonly placeholder: string | object;
}

/** Addresses are in the network of RFC 2544, where no load balancer has one. */
function placeholderOf(path: string, number: number): Late["placeholder"] {
    if (path === "pod.imagePullSecrets") return [];
    if (/^(pod\.\w+|access\.\w+\.\w+)$/.test(path)) return {};
    return /^access\.\w+\.addresses\./.test(path) ? `198.18.0.${number}` : `known-later-${number}`;
}

/** Whether a text is the placeholder of an output that is no address. */
export const isPlaceholder = (text: string): boolean => /^known-later-\d+$/.test(text);

/** Replaces each output by the result of a function. Outputs at other keys stay, and are refused because they are known too late. */
export function replaceOutputs<T>(input: T, replace: (late: Late) => unknown): T {
    let count = 0;
    const walk = (value: unknown, keys: readonly string[]): unknown => {
        const path = keys.join(".");
        if (!pulumi.Output.isInstance(value) && !(value instanceof Promise)) {
            // No key is deeper, and a value may contain itself.
            return keys.length < 4
                ? mapParts(value, (part, key) => walk(part, [...keys, key]))
                : value;
        }
        return LATE_KEYS.test(path)
            ? replace({
                  path,
                  output: pulumi.output(value),
                  placeholder: placeholderOf(path, ++count),
              })
            : value;
    };
    return walk(input, []) as T;
}

/** The outputs in a specification. */
export function outputsIn(input: unknown): Late[] {
    const found: Late[] = [];
    replaceOutputs(input, (late) => found.push(late));
    return found;
}

/** Replaces every text that contains one of these by a value that a preview does not know. */
export function withUnknown<T>(value: T, texts: readonly string[]): T {
    const walk = (part: unknown): unknown => {
        if (pulumi.Output.isInstance(part)) return part.apply(walk);
        if (typeof part !== "string") return mapParts(part, walk);
        return texts.some((text) => part.includes(text)) ? pulumi.output(pulumi.unknown) : part;
    };
    return texts.length === 0 ? value : (walk(value) as T);
}

/** The inputs that a hook compares. Secrets, and values that a preview does not know, are taken from the first of `others` that has them. */
export function asKnown(value: unknown, ...others: readonly unknown[]): unknown {
    if (pulumi.isUnknown(value) || pulumi.Output.isInstance(value)) {
        return others.find((other) => other !== undefined);
    }
    return mapParts(value, (part, key) =>
        asKnown(part, ...others.map((other) => (Object(other) as Record<string, unknown>)[key])),
    );
}

/** Changes the parts of a list or a plain object, and leaves out keys that lose their value. Everything else stays as it is. */
function mapParts(value: unknown, change: (part: unknown, key: string) => unknown): unknown {
    if (Array.isArray(value)) return value.map((part, at) => change(part, `${at}`));
    if (
        typeof value !== "object" ||
        value === null ||
        Object.getPrototypeOf(value) !== Object.prototype
    ) {
        return value;
    }
    return Object.fromEntries(
        Object.entries(value)
            .map(([key, part]) => [key, change(part, key)] as const)
            .filter(([key, part]) => part !== undefined || Reflect.get(value, key) === undefined),
    );
}
