// The types of random resources: their defaults, the values that they get, and which of these are secret.

import { randomInt, randomUUID } from "node:crypto";
import { PluginError } from "../grpc-handler.js";
import type { Tree, TreeObject } from "../property-tree.js";
import { ADJECTIVES, ADVERBS, NAMES } from "./pet-words.js";
import { randomText, textArguments } from "./text.js";

interface Made {
    readonly id: string;
    readonly outputs: TreeObject;
}

export interface RandomKind {
    readonly required: readonly string[];
    withDefaults(inputs: TreeObject): TreeObject;
    make(inputs: TreeObject): Made;
    /** The names of the outputs, which are unknown in a preview. */
    readonly outputs: readonly string[];
    readonly secrets: readonly string[];
}

/** The id of a resource whose value cannot be its id, as in the real provider. */
const NO_ID = "none";

function wholeNumber(inputs: TreeObject, name: string, least: number): number {
    const value = inputs[name];
    if (typeof value !== "number" || !Number.isInteger(value) || value < least) {
        throw new PluginError(`"${name}" must be a whole number of at least ${least}.`);
    }
    return value;
}

function text(value: Tree | undefined): string {
    return typeof value === "string" ? value : "";
}

function pick(words: readonly string[]): string {
    return words[randomInt(words.length)]!;
}

function makePet(inputs: TreeObject): Made {
    const length = wholeNumber(inputs, "length", 1);
    const prefix = text(inputs["prefix"]);
    const words = [pick(NAMES)];
    if (length > 1) words.unshift(pick(ADJECTIVES));
    while (words.length < length) words.unshift(pick(ADVERBS));
    if (prefix !== "") words.unshift(prefix);
    return { id: words.join(text(inputs["separator"])), outputs: {} };
}

function makeUuid(): Made {
    const result = randomUUID();
    return { id: result, outputs: { result } };
}

const KINDS: Readonly<Record<string, RandomKind>> = {
    "random:index/randomPassword:RandomPassword": {
        required: ["length"],
        withDefaults: textArguments,
        make: (inputs) => ({ id: NO_ID, outputs: { result: randomText(inputs) } }),
        outputs: ["result"],
        secrets: ["result"],
    },
    "random:index/randomPet:RandomPet": {
        required: [],
        withDefaults: (inputs) => ({ length: 2, separator: "-", ...inputs }),
        make: makePet,
        outputs: [],
        secrets: [],
    },
    "random:index/randomUuid:RandomUuid": {
        required: [],
        withDefaults: (inputs) => ({ ...inputs }),
        make: makeUuid,
        outputs: ["result"],
        secrets: [],
    },
};

export function kindOf(type: string): RandomKind {
    const kind = KINDS[type];
    if (kind === undefined) {
        throw new PluginError(
            `${type} is not supported by the sandbox's stand-in for Pulumi's random provider, which has ${Object.keys(KINDS).join(", ")}.`,
        );
    }
    return kind;
}
