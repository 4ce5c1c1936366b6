// The JSON schema of a stack's file, Pulumi.<stack>.yaml, from the keys of a specification as they are checked, and their texts. Editors
// complete the keys with it and mark errors.
import { z } from "zod";
import { specSchema } from "../../../components/specification/spec.js";
import { describeKeys, type Part } from "../../../scripts/describe-keys.js";

type Schema = Readonly<Record<string, unknown>>;

/** Pulumi writes a value so that was set with `--secret`. */
const ENCRYPTED = { secure: { type: "string" } };

const kubeconfig = {
    type: ["string", "object"],
    properties: ENCRYPTED,
    additionalProperties: false,
};

/** The keys that are no part of a specification (PROGRAM_KEYS in components/specification/config.ts). */
const PROGRAM: Readonly<Record<string, Schema>> = {
    kubeconfig: {
        ...kubeconfig,
        description:
            "Path or content of a kubeconfig. Default: that of KUBECONFIG, else ~/.kube/config.",
    },
    context: {
        type: "string",
        description: "Name of a context in the kubeconfig. Default: its current one.",
    },
    clusters: {
        type: ["object", "string"],
        properties: ENCRYPTED,
        description: "Layout cluster-per-zone: zone -> its Kubernetes cluster.",
        additionalProperties: {
            type: "object",
            properties: {
                kubeconfig: { ...kubeconfig, description: "Path or content of a kubeconfig." },
                context: { type: "string", description: "Name of a context in it." },
                server: {
                    type: "string",
                    description: "URL by which pods of the other clusters reach its API server.",
                },
            },
            required: ["server"],
            additionalProperties: false,
        },
    },
};

/** `pulumi config set quorum:replicas 5` writes the text "5", and of a list or a section its JSON. The program reads both. */
const AS_TEXT: Readonly<Record<string, string>> = {
    integer: "^[0-9]+$",
    boolean: "^(true|false)$",
    array: "^\\s*\\[",
    object: "^\\s*\\{",
};

export function stackSchema(): Schema {
    const texts = describeKeys();

    /** A part with the texts of its keys. The defaults are those of `filled`: zod leaves some out of what users write. */
    const describe = (part: Part, filled: Part, path: readonly string[]): Schema => {
        const { properties, items, additionalProperties: others } = part;
        const entries = Object.entries(properties ?? {}).map(([key, inner]) => {
            const place = [...path, key];
            const schema = describe(inner, filled.properties![key]!, place);
            return [key, { ...schema, description: texts.get(place.join("."))!.join(" ") }];
        });
        return {
            ...part,
            // `version: 18` is a number in YAML, and text to Pulumi. The values of maps may be `true`, too.
            ...(part.type === "string" && !part.enum && { type: ["string", "number"] }),
            ...(filled.default !== undefined && !properties && { default: filled.default }),
            ...(properties && { properties: Object.fromEntries(entries) as object }),
            ...(items && { items: describe(items, filled.items!, path) }),
            ...(others && { additionalProperties: valueOf(others, filled, path) }),
        };
    };

    const valueOf = (
        part: Part,
        { additionalProperties }: Part,
        path: readonly string[],
    ): Schema => {
        const schema = describe(part, additionalProperties as Part, path);
        return part.type === "string"
            ? { ...schema, type: ["string", "number", "boolean"] }
            : schema;
    };

    const [input, output] = (["input", "output"] as const).map(
        (io) => z.toJSONSchema(specSchema, { io }) as Part,
    );
    const { properties } = describe(input!, output!, []) as { properties: Record<string, Schema> };
    const keys = Object.fromEntries(
        Object.entries(properties).map(([key, schema]) => {
            const pattern = AS_TEXT[schema["type"] as string];
            return [
                key,
                pattern ? { ...schema, type: [schema["type"], "string"], pattern } : schema,
            ];
        }),
    );

    const definitions = { ...PROGRAM, ...keys };
    const named = (prefix: string) =>
        Object.fromEntries(
            Object.keys(definitions).map((key) => [
                `${prefix}${key}`,
                { $ref: `#/definitions/${key}` },
            ]),
        );
    return {
        $schema: "http://json-schema.org/draft-07/schema#",
        title: "A stack of Quorum",
        type: "object",
        properties: {
            config: {
                type: "object",
                // Without a namespace a key is the project's own, whatever the project is called.
                properties: { ...named("quorum:"), ...named("") },
                // The keys of other packages, such as gcp:project.
                patternProperties: { "^(?!quorum:)[^:]+:": {} },
                additionalProperties: false,
            },
            // Pulumi's own.
            secretsprovider: { type: "string" },
            encryptedkey: { type: "string" },
            encryptionsalt: { type: "string" },
            environment: {},
        },
        additionalProperties: false,
        definitions,
    };
}
