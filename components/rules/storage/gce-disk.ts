// Rules for the storage driver `gce-disk`.

import { at } from "../../specification/input";
import { gceDiskKeys } from "../../specification/keys/gce-disk";
import type { Problem } from "../../specification/problems";
import { announced, type Rule, type RulesOf, immutable } from "../rule";
import { EMPTY_DISKS, type StorageDriver } from "./driver";

function problems(input: unknown): Problem[] {
    const platform = at(input, ["platform"]) ?? "existing";
    return platform === "gke"
        ? []
        : [
              {
                  path: "storage.driver",
                  value: "gce-disk",
                  reason: "is for platform gke only: on an existing Kubernetes cluster, use dynamic",
              },
          ];
}

/** The keys of `storage.disk` that cannot change: another value would replace the disk, and its data with it. */
const FOR_EVER = ["type", "kmsKey", "replicaZone"] as const;

const IN_PLACE =
    "the speed of every member's disk changes in place; nothing is restarted. Google accepts one such change every four hours.";

const diskRule: Rule = (old, wanted, circumstances) => {
    const [before, after] = [old.storage.disk ?? {}, wanted.storage.disk ?? {}];
    const forEver = FOR_EVER.some((key) => before[key] !== after[key]);
    return forEver
        ? immutable("storage.disk", EMPTY_DISKS)(old, wanted, circumstances)
        : announced("storage.disk", IN_PLACE)(old, wanted, circumstances);
};

/** The change rules of the driver's key. */
export const GCE_DISK_RULES: RulesOf<"storage.disk"> = {
    "storage.disk": ["speed in place; the rest is refused", diskRule],
};

/** The driver `gce-disk`. */
export const gceDiskStorage: StorageDriver = {
    keys: gceDiskKeys,
    problems,
    // The platform checks which disks a machine can attach.
    planProblems: () => [],
    afterLeaving: ({ storage }, member) =>
        storage.onDelete === "keep"
            ? `its disk stays (quorum:storage.onDelete keep) and still costs money: gcloud compute disks delete ${member}, before ` +
              "a member of that name joins again"
            : "its disk is deleted after that",
    bindsAtOnce: true,
    // The claim is deleted with its member. The disk itself is kept, because Kubernetes cannot delete it.
    leavesClaims: () => false,
};
