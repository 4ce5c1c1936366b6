// Error messages for a refused specification: every problem at once, with its configuration key, value and reason.

import { z } from "zod";
import { at, isConfidential } from "./input";
import { notAnObject, type OtherWords, unknownKey } from "./misplaced";
import { nearest } from "./nearest";
import { Refusal } from "./refusal";
import { inConfiguration } from "./wording";

/** One problem of a specification. */
export interface Problem {
    /** Path of the value below the configuration namespace, for example `storage.size`. */
    readonly path: string;
    /** The value found there; `undefined` if it is missing. */
    readonly value: unknown;
    /** Why it is refused and what to write instead. */
    readonly reason: string;
}

/** Thrown if a specification is refused. Its message lists every problem; Pulumi shows nothing else of the error. */
export class SpecError extends Refusal {
    public constructor(
        public readonly problems: readonly Problem[],
        wording = inConfiguration(),
    ) {
        super(describeProblems(problems, wording));
    }
}

/** The most problems that a message lists. */
export const MAX_PROBLEMS = 50;

/** The message of a refusal, with one line for each problem: key, value and reason. */
export function describeProblems(
    problems: readonly Problem[],
    { source, say } = inConfiguration(),
): string {
    const { length } = problems;
    const count =
        length === 1
            ? "1 problem"
            : `${length > MAX_PROBLEMS ? `more than ${MAX_PROBLEMS}` : length} problems`;
    const lines = problems.slice(0, MAX_PROBLEMS).map(({ path, value, reason }) => {
        const key = say(path === "" ? "the whole specification" : `quorum:${cut(path)}`);
        const found = value === undefined ? "is missing" : `= ${show(value, path)}`;
        return `  ${key} ${found}: ${cut(say(reason), MAX_REASON)}`;
    });
    return [`${source} has ${count}; nothing was changed.`, ...lines].join("\n");
}

/** Longest key or value in a message, and longest reason. A reason can repeat a part of the input. */
const MAX_SHOWN = 300;
const MAX_REASON = 2000;

const cut = (text: string, most = MAX_SHOWN): string =>
    text.length > most ? `${text.slice(0, most)}...` : text;

/** Formats any value as it was written. */
function show(value: unknown, path: string): string {
    if (typeof value === "function" || typeof value === "symbol") {
        return `a ${typeof value}`;
    }
    if (typeof value !== "object" && isConfidential(path)) {
        return '"..."';
    }
    if (typeof value === "number" || typeof value === "bigint") {
        return `${value}`;
    }
    let text: string | undefined;
    try {
        // The text of an output would be Pulumi's explanation, in 300 characters, why it cannot be shown.
        if (typeof (value as { toJSON?: unknown } | null)?.toJSON === "function") {
            return "an object";
        }
        text = JSON.stringify(value, (key, part: unknown) =>
            typeof part !== "object" && isConfidential(key)
                ? "..."
                : typeof part === "bigint"
                  ? `${part}`
                  : part,
        );
    } catch {
        // The value contains itself, or one of its parts has a `toJSON` that fails.
    }
    return cut(text ?? "an object");
}

/**
 * @internal The problems that an issue of a schema stands for. `words` has the names that other tools use for the schema's
 * keys.
 */
export function toProblems(
    schema: z.ZodType,
    issue: z.core.$ZodIssue,
    input: unknown,
    words: OtherWords = { called: {}, without: {} },
): Problem[] {
    if (issue.code === "unrecognized_keys") {
        return issue.keys.slice(0, MAX_PROBLEMS + 1).map((key) => {
            const path = [...issue.path, key];
            const value = at(input, path);
            return { path: path.join("."), value, reason: unknownKey(schema, path, value, words) };
        });
    }
    const value = at(input, issue.path);
    if (issue.code === "invalid_key") {
        return [{ path: issue.path.join("."), value, reason: issue.issues[0]!.message }];
    }
    return [{ path: issue.path.join("."), value, reason: reasonOf(schema, issue, value) }];
}

function reasonOf(schema: z.ZodType, issue: z.core.$ZodIssue, value: unknown): string {
    if (issue.code === "invalid_value") {
        const names = issue.values.map(String);
        const choices = `one of ${names.join(", ")}`;
        const near = typeof value === "string" ? nearest(names, value) : undefined;
        return value === undefined
            ? `it is required, ${choices}`
            : near !== undefined
              ? `must be ${choices}; did you mean "${near}"?`
              : isOwn(issue)
                ? issue.message
                : `must be ${choices}`;
    }
    if (issue.code === "invalid_type") {
        if (value === undefined) {
            return `it is required (${WORDS[issue.expected] ?? issue.expected})`;
        }
        if (["object", "record"].includes(issue.expected)) {
            return notAnObject(schema, issue.path, value);
        }
        const wanted = isOwn(issue)
            ? issue.message
            : `must be ${WORDS[issue.expected] ?? issue.expected}`;
        return wanted + howToWrite(issue, value);
    }
    return issue.message;
}

/** Whether the schema has its own message for the issue. */
const isOwn = ({ message }: z.core.$ZodIssue): boolean => !message.startsWith("Invalid ");

/** The hint for a number in place of text. The stack's file may have the changed number by now (unquoted.ts). */
export const AS_FIRST_WRITTEN =
    ": put it in quotes as you first wrote it, because Pulumi makes 83 of 0123, and 1.1 of 1.10";

/** A hint on how to write a value that has the wrong type. */
function howToWrite({ path, expected }: z.core.$ZodIssueInvalidType, value: unknown): string {
    if (expected === "string" && typeof value === "number") {
        return AS_FIRST_WRITTEN;
    }
    if (typeof value !== "string") {
        return "";
    }
    if (expected === "array") {
        const [first = "...", ...others] = value.match(/[^\s,[\]"']+/g) ?? [];
        return `, such as ${JSON.stringify([first, ...others])} (pulumi config set --path 'quorum:${path.join(".")}[0]' ${first}, then [1] and so on)`;
    }
    return ["int", "number"].includes(expected) &&
        value.trim() !== "" &&
        Number.isFinite(Number(value))
        ? ", without quotes"
        : "";
}

const WORDS: Readonly<Record<string, string>> = {
    array: "a list",
    int: "a whole number",
    number: "a number",
    object: "an object",
    record: "an object",
    string: "text",
    boolean: "true or false",
};

/** No key of a specification is half as deep. */
const MAX_DEPTH = 12;

/** Finds values that are not plain data. A specification with such values cannot be checked any further. */
export function plainProblems(
    value: unknown,
    path: readonly string[] = [],
    above: readonly unknown[] = [],
): Problem[] {
    const refuse = (reason: string): Problem[] => [{ path: path.join("."), value, reason }];
    if (["bigint", "function", "symbol"].includes(typeof value)) {
        return refuse("must be plain data: text, numbers, true or false, lists and objects");
    }
    if (typeof value !== "object" || value === null) {
        return [];
    }
    if (above.includes(value)) {
        return refuse("contains itself");
    }
    if (path.length > MAX_DEPTH) {
        return refuse("is nested deeper than any key of a specification");
    }
    const kind: unknown = Object.getPrototypeOf(value);
    if (!Array.isArray(value) && kind !== Object.prototype && kind !== null) {
        return refuse(
            "must be plain data, known before anything runs: an output of a resource is known too late. Write the value itself, and add that resource to dependsOn",
        );
    }
    if (Object.hasOwn(value, "__proto__")) {
        return refuse("has a key __proto__, which is not allowed");
    }
    return Object.entries(value).flatMap(([key, part]) =>
        plainProblems(part, [...path, key], [...above, value]),
    );
}
