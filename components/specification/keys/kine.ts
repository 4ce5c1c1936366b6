// Keys of the add-on `kine`.

import { z } from "zod";
import { bytes, imageReference } from "../schema";

/** Default of `kine.image`, and the only release that is tested. Others lose objects, or acknowledge deletions that have not happened (docs/kine.md). */
export const KINE_IMAGE = "rancher/kine:v0.18.0";
/** Largest number of instances. More do not help, because all of them share the connections to the database. */
const MAX_KINE_REPLICAS = 4;

export const kineSchema = z.strictObject({
    /** Image of Kine, for example from a mirror. Preview refuses another release than the default's, because some lose objects (docs/kine.md). */
    image: imageReference.default(KINE_IMAGE),
    /**
     * Memory limit of each instance, as a Kubernetes quantity. An API server that starts lists all objects of each kind, and Kine needs three
     * to four times the size of these lists: 626 MiB for 195 MiB (measured with Kine 0.16.4 on PostgreSQL). With too little, the API server
     * cannot start. A change restarts Kine's instances one by one, and no member.
     *
     * @example 4Gi
     */
    memoryLimit: bytes("memory", "4Gi", ["128Mi", "1Ti"]).default("2Gi"),
    /**
     * Number of instances. Each instance serves all clients; together they use a limited number of connections to the database.
     */
    replicas: z
        .int("must be a whole number")
        .min(1, "must be at least 1: to run without Kine, take it out of quorum:addons")
        .max(MAX_KINE_REPLICAS, `must be at most ${MAX_KINE_REPLICAS}`)
        .default(2),
});
