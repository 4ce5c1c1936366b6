// The entries of a dump, as `pg_restore --list` prints them.

import type { Runner } from "../../../../../pod/runner";

export interface Entry {
    readonly line: string;
    /** The OID of the object's catalog; 0 for an entry that is no object, such as rights or rows. */
    readonly catalog: number;
    readonly oid: number;
    /** Its kind, schema, name and owner, with blanks between them. */
    readonly words: string;
    /** Its number in the dump, and those of the entries that it depends on. Only `--verbose` lists those. */
    readonly id: number;
    readonly needs: readonly number[];
}

/** The fixed OIDs of catalogs. The words alone are ambiguous: a table in the schema `DATA` begins with "TABLE DATA". */
export const [SCHEMAS, EXTENSIONS, DEFAULT_RIGHTS, TRIGGERS] = [2615, 3079, 826, 2620];
export const [RELATIONS, FUNCTIONS] = [1259, 1255];
/** Casts, operator classes, operator families and foreign servers. Often only a superuser may create them. */
export const SUPERUSERS_OWN = [2605, 2616, 2753, 1417];

export const entriesIn = (list: string): Entry[] =>
    // A name may have other characters that JavaScript takes for the end of a line.
    list.split("\n").flatMap((line, at, lines) => {
        const [, id, catalog, oid, words] = /^(\d+); (\d+) (\d+) (.*)$/s.exec(line) ?? [];
        if (words === undefined) return [];
        const needs =
            /^;\tdepends on: (.*)/
                .exec(lines[at + 1] ?? "")?.[1]!
                .split(" ")
                .map(Number) ?? [];
        return { line, id: Number(id), catalog: Number(catalog), oid: Number(oid), words, needs };
    });

/** Whether an entry that is no object is of one of these kinds. */
export const isKind = ({ catalog, words }: Entry, ...kinds: readonly string[]): boolean =>
    catalog === 0 && kinds.some((kind) => words.startsWith(`${kind} `));

/** The one of these roles that owns an entry. */
export function ownerOf({ words }: Entry, roles: readonly string[]): string {
    const [owner, other] = roles.filter((name) => words.endsWith(` ${name}`));
    if (owner !== undefined && other === undefined) return owner;
    throw new Error(
        `the dump names no single owner of ${words}: give it to a role with a plain name`,
    );
}

/** The option by which pg_restore takes these entries, in this order. */
export const listOption = (runner: Runner, entries: readonly Entry[]): string =>
    `--use-list=${runner.file("entries", entries.map(({ line }) => `${line}\n`).join(""))}`;
