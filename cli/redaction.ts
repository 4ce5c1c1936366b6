// Keeps secrets out of `quorum report`. Pure.

import { PLAN_ANNOTATION } from "../components/pod/plans";
import type { Resource } from "./kubernetes";

const HIDDEN = "[hidden]";

/** Keys whose values people choose freely. Plans have the settings, and older releases had their plans in variables. */
const PRIVATE_KEYS = /^(env|licence|query|kubeconfig|.*last-applied-configuration)$/;

/** Objects as JSON, with each text passed through `hide`. Of settings, only the names stay. */
export function asJson(objects: unknown, hide: (text: string) => string): string {
    const replace = (key: string, value: unknown): unknown => {
        if (key === "managedFields") return undefined;
        if (key === "settings") return Object.keys(value ?? {});
        if (PRIVATE_KEYS.test(key) || key === PLAN_ANNOTATION) return HIDDEN;
        return typeof value === "string" ? hide(value) : value;
    };
    return JSON.stringify(objects, replace, 2);
}

export const passwordsIn = (secrets: readonly Resource<"secrets">[]): string[] =>
    secrets
        .flatMap(({ data = {} }) => Object.entries(data))
        .filter(([key]) => /password|key|token/i.test(key))
        .map(([, value]) => Buffer.from(value, "base64").toString());

/** Servers log the values of their settings, and one such as `archive_command` can have a key. */
export function settingsIn(specification: unknown): string[] {
    const { settings = {} } = specification as { settings?: Record<string, unknown> };
    return Object.values(settings).map(String);
}

/** A shorter value may be an ordinary word or number. */
const SHORTEST_SECRET = 8;

/** Passwords that no Secret has, or that the login may not read. The first group of each pattern stays. */
const PATTERNS = [
    // A statement for an account is in the log because it has failed, perhaps for its quotes. Its error repeats a part of it.
    /(\b(?:CREATE|ALTER)\s+(?:ROLE|USER|GROUP)\b.*?\b(?:PASSWORD|IDENTIFIED)\s).*/gis,
    /(\bat or near )\\*".*/gs,
    // Any text in a logged statement may be a key, such as an option of a foreign server or an argument of pgp_sym_encrypt.
    /(\b(?:STATEMENT|statement|QUERY|CONTEXT|(?:parse|bind|execute) \S+|[Pp]arameters|Process \d+|was running): [^'$]*)['$].*/gs,
    // The rest of a statement, because engines quote in different ways.
    /(\b(?:IDENTIFIED(?: WITH \S+)? (?:BY|AS)|\w*PASSWORD(?!")\s*=?|pwd["']?\s*:)\s*)(?:[EN]|\\)?["'$].*/gi,
    /(\b\w*(?:password|passwd|secret|token|access_key)\w*\\?["']?\s*[=:]\s*\\?["']?)[^\s"'\\]+/gi,
    /(\b[a-z][a-z0-9+]*:\/\/[^\s:/@]+:)\S+(?=@)/g,
];

/** Returns a function that hides these secrets in a text, and whatever looks like a password. */
export function hiding(secrets: readonly string[]): (text: string) => string {
    const forms = secrets
        .filter((secret) => secret.length >= SHORTEST_SECRET)
        .flatMap((secret) => [
            secret,
            JSON.stringify(secret).slice(1, -1),
            encodeURIComponent(secret),
        ])
        .sort((one, other) => other.length - one.length);
    return (text) => {
        const rest = forms.reduce((left, form) => left.replaceAll(form, HIDDEN), text);
        return PATTERNS.reduce((left, pattern) => left.replaceAll(pattern, `$1${HIDDEN}`), rest);
    };
}
