// All resource types of the stand-in.

import type { TreeObject } from "../../property-tree.js";
import { fill, variablesOf } from "../identity.js";
import { notHere } from "../refusal.js";
import { textAt } from "../values.js";
import type { Kind } from "../kind.js";
import { ACCOUNTS } from "./accounts.js";
import { ADDRESSES } from "./addresses.js";
import { CLUSTERS } from "./clusters.js";
import { DISKS } from "./disks.js";
import { DNS } from "./dns.js";
import { NETWORKS } from "./networks.js";
import { NODE_POOLS } from "./node-pools.js";
import { SECRETS } from "./secrets.js";

const KINDS = new Map(
    [
        ...NETWORKS,
        ...ADDRESSES,
        ...DISKS,
        ...CLUSTERS,
        ...NODE_POOLS,
        ...ACCOUNTS,
        ...DNS,
        ...SECRETS,
    ].map((kind) => [kind.type, kind]),
);

export const TYPES: readonly string[] = [...KINDS.keys()];

export function kindOf(type: string): Kind {
    const kind = KINDS.get(type);
    if (kind === undefined) throw notHere(type);
    return kind;
}

/** The id of a resource with these inputs; undefined if the inputs do not determine it. */
export function idFromInputs(type: string, inputs: TreeObject): string | undefined {
    const kind = KINDS.get(type);
    if (kind === undefined) return undefined;
    const variables = { ...inputs, ...kind.variables?.(inputs) };
    const isWhole = variablesOf(kind.id).every((name) => textAt(variables, name) !== "");
    return isWhole ? fill(kind.id, variables) : undefined;
}
