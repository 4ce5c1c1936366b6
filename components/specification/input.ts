// Access to an unchecked input, which may contain anything.

/** The value at a path of an unchecked input; `undefined` if there is none. */
export function at(input: unknown, path: readonly PropertyKey[]): unknown {
    return path.reduce<unknown>(
        (value, key) =>
            typeof value === "object" && value !== null && Object.hasOwn(value, key)
                ? (value as Record<PropertyKey, unknown>)[key]
                : undefined,
        input,
    );
}

/** An unchecked input and every value in it, each with the keys that lead to it. */
export function partsOf(
    value: unknown,
    keys: readonly string[] = [],
): { keys: readonly string[]; value: unknown }[] {
    const entries = typeof value === "object" ? Object.entries(value ?? {}) : [];
    return [{ keys, value }, ...entries.flatMap(([key, part]) => partsOf(part, [...keys, key]))];
}

/**
 * A copy with the keys of every object in alphabetical order, as in a stack's configuration and state. So a program that writes its keys
 * in another order changes nothing, and restarts no member.
 */
export function sorted<T>(input: T): T {
    if (typeof input !== "object" || input === null) return input;
    if (Array.isArray(input)) return input.map(sorted) as T;
    const entries = Object.entries(input).sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(entries.map(([key, value]) => [key, sorted<unknown>(value)])) as T;
}

/** A specification as its ConfigMap has it. The same values always give the same text, wherever a default was filled in. */
export const storedText = (input: unknown): string => JSON.stringify(sorted(input), undefined, 2);

/** The names of the zones in an unchecked input, as far as they can be read. */
export function zonesIn(input: unknown): string[] {
    const zones = at(input, ["zones"]);
    return (Array.isArray(zones) ? zones : [])
        .filter((zone) => typeof zone === "string" || typeof zone === "number")
        .map(String);
}

/**
 * Whether messages must hide the value of a key. Users may write a password at such a key, as in other tools, and the log of a
 * CI job would keep it.
 */
export const isConfidential = (path: string): boolean =>
    /passw|pwd|token|^secret$|credentials$|licen[cs]e$|^kube/i.test(path);

/** Splits a path that was written with dots into its keys. A key of the input may itself contain dots. */
export function keysOf(input: unknown, path: string): string[] {
    const [key] = Object.keys(Object(input) as object)
        .filter((name) => path === name || path.startsWith(`${name}.`))
        .sort((one, other) => other.length - one.length);
    return key === undefined
        ? path.split(".")
        : path === key
          ? [key]
          : [key, ...keysOf(at(input, [key]), path.slice(key.length + 1))];
}

/** A copy without the values at these paths. If a path leads through a list, the whole list is removed. */
export function without(input: unknown, paths: readonly (readonly PropertyKey[])[]): unknown {
    const rest = structuredClone(input);
    for (const path of paths) {
        const whole = untilList(rest, path);
        const holder = at(rest, whole.slice(0, -1));
        if (typeof holder === "object" && holder !== null) {
            Reflect.deleteProperty(holder, whole.at(-1)!);
        }
    }
    return rest;
}

/** Restores the values at these paths from the original. */
export function putBack<T>(
    into: T,
    original: unknown,
    paths: readonly (readonly PropertyKey[])[],
): T {
    for (const path of paths) {
        const whole = untilList(original, path);
        const holder = at(into, whole.slice(0, -1));
        if (typeof holder === "object" && holder !== null) {
            Reflect.set(holder, whole.at(-1)!, at(original, whole));
        }
    }
    return into;
}

/** A path, cut off at the first list that it leads through. */
function untilList(input: unknown, path: readonly PropertyKey[]): readonly PropertyKey[] {
    const list = path.findIndex((_, position) => Array.isArray(at(input, path.slice(0, position))));
    return list === -1 ? path : path.slice(0, list);
}
