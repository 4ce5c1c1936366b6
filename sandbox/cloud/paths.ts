// The paths of the cloud's resources that several of its parts read.

import { pathOf } from "./store.js";

/** A zone's region: its name without the last part. */
export function regionOf(zone: string): string {
    return zone.slice(0, zone.lastIndexOf("-"));
}

export function zonalDiskPath(project: string, zone: string, name: string): string {
    return pathOf("projects", project, "zones", zone, "disks", name);
}

/** Patterns for Cloud.find. */
export const EVERY_CLUSTER = "projects/*/locations/*/clusters/*";
export const EVERY_NODE_POOL = "projects/*/locations/*/clusters/*/nodePools/*";
export const EVERY_ZONAL_DISK = "projects/*/zones/*/disks/*";
export const EVERY_REGIONAL_DISK = "projects/*/regions/*/disks/*";
export const EVERY_ADDRESS = "projects/*/regions/*/addresses/*";
export const EVERY_MANAGED_ZONE = "projects/*/managedZones/*";
