// Keys of the storage driver `gce-disk`.

import { z } from "zod";
import { DISK_TYPES } from "./machine-families";

/** Google's limits for a hyperdisk-balanced: IOPS, and throughput in MiB/s. */
const MAX_IOPS = 160_000;
const MAX_THROUGHPUT = 2_400;

const diskSchema = z.strictObject({
    /**
     * Type of the members' disks.
     *
     * @default the default type of the machine family
     * @example pd-ssd
     */
    type: z.enum(DISK_TYPES).optional(),
    /**
     * Provisioned IOPS of a hyperdisk. Google accepts one change every four hours.
     *
     * @default Google's default for the disk's size
     * @example 10000
     */
    iops: z
        .int("must be a whole number")
        .min(3_000, "must be at least 3000, which every hyperdisk has")
        .max(MAX_IOPS, `must be at most ${MAX_IOPS}`)
        .optional(),
    /**
     * Provisioned throughput of a hyperdisk in MiB/s.
     *
     * @default Google's default for the disk's size
     * @example 300
     */
    throughput: z
        .int("must be a whole number")
        .min(140, "must be at least 140, which every hyperdisk has")
        .max(MAX_THROUGHPUT, `must be at most ${MAX_THROUGHPUT}`)
        .optional(),
    /**
     * Full name of the Cloud KMS key that encrypts the disks.
     *
     * @default Google's own key
     * @example projects/P/locations/L/keyRings/R/cryptoKeys/K
     */
    kmsKey: z
        .string()
        .regex(
            /^projects\/[^/]+\/locations\/[^/]+\/keyRings\/[^/]+\/cryptoKeys\/[^/]+$/,
            "must be a key's full name: projects/P/locations/L/keyRings/R/cryptoKeys/K",
        )
        .optional(),
    /**
     * A second zone with a copy of the member's disk. For `replicas: 1` only.
     *
     * @default none
     * @example europe-west1-c
     */
    replicaZone: z.string().optional(),
});

export const gceDiskKeys = {
    /** `gce-disk`: the properties of the disks. */
    disk: diskSchema.optional(),
};
