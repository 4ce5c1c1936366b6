// Text of manifests for golden files: all objects of a cluster, or the differences from another cluster.
import { stringify } from "yaml";
import { withoutSecrets, type RunResult } from "../../sandbox/pulumi-engine/index.js";
import { formatPath, type PropertyPath } from "../../sandbox/pulumi/property-path.js";
import {
    equalTrees,
    isObject,
    type Tree,
    type TreeObject,
} from "../../sandbox/pulumi/property-tree.js";

const KINDS = [
    "StatefulSet",
    "Job",
    "CronJob",
    "Role",
    "Service",
    "PersistentVolumeClaim",
    "PersistentVolume",
    "StorageClass",
];

const OTHER_MEMBERS =
    /^database-(master-)?(europe-west1-)?(c|d|(?<!west1-)b)-|^database-(master-)?a-[1-9]/;

/** Replaces the hashes of files and of the pods that mount them. Otherwise a change of one program would change every golden file. */
export const withoutHashes = (text: string): string =>
    text
        .replace(
            /(-(?:scripts|configuration|agent|jobs|certificates|backup|driver|users)-)[\da-f]{10}\b/g,
            "$1HASH",
        )
        .replace(/("quorum\.dev\/pod":"|"pods=)\w+/g, "$1HASH");

/** The objects of the first member and of the cluster as a whole, by kind and name. The other members differ in their names only. */
export function manifestsOf({ resources }: RunResult): TreeObject {
    const objects = resources
        .filter(({ type, name }) => type.startsWith("kubernetes:") && !OTHER_MEMBERS.test(name))
        .map(({ type, name, inputs }): [string, unknown] => [
            // The first member has the same name in every layout, so that its objects can be compared.
            `${type.split(":").at(-1)!} ${name.replace("europe-west1-b", "a")}`,
            withoutSecrets(inputs),
        ])
        .filter(([name]) => KINDS.includes(name.split(" ")[0]!));
    const text = JSON.stringify(Object.fromEntries(objects));
    return withLabelsOnce(withoutHashes(text));
}

/** Moves the labels that all objects share to one list, and removes them from the objects. */
function withLabelsOnce(objects: string): TreeObject {
    const found: TreeObject[] = [];
    const parse = (onLabels: (labels: TreeObject) => TreeObject) =>
        JSON.parse(objects, (key, value: Tree) =>
            key === "labels" && isObject(value) ? onLabels(value) : value,
        ) as TreeObject;
    parse((labels) => (found.push(labels), labels));
    const isCommon = ([name, value]: [string, Tree]) => found.every((all) => all[name] === value);
    const rest = parse((labels) =>
        Object.fromEntries(Object.entries(labels).filter((label) => !isCommon(label))),
    );
    const common = Object.fromEntries(Object.entries(found[0]!).filter(isCommon));
    return { "(labels of every object)": common, ...rest };
}

export const wholeText = (objects: TreeObject): string =>
    stringify(objects, { lineWidth: 120, sortMapEntries: true });

/** The value at a changed path; undefined where the path is gone. */
type Change = readonly [path: PropertyPath, value: Tree | undefined];

/**
 * The differences of `other` from `base`. `+` marks a path with its value in `other`, and `-` a path that only `base` has. An element of a
 * list is identified by its name, or else by its index: the index in `base` after `-`, and in `other` after `+`. Different clusters have
 * different texts, so that a golden file of differences is as exact as one of manifests.
 */
export function differenceText(base: TreeObject, other: TreeObject): string {
    const line = (indent: string, [path, value]: Change) => {
        const place = `${indent}${formatPath(path)}`;
        if (value === undefined) return `- ${place}\n`;
        const [, text] = /^x(.*)\n$/s.exec(wholeText({ x: value }))!;
        return `+ ${place}${text!.replaceAll("\n", `\n+ ${indent}`)}\n`;
    };
    const lines = namesIn(base, other).flatMap((name) => {
        const changes = changesOf(base[name], other[name], []);
        if (changes.length === 0) return [];
        const isWhole = changes[0]![0].length === 0;
        return isWhole
            ? line("", [[name], other[name]])
            : [`  ${name}:\n`, ...changes.map((change) => line("  ", change))];
    });
    return lines.join("");
}

const namesIn = (one: TreeObject, other: TreeObject) => Object.keys({ ...one, ...other }).sort();

function changesOf(
    base: Tree | undefined,
    other: Tree | undefined,
    path: PropertyPath,
): readonly Change[] {
    if (equalTrees(base, other)) return [];
    if (isObject(base) && isObject(other)) {
        return namesIn(base, other).flatMap((name) =>
            changesOf(base[name], other[name], [...path, name]),
        );
    }
    const inList =
        Array.isArray(base) && Array.isArray(other)
            ? (changesOfList(base, other, path, nameOf) ??
              changesOfList(base, other, path, () => undefined))
            : undefined;
    return inList ?? [[path, other]];
}

const nameOf = (element: Tree): string | undefined =>
    isObject(element) && typeof element["name"] === "string" ? element["name"] : undefined;

/** The changes of a list, with its elements identified by name; undefined if two elements have the same name, or if the order differs. */
function changesOfList(
    base: readonly Tree[],
    other: readonly Tree[],
    path: PropertyPath,
    named: (element: Tree) => string | undefined,
): readonly Change[] | undefined {
    const idOf = (element: Tree) => named(element) ?? stringify(element, { sortMapEntries: true });
    const [before, after] = [base.map(idOf), other.map(idOf)];
    const isClear =
        [before, after].every((ids) => new Set(ids).size === ids.length) &&
        equalTrees(
            before.filter((id) => after.includes(id)),
            after.filter((id) => before.includes(id)),
        );
    if (!isClear) return undefined;
    /** Whether an object has replaced another one at the same index. These two are compared. */
    const isInPlace = (index: number) =>
        isObject(base[index]) &&
        isObject(other[index]) &&
        !after.includes(before[index]!) &&
        !before.includes(after[index]!);
    const gone = base.flatMap((element, index): Change[] =>
        after.includes(before[index]!) || isInPlace(index)
            ? []
            : [[[...path, named(element) ?? index], undefined]],
    );
    const changed = other.flatMap((element, index) => {
        if (isInPlace(index)) return changesOf(base[index], element, [...path, index]);
        const old = base[before.indexOf(after[index]!)];
        const part = old === undefined ? index : (named(element) ?? index);
        return changesOf(old, element, [...path, part]);
    });
    return [...gone, ...changed];
}
