// The schema from which Pulumi generates the component's SDKs for other languages, made from the keys of a specification as they
// are checked, and from their texts. Pulumi's own analyser reads interfaces only, and a specification's types come from its checks.
import { z } from "zod";
import { LATE_KEYS } from "../../../components/specification/late.js";
import { specSchema } from "../../../components/specification/spec.js";
import manifest from "../../../package.json" with { type: "json" };
import { describeKeys, type Part } from "../../../scripts/describe-keys.js";

/** A property of Pulumi's schema. */
type Property = Record<string, unknown>;

const text = { type: "string" };
const texts = { type: "object", additionalProperties: text };

/** The component's outputs. */
const PROPERTIES: Record<string, Property> = {
    namespace: { ...text, description: "Namespace of the cluster." },
    memberDetails: {
        type: "array",
        items: texts,
        description:
            "The members, once all of them are ready: name, role, zone, claim, address, disk.",
    },
    endpoints: {
        ...texts,
        description:
            "`write` reaches the primary, `read` any member that is caught up; host and port.",
    },
    credentials: { ...text, description: "Name of the Secret with the passwords." },
    binding: {
        type: "object",
        additionalProperties: { $ref: "pulumi.json#/Any" },
        secret: true,
        description:
            "How the application's user reaches the database: type, provider, host, port, username, password, database, uri, connection, ca.",
    },
    connection: {
        ...text,
        secret: true,
        description: "Connection string of the application's user.",
    },
    users: {
        type: "object",
        additionalProperties: {
            type: "object",
            additionalProperties: { $ref: "pulumi.json#/Any" },
        },
        secret: true,
        description: "The binding of each entry of `users`, by the user's name.",
    },
    commands: {
        ...texts,
        description: "Command lines for a client, the members' state and a port-forward.",
    },
    addons: {
        type: "object",
        additionalProperties: texts,
        description: "Outputs of the add-ons, by the add-on's name.",
    },
    readme: { ...text, description: "A page about the database in Markdown, without a secret." },
};

/** The outputs that only platform gke has. */
const OF_GKE: Record<string, Property> = {
    cost: {
        type: "object",
        additionalProperties: { $ref: "pulumi.json#/Any" },
        description: "Platform gke: the monthly cost.",
    },
    kubeconfig: {
        ...text,
        description: "Platform gke: a kubeconfig of the cluster. It contains no secret.",
    },
};

/** The arguments that name the Kubernetes cluster, in place of a provider. */
const PLACES: Record<string, Property> = {
    kubeconfig: {
        ...text,
        // SDKs return an argument as the output of the same name, if the plugin gives that output no value.
        secret: true,
        description:
            "Path or content of a kubeconfig. Default: that of the provider in the options.",
    },
    context: { ...text, description: "Context in the kubeconfig. Default: its current context." },
    clusters: {
        type: "object",
        additionalProperties: { ...texts, plain: true },
        plain: true,
        description:
            "Layout cluster-per-zone: zone -> `server`, and `kubeconfig` or `context` of its Kubernetes cluster.",
    },
};

/** The name in type tokens and in generated SDKs. Pulumi allows no scope here, so it is not the name of the npm package. */
const NAME = "quorum";

const REPOSITORY = /github\.com\/(.+)\.git$/.exec(manifest.repository.url)![1]!;

/**
 * What Pulumi's registry shows (tools/resourcedocsgen/cmd/metadata.go in pulumi/registry). There is no `pluginDownloadURL`, because the plugin
 * is the npm package and no archive that Pulumi could download.
 */
const METADATA = {
    name: NAME,
    displayName: "Quorum",
    version: manifest.version,
    description: manifest.description,
    keywords: [...manifest.keywords, "category/database", "kind/component"],
    homepage: manifest.homepage,
    license: manifest.license,
    repository: `https://github.com/${REPOSITORY}`,
    publisher: "Quorum",
    logoUrl: `https://raw.githubusercontent.com/${REPOSITORY}/v${manifest.version}/site/public/logo.svg`,
};

export function pluginSchema(): object {
    const texts = describeKeys();
    const types: Record<string, object> = {};

    const propertiesOf = ({ properties = {} }: Part, path: readonly string[]) =>
        Object.fromEntries(
            Object.entries(properties).map(([key, part]) => {
                const place = [...path, key];
                const isPlain = !LATE_KEYS.test(place.join("."));
                const [comment, ...more] = texts.get(place.join("."))!;
                const description = [comment, choicesOf(part), ...more].filter(Boolean).join(" ");
                return [key, { ...propertyOf(part, place, isPlain), description }];
            }),
        );

    const propertyOf = (part: Part, path: readonly string[], isPlain: boolean): Property => {
        // Of lists and maps, only the values may be outputs.
        const plain = (isPlain || part.type !== "string") && { plain: true };
        if (part.properties) {
            const token = `${NAME}:index:${path.map(capitalised).join("")}`;
            types[token] = {
                type: "object",
                properties: propertiesOf(part, path),
                required: part.required ?? [],
            };
            return { $ref: `#/types/${token}`, ...plain };
        }
        if (part.items) {
            return { type: "array", items: propertyOf(part.items, path, isPlain), ...plain };
        }
        if (part.additionalProperties) {
            return {
                type: "object",
                additionalProperties: propertyOf(part.additionalProperties, path, isPlain),
                ...plain,
            };
        }
        if (part.type === undefined) {
            throw new Error(`${path.join(".")} has no type that Pulumi knows`);
        }
        return { type: part.type, ...plain };
    };

    const whole = z.toJSONSchema(specSchema, { io: "input" }) as Part;
    const inputProperties = { ...propertiesOf(whole, []), ...PLACES };
    return {
        ...METADATA,
        resources: {
            [`${NAME}:index:DatabaseCluster`]: {
                isComponent: true,
                description: "A replicated database on Kubernetes, its members spread over zones.",
                inputProperties,
                // The name is optional, because it defaults to the component's name.
                requiredInputs: (whole.required ?? []).filter((key) => key !== "name"),
                properties: { ...PROPERTIES, ...OF_GKE },
                required: Object.keys(PROPERTIES),
            },
        },
        types,
    };
}

const capitalised = (word: string) =>
    word.replace(/(^|-)([a-z])/g, (_, __, letter: string) => letter.toUpperCase());

const choicesOf = ({ items, enum: choices = items?.enum }: Part) =>
    choices && `One of ${choices.join(", ")}.`;
