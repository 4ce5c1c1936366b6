// Code of a database's owner runs as the superuser only if an entry `owner:NAME` of quorum:allowChanges names that owner.

import { allowance } from "./jobs/job";
import type { Allowed } from "./plans";
import { union, without } from "./record";

/** Something that would run as the superuser, and the role that decides what it does. */
export interface Code {
    readonly owner: string;
    readonly what: string;
}

/** The most objects that a refusal names. Kubernetes passes on only the last 2048 bytes of a job's log. */
const MOST_OBJECTS = 5;

/** A role's name in an entry, which has no spaces, commas, stars or quotes. Other characters are written as in a URL. */
const inEntry = (name: string): string =>
    encodeURIComponent(name).replaceAll(
        /[*'!()~]/g,
        (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
    );

/** Why that code may not run; `undefined` if entries name all of its owners. `remedy` is the sentence about a way without an entry, if there is one. */
export function ownersRefusal(
    found: readonly Code[],
    allowed: Allowed,
    remedy?: string,
): string | undefined {
    const owners = union(found.map(({ owner }) => inEntry(owner))).sort();
    const missing = without(owners, ...allowed);
    if (missing.length === 0) return undefined;
    const objects = found
        .filter(({ owner }) => missing.includes(inEntry(owner)))
        .map(({ owner, what }) => `${inEntry(owner)} by ${what.replaceAll(/\s/g, " ")}`);
    const more = objects.splice(MOST_OBJECTS).length;
    return (
        `code of these roles could run as the superuser: ${objects.join("; ")}${more > 0 ? `; and ${more} more` : ""}. ` +
        `${remedy === undefined ? "If" : `${remedy}. Or, if`} you trust these roles with the whole server, add ${allowance("owner", ...owners)}`
    );
}
