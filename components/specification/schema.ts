// Building blocks of the schema: names, quantities and references as Kubernetes accepts them, each with its error message.

import { z } from "zod";
import { readImage } from "./image";
import { isQuantity, parseQuantity } from "./quantity";
import { inRfc3339 } from "./time";

export const dnsLabel = (max: number) =>
    z
        .string()
        .max(max, `must have at most ${max} characters`)
        .regex(
            /^[a-z]([-a-z0-9]*[a-z0-9])?$/,
            "must be a DNS label: lower-case letters, digits and '-', starting with a letter",
        );

/**
 * The name of a cluster or of its namespace. By default both are the same, so names that belong to Kubernetes are refused for
 * both.
 */
export const ownName = (max: number) =>
    dnsLabel(max).regex(
        /^(?!(default|kubernetes|kube-.*)$)/,
        "belongs to Kubernetes itself: Quorum makes a namespace of its own, and may delete it. Choose another name",
    );

/** A name as defined by RFC 1123, which Kubernetes requires for most objects. */
export const dnsName = (what: string, max = 253) =>
    z
        .string()
        .max(max, `must have at most ${max} characters`)
        .regex(
            /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$/,
            `must be ${what}: lower-case letters, digits, '-' and '.'`,
        );

/** A name as defined by RFC 1035, which Google Cloud requires for most resources. */
export const gcpName = (what: string) =>
    z
        .string()
        .max(63, "must have at most 63 characters")
        .regex(
            /^[a-z]([-a-z0-9]*[a-z0-9])?$/,
            `must be ${what}: lower-case letters, digits and '-', starting with a letter`,
        );

/** `IsQualifiedName` of k8s.io/apimachinery: keys of labels, annotations and taints, and the provisioner of a StorageClass. */
export const QUALIFIED_NAME =
    /^(?:[a-z0-9](?:[-a-z0-9.]{0,251}[a-z0-9])?\/)?[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/;

/** Accepts a number as text, because `pulumi config set --path quorum:resources.cpu 1` stores a number. */
export const asText = <Schema extends z.ZodType<unknown, string>>(schema: Schema) =>
    z.preprocess(
        (value: string | number) => (typeof value === "number" ? `${value}` : value),
        schema,
    );

/** A value in a map, such as a setting, where `true` is common too. */
export const mapValue = <Schema extends z.ZodType<unknown, string>>(schema: Schema) =>
    z.preprocess(
        (value: string | number | boolean) => (typeof value === "boolean" ? `${value}` : value),
        asText(schema),
    );

/** The schemas of `exactText`. */
export const EXACT_TEXTS = z.registry();

/** A value that is compared as text, such as that of a label. A stack's configuration may have no number there: see unquoted.ts. */
export function exactText(schema: z.ZodString) {
    const value = mapValue(schema);
    EXACT_TEXTS.add(value);
    return value;
}

/** Also accepts a time as a database prints it. */
export const asTime = <Schema extends z.ZodType<unknown, string>>(schema: Schema) =>
    z.preprocess((value: string) => {
        const given: unknown = value;
        return typeof given === "string" ? inRfc3339(given) : given;
    }, schema);

/** Name of a server setting -> its value, as in the server's configuration file. */
export const serverSettings = z.record(
    z
        .string()
        .regex(
            /^[a-z]\w*(\.[a-z]\w*)*$/i,
            "must be the name of a setting, such as max_connections",
        ),
    mapValue(
        z
            .string()
            .max(1000, "must have at most 1000 characters")
            // Kubernetes would expand `$(` and `$$` in a container's environment.
            .regex(
                /^(?!.*(\$\(|\$\$))[^\p{C}]*$/u,
                "must be one line of text without '$(' and '$$'",
            ),
    ),
);

export const quantity = (
    what: string,
    example: string,
    [least, most]: readonly [string, string],
    isOne: (text: string) => boolean = isQuantity,
) =>
    asText(
        z
            .string()
            .refine(isOne, `must be ${what}, for example ${example}`)
            .refine(
                (text) => !isOne(text) || parseQuantity(text) >= parseQuantity(least),
                `must be at least ${least}`,
            )
            .refine(
                (text) => !isOne(text) || parseQuantity(text) <= parseQuantity(most),
                `must be at most ${most}`,
            ),
    );

export const bytes = (what: string, example: string, bounds: readonly [string, string]) =>
    quantity(
        `${what} as a Kubernetes quantity`,
        example,
        bounds,
        (text) => isQuantity(text) && Number.isInteger(parseQuantity(text)),
    );

export const nonEmpty = z.string().min(1, "must not be empty");

const NO_IMAGE = "must be an image reference, for example registry.example/name:1.2.3";
export const imageReference = z
    .string(NO_IMAGE)
    .refine((text) => readImage(text) !== undefined, NO_IMAGE);

/** Whether a text is a CPU quantity. Digits after the thousandths and units of bytes have no meaning for CPU. */
export const isCpu = (text: string): boolean => /^(\d+m|\d+(\.\d{1,3})?)$/.test(text);
