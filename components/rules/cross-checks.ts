// Rules over several keys that hold for every engine. They check everything that could be read from an input, so that one
// message has all problems.

import { at, zonesIn } from "../specification/input";
import type { Problem } from "../specification/problems";
import { ADDON_NAMES, defaultDriver, DRIVER_NAMES, PLATFORM_NAMES } from "../specification/spec";
import { ADDONS } from "./addons";
import { originChecks } from "./origin";
import { PLATFORMS } from "./platforms";
import { STORAGE_DRIVERS } from "./storage";

export function crossChecks(input: unknown): Problem[] {
    const problems: Problem[] = [];
    const zones = at(input, ["zones"]);
    const layout = at(input, ["layout"]);
    const name = at(input, ["name"]);
    if (Array.isArray(zones)) {
        const names = zonesIn(input);
        const twice = names.filter((zone, index) => names.indexOf(zone) !== index);
        if (twice.length > 0) {
            problems.push({
                path: "zones",
                value: zones,
                reason: `names ${[...new Set(twice)].join(", ")} twice`,
            });
        }
        if (layout === "single-zone" && names.length > 1) {
            problems.push({
                path: "zones",
                value: zones,
                reason: "layout single-zone takes exactly one zone",
            });
        }
        if (layout === "multi-zone" && names.length === 1) {
            problems.push({
                path: "zones",
                value: zones,
                reason: "layout multi-zone takes at least two zones",
            });
        }
        if (typeof name === "string") {
            const longest = Math.max(0, ...names.map((zone) => zone.length));
            // The name of a StatefulSet may have 52 characters: its pods have it in a label, followed by a hash of 11
            // characters.
            if (name.length + longest + "-master".length + "--00".length > 52) {
                problems.push({
                    path: "name",
                    value: name,
                    reason: `is too long together with the zone names: member names must stay below 52 characters`,
                });
            }
        }
    }
    if (zones === undefined || (Array.isArray(zones) && zones.length === 0)) {
        problems.push(...zoneNeeds(input));
    }
    if (at(input, ["createNamespace"]) === false) {
        problems.push(...ownNamespaceNeeds(input));
    }
    const allowed = at(input, ["allowChanges"]);
    if (Array.isArray(allowed) && new Set(allowed).size < allowed.length) {
        problems.push({ path: "allowChanges", value: allowed, reason: "names a change twice" });
    }
    problems.push(...platformChecks(input), ...storageChecks(input), ...addonChecks(input));
    problems.push(...originChecks(input));
    return problems;
}

/** Requires zones if the platform, the layout or the storage driver needs them. */
function zoneNeeds(input: unknown): Problem[] {
    const [platform, layout] = ["platform", "layout"].map((key) => at(input, [key]));
    const driver = DRIVER_NAMES.find((name) => name === at(input, ["storage", "driver"]));
    const needed =
        platform === "gke"
            ? "platform gke makes nodes in them"
            : layout === "multi-zone" || layout === "cluster-per-zone"
              ? `layout ${layout} is made of them`
              : driver && STORAGE_DRIVERS[driver].bindsAtOnce
                ? `storage driver ${driver} has disks in each`
                : undefined;
    return needed === undefined
        ? []
        : [{ path: "zones", value: undefined, reason: `it is required (a list): ${needed}` }];
}

/** Refuses `createNamespace: false` if Quorum must create a namespace anyway. */
function ownNamespaceNeeds(input: unknown): Problem[] {
    const refuse = (reason: string): Problem[] => [
        { path: "createNamespace", value: false, reason: `${reason}: take the key out` },
    ];
    return at(input, ["platform"]) === "gke"
        ? refuse("a new Kubernetes cluster has no namespace of yours")
        : at(input, ["privileged"]) === true
          ? refuse(
                "privileged members need a namespace that allows them, and everyone who uses it controls the nodes",
            )
          : [];
}

function addonChecks(input: unknown): Problem[] {
    const addons = at(input, ["addons"]) ?? [];
    if (!Array.isArray(addons)) {
        return [];
    }
    const twice = new Set(addons).size < addons.length;
    return [
        ...(twice ? [{ path: "addons", value: addons, reason: "names an add-on twice" }] : []),
        ...ADDON_NAMES.flatMap((name) => ADDONS[name].problems(input, addons.includes(name))),
    ];
}

/** Checks the keys of the platform, and refuses keys of other platforms. */
function platformChecks(input: unknown): Problem[] {
    const platform = at(input, ["platform"]) ?? "existing";
    const named = PLATFORM_NAMES.find((name) => name === platform);
    const foreign = PLATFORM_NAMES.filter((name) => name !== named).flatMap((name) =>
        PLATFORMS[name].keys.flatMap((key) => {
            const value = at(input, [key]);
            return value === undefined
                ? []
                : [
                      {
                          path: key,
                          value,
                          reason: `belongs to platform ${name}: choose that platform, or remove the key`,
                      },
                  ];
        }),
    );
    return named === undefined ? [] : [...PLATFORMS[named].problems(input), ...foreign];
}

/**
 * Checks the keys of the storage driver, and refuses keys of other drivers. Their defaults are accepted, because a complete
 * specification has them and must be accepted again.
 */
function storageChecks(input: unknown): Problem[] {
    const platform = at(input, ["platform"]);
    const driver = at(input, ["storage", "driver"]);
    const named = DRIVER_NAMES.find((name) => name === driver) ?? defaultDriver(platform);
    const foreign = Object.entries(STORAGE_DRIVERS)
        .filter(([name]) => name !== named)
        .flatMap(([name, { keys }]) =>
            Object.entries(keys).flatMap(([key, schema]) => {
                const value = at(input, ["storage", key]);
                return value === undefined || value === schema.safeParse(undefined).data
                    ? []
                    : [
                          {
                              path: `storage.${key}`,
                              value,
                              reason: `belongs to driver ${name}: choose that driver, or remove the key`,
                          },
                      ];
            }),
        );
    return [...STORAGE_DRIVERS[named].problems(input), ...foreign];
}
