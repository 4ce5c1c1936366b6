// Values without quotes that Pulumi has changed before the program sees them. Its YAML reader makes 17.1 of `17.10`, 83 of `0123`, and a
// time in UTC of one without an offset (CLI 3.280). They are refused, and not restored from the file: the next `pulumi config set` writes
// the changed values into that file.

import { z } from "zod";
import { at, isConfidential, partsOf } from "./input";
import { schemaAt } from "./misplaced";
import { AS_FIRST_WRITTEN, type Problem } from "./problems";
import { EXACT_TEXTS } from "./schema";
import { specSchema } from "./spec";
import { inRfc3339 } from "./time";

/** A time as Pulumi passes one on that a stack's file has without quotes: `2027-01-31 14:05:00 +0100 CET`. */
const PULUMIS_TIME = /^\d{4}-\d\d-\d\d [\d:.]+ [+-]\d{4} \S+$/;

/** Finds such times. They can be recognised without the file, and so also in the arguments of a program. */
export function unquotedTimes(input: unknown): Problem[] {
    return partsOf(input).flatMap(({ keys, value }) => {
        if (typeof value !== "string" || !PULUMIS_TIME.test(value)) return [];
        const path = keys.join(".");
        const isMeant =
            // These keys are in UTC anyway.
            /^gke\.exclusions\.\d+\.(from|until)$/.test(path) ||
            (path === "origin.time" && !value.includes(" +0000 "));
        const reason =
            path === "origin.time"
                ? `was written without quotes, and Pulumi takes such a time for UTC if it has no offset. Write it in quotes, with its offset. If you mean UTC: "${inRfc3339(value)}"`
                : "was written without quotes, so Pulumi has rewritten it as a time. Write the text that you mean, in quotes";
        return isMeant ? [] : [{ path, value, reason }];
    });
}

/**
 * Finds numbers where Kubernetes compares text. No file can clear them: `pulumi config set` writes 83 into one that had `0123`, and those of
 * `--config-file` and ESC cannot be read.
 */
export function numbersForText(key: string, arrived: unknown): Problem[] {
    return partsOf(arrived, [key]).flatMap(({ keys, value }) => {
        const schema = typeof value === "number" && schemaAt(specSchema, keys);
        const reason = `must be text${AS_FIRST_WRITTEN}. For pulumi config set, add --type string`;
        return schema && EXACT_TEXTS.has(schema) ? [{ path: keys.join("."), value, reason }] : [];
    });
}

/** Keys that have text in a specification, and yet mean a number or a switch. */
const NUMERIC = /^(settings\.|resources\.|prices\..*\.usd$|pod\.(cpuLimit|minCpu|minMemory)$)/;

/**
 * Compares a configuration with the text of a file. `typed` is that file with each value as text, and `arrived` what the program has got.
 * A value counts only if it is what Pulumi makes of the text, because another file may take precedence.
 */
export function changedValues(
    typed: unknown,
    arrived: unknown,
    file: string,
    keys: readonly string[] = [],
): Problem[] {
    if (typeof arrived !== "object" || arrived === null) {
        const isChanged = typeof typed === "string" && becomes(typed, String(arrived));
        return isChanged ? problemOf(typed, String(arrived), file, keys) : [];
    }
    return Object.entries(typeof typed === "object" ? (typed ?? {}) : {}).flatMap(([key, part]) => {
        const [path, made] = [[...keys, key], String(scalarOf(key))];
        if (Object.hasOwn(arrived, key)) return changedValues(part, at(arrived, [key]), file, path);
        const reason = `is a key without quotes in ${file}, so Pulumi changes it to ${made}. Put it in quotes`;
        return Object.hasOwn(arrived, made) ? [{ path: path.join("."), value: key, reason }] : [];
    });
}

function problemOf(
    typed: string,
    arrived: string,
    file: string,
    keys: readonly string[],
): Problem[] {
    const path = keys.join(".");
    const schema = schemaAt(specSchema, keys);
    const isNumber = schema instanceof z.ZodNumber;
    const made = scalarOf(typed);
    // 0.50 and True are only spelt in another way. 010 is another number, and a very large one has lost digits.
    const isSame =
        typeof made === "boolean" ||
        (made === Number(typed.replaceAll("_", "")) && Math.abs(made) <= Number.MAX_SAFE_INTEGER);
    if (isSame && (isNumber || schema instanceof z.ZodBoolean || NUMERIC.test(path))) return [];
    const change = `Pulumi changes it${isConfidential(path) ? "" : ` to ${arrived}`}`;
    const reason = isNumber
        ? `is so written in ${file} that ${change}. Write it without zeros in front`
        : `has no quotes in ${file}, so ${change}. Put it in quotes`;
    return [{ path, value: typed, reason }];
}

/** Whether Pulumi makes this other value of a text without quotes. */
function becomes(typed: string, arrived: string): boolean {
    const made = scalarOf(typed);
    if (typed === arrived) return false;
    if (typeof made === "number") return arrived !== "" && Number(arrived) === made;
    if (typeof made === "boolean") return arrived === `${made}`;
    // From the project's file, a time arrives in RFC 3339.
    const isLocal = /^\d{4}-\d\d-\d\d( +[\d:.]+)?$/.test(typed);
    return isLocal && arrived.startsWith(`${typed.slice(0, 10)}T`) && arrived.endsWith("Z");
}

/** The number or switch that Pulumi's YAML reader makes of a text without quotes, or else that text. */
function scalarOf(text: string): number | boolean | string {
    if (/^(true|false)$/i.test(text)) return /^t/i.test(text);
    const [, sign, digits] = /^([-+]?)([\d.].*)$/.exec(text.replaceAll("_", "")) ?? [];
    const number = Number(digits?.replace(/^0(?=[0-7]+$)/, "0o"));
    return Number.isNaN(number) ? text : sign === "-" ? -number : number;
}
