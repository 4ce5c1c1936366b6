// Suggestions for unknown keys, and for values that belong to a key below (`storage: 20Gi`). The schema provides the right
// keys, and other-tools.ts the names that other tools use.

import { z } from "zod";
import { isConfidential } from "./input";
import { nearest } from "./nearest";

type Schema = z.core.$ZodType;
type Path = readonly PropertyKey[];

/** A key of a schema, with the schema of its value. */
interface Place {
    readonly path: readonly string[];
    readonly schema: Schema;
}

/** Names that other tools use, separated by spaces. Upper case, `-`, `_` and `.` are ignored. */
export interface OtherWords {
    /** Path of a key -> its names in other tools. */
    readonly called: Readonly<Record<string, string>>;
    /** Names that have no key here -> the reason, as a sentence. */
    readonly without: Readonly<Record<string, string>>;
}

/** Largest number of keys that a message lists. */
const MAX_LISTED = 10;
/** Largest number of suggestions in a message. */
const MAX_PLACES = 3;

/** The message about a key that the schema does not have. */
export function unknownKey(schema: Schema, path: Path, value: unknown, words: OtherWords): string {
    const why = whyWithout(path, words);
    if (why !== undefined) {
        return `there is no such key. ${why}`;
    }
    const [parent, key] = [path.slice(0, -1), String(path.at(-1))];
    const places = placesBelow(schema);
    const dotted = places.find((place) => written(place.path) === written(path));
    if (dotted) {
        const [above, last] = [dotted.path.slice(0, -1), dotted.path.at(-1)!];
        return `is one key with a dot in its name: ${last} belongs below quorum:${written(above)}${command([dotted], path, value)}`;
    }
    const meant = (isMeant: (place: Place) => boolean) =>
        mostLikely(places.filter(isMeant), parent, value);
    const same = meant((place) => isCalled(place, path, words));
    const siblings = keysAt(schema, parent);
    const sibling = same.length === 0 ? nearest(siblings, key) : undefined;
    if (sibling !== undefined) {
        return `there is no such key; did you mean "${sibling}"?`;
    }
    const misspelt = nearest(
        places.map((place) => place.path.at(-1)!),
        key,
    );
    const found = [
        same,
        meant((place) => endings(place.path).some((end) => begins(end, key))),
        meant((place) => place.path.at(-1) === misspelt),
    ].find(({ length }) => length > 0 && length <= MAX_PLACES);
    return found
        ? `there is no such key: write ${named(found)} in its place${command(found, path, value)}`
        : siblings.length <= MAX_LISTED
          ? `there is no such key; known are ${siblings.join(", ")}`
          : "there is no such key. docs/configuration.md lists all of them";
}

/** Why Quorum has no key for something that other tools have a key for; `undefined` if the path is not such a key. */
export const whyWithout = (path: Path, { without }: OtherWords): string | undefined =>
    Object.entries(without).find(([words]) => isAmong(words, path))?.[1];

/** The message about a value that stands where an object belongs. It names the keys of the object that take the value. */
export function notAnObject(schema: Schema, path: Path, value: unknown): string {
    const object = schemaAt(schema, path)!;
    const taking = placesBelow(object).filter(
        (place) => z.safeParse(object, nested(place.path, value)).success,
    );
    const depth = Math.min(...taking.map((place) => place.path.length));
    const first = taking.find((place) => place.path.length === depth);
    const found = taking
        .filter(({ path: below }) => below.length === depth && below.at(-1) === first?.path.at(-1))
        .map((place) => ({ ...place, path: [...path.map(String), ...place.path] }));
    if (found.length > 0) {
        return `must be an object: ${named(found)} takes this${command(found, path, value)}`;
    }
    const keys = keysAt(schema, path);
    return keys.length === 0 && z.safeParse(object, { name: "value" }).success
        ? `must be an object, such as {"name": "value"} (pulumi config set --path quorum:${written(path)}.name value)`
        : `must be an object${keys.length > 0 && keys.length <= MAX_LISTED ? ` with ${keys.join(", ")}` : ""}`;
}

/** The most likely of several keys: below the same parent, and among these the highest keys that accept the value. */
function mostLikely(places: readonly Place[], parent: Path, value: unknown): readonly Place[] {
    // A text or a number never belongs at a key that has keys of its own.
    const fitting = places.filter(
        ({ schema }) => typeof value === "object" || keysAt(schema, []).length === 0,
    );
    const near = fitting.filter(({ path }) => parent.every((key, level) => path[level] === key));
    const some = near.length > 0 ? near : fitting;
    const taking = some.filter(({ schema }) => z.safeParse(schema, value).success);
    const highest = Math.min(...taking.map(({ path }) => path.length));
    return taking.length > 0 ? taking.filter(({ path }) => path.length === highest) : some;
}

const named = (places: readonly Place[]): string =>
    places.map(({ path }) => `quorum:${written(path)}`).join(" or ");

/** Matches values that need no quotes in a shell. */
const PLAIN = /^[\w./:@%+=,][\w./:@%+=,-]*$/;

/**
 * The commands that move a value to its place. The first command removes the wrong key. In the second, `--path` prevents a key
 * with a dot in its name.
 */
function command(places: readonly Place[], asked: Path, value: unknown): string {
    const [place] = places;
    if (place === undefined || place.path.length === 1 || typeof value === "object") {
        return "";
    }
    const key = places.length === 1 ? `quorum:${written(place.path)}` : "KEY";
    const text = typeof value === "string" ? value : JSON.stringify(value);
    const refusal = places.length === 1 ? refusalAt(place, value) : undefined;
    const isShown = PLAIN.test(text) && !isConfidential(written(asked)) && refusal === undefined;
    const wrong = `${asked.length > 1 ? "--path " : ""}quorum:${written(asked)}`;
    return ` (pulumi config rm ${wrong} && pulumi config set --path ${key} ${isShown ? text : "VALUE"})${refusal === undefined ? "" : `. The value ${refusal}`}`;
}

/** Why a key refuses a value; `undefined` if it accepts it. Pulumi stores whole numbers as text unless they are set with `--path`. */
function refusalAt({ schema }: Place, value: unknown): string | undefined {
    const results = [value, Number(value)].map((each) => z.safeParse(schema, each));
    if (results.some(({ success }) => success)) {
        return undefined;
    }
    const issue = results[0]!.error?.issues[0];
    return issue?.code === "invalid_value"
        ? `must be ${issue.values.join(" or ")}`
        : (issue?.message ?? "does not fit");
}

const written = (path: Path): string => path.map(String).join(".");

const nested = (path: readonly string[], value: unknown): unknown =>
    path.reduceRight((inner, key) => ({ [key]: inner }), value);

/** A path and its endings: `a.b.c`, `b.c`, `c`. */
const endings = (path: readonly string[]): string[] =>
    path.map((_, level) => written(path.slice(level)));

const isCalled = ({ path }: Place, asked: Path, { called }: OtherWords): boolean =>
    endings(path).some((end) => plain(end) === plain(String(asked.at(-1)))) ||
    isAmong(called[written(path)] ?? "", asked);

/** Whether one of the words is the path, or its last key. */
const isAmong = (words: string, path: Path): boolean =>
    words
        .split(" ")
        .some((word) =>
            [written(path), String(path.at(-1))].some((end) => plain(word) === plain(end)),
        );

/** Makes `storage.className`, `storage_class_name` and `storageClassName` equal. */
const plain = (text: string): string => text.replaceAll(/[-_.]/g, "").toLowerCase();

/** Whether a name begins with whole words of another one: `className` begins with `class`, but not with `classN`. */
function begins(name: string, words: string): boolean {
    const [all, some] = [name, words].map((text) =>
        text.replaceAll(/(?<=[a-z\d])(?=[A-Z])|[-_.]/g, " ").toLowerCase(),
    );
    return `${all!} `.startsWith(`${some!} `);
}

/** The schema at a path, without its wrappers for optional values and defaults. */
export function schemaAt(schema: Schema, [key, ...below]: Path): Schema | undefined {
    if (
        schema instanceof z.ZodOptional ||
        schema instanceof z.ZodPrefault ||
        schema instanceof z.ZodDefault
    ) {
        return schemaAt(schema.unwrap(), key === undefined ? [] : [key, ...below]);
    }
    if (key === undefined) {
        return schema;
    }
    const inner =
        schema instanceof z.ZodObject
            ? (schema.shape as z.core.$ZodShape)[key as string]
            : schema instanceof z.ZodRecord
              ? schema.valueType
              : schema instanceof z.ZodArray
                ? schema.element
                : undefined;
    return inner && schemaAt(inner, below);
}

/** The keys of an object's schema; empty for other schemas. */
function shapeAt(schema: Schema, path: Path): z.core.$ZodShape {
    const object = schemaAt(schema, path);
    return object instanceof z.ZodObject ? object.shape : {};
}

const keysAt = (schema: Schema, path: Path): string[] => Object.keys(shapeAt(schema, path));

/** All keys of a schema, at every depth. */
const placesBelow = (schema: Schema, above: readonly string[] = []): Place[] =>
    Object.entries(shapeAt(schema, [])).flatMap(([key, inner]) => {
        const path = [...above, key];
        return [{ path, schema: inner }, ...placesBelow(inner, path)];
    });
