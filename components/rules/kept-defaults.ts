// The defaults of a running cluster. A cluster keeps the defaults that it was created with. If a new release of Quorum has
// other defaults, they apply to new clusters only.

import { isDeepStrictEqual } from "util";
import { repositoryOf } from "../specification/image";
import { majorOf } from "../specification/series";
import type { ClusterSpecInput, EngineName } from "../specification/spec";
import { engineOf } from "../engines";
import type { Running } from "../running/running";

type Values = Readonly<Record<string, unknown>>;

/** Keys whose defaults follow from other keys, and not from the release of Quorum. */
const DERIVED_DEFAULTS: ReadonlySet<string> = new Set([
    "durability",
    "layout",
    "name",
    "namespace",
    "origin",
    "settings",
    "storage.driver",
]);
/** Keys whose entries people add and remove. The defaults of a removed entry would bring it back. */
const LISTS: readonly string[] = ["databases", "logicalDecoding", "prices", "users"];
/** If one of these keys changes, the original defaults do not fit, and a change rule refuses the change. */
const DECISIVE = ["engine", "platform"] as const;

/**
 * Fills in the keys that the new configuration leaves out. If the last completed update left the key out too, its value stays. If
 * that update set the key, the key gets today's default.
 */
export function withOriginalDefaults(
    input: ClusterSpecInput,
    running: Running | undefined,
): ClusterSpecInput {
    const { asked, specification } = running?.reached ?? {};
    if (!isValues(specification) || !isValues(asked)) {
        return input;
    }
    const wanted = input as Values;
    const same = (key: string) => wanted[key] === undefined || wanted[key] === specification[key];
    if (!DECISIVE.every(same)) {
        return input;
    }
    const { backup, kine, monitoring, pooler, image, version, ...others } = specification;
    const addons = (wanted["addons"] ?? []) as readonly string[];
    const current = Object.entries(others).filter(([key]) => !LISTS.includes(key));
    return fill(wanted, asked, {
        ...Object.fromEntries(current),
        ...(addons.includes("backup") && { backup }),
        ...(addons.includes("kine") && { kine }),
        ...(addons.includes("monitoring") && { monitoring }),
        ...(addons.includes("pooler") && { pooler }),
        // Version and image belong together: if one changes, the old value of the other is not kept.
        ...((same("version") || hasVersion(specification, wanted["version"])) && { image }),
        ...(same("image") && { version }),
    }) as ClusterSpecInput;
}

/** Whether the cluster's image is one of those with several major versions, and has this one. */
function hasVersion({ engine, image }: Values, version: unknown): boolean {
    if (typeof image !== "string" || typeof version !== "string") return false;
    const newest = engineOf(engine as EngineName).versionOfRepository?.(repositoryOf(image));
    return newest !== undefined && majorOf(version) <= majorOf(newest);
}

function fill(
    wanted: Values,
    asked: Values,
    reached: Values,
    path: readonly string[] = [],
): Values {
    const filled = Object.entries(reached).map(([key, value]): readonly [string, unknown] => {
        const [now, then] = [wanted[key], asked[key]];
        const here = [...path, key];
        if (DERIVED_DEFAULTS.has(here.join("."))) {
            return [key, now];
        }
        if (isValues(value) && [now, then].every((each) => each === undefined || isValues(each))) {
            const [part, before] = [now ?? {}, then ?? {}] as [Values, Values];
            const filled = sameDriver(part, value) ? fill(part, before, value, here) : part;
            return [key, now === undefined && isDeepStrictEqual(filled, {}) ? undefined : filled];
        }
        return [key, now ?? (then === undefined ? value : undefined)];
    });
    const known = Object.fromEntries(filled.filter(([, value]) => value !== undefined));
    return { ...wanted, ...known };
}

/** Whether the storage driver is the same. Each driver has its own keys. */
const sameDriver = (now: Values, reached: Values): boolean =>
    now["driver"] === undefined || now["driver"] === reached["driver"];

const isValues = (value: unknown): value is Values =>
    typeof value === "object" &&
    value !== null &&
    Object.getPrototypeOf(value) === Object.prototype;
