// Keys of the add-on `pooler`.

import { z } from "zod";
import { imageReference } from "../schema";

/** CloudNativePG's image of PgBouncer, pinned. It is based on Debian, and rebuilt with Debian's security updates. */
const POOLER_IMAGE = "ghcr.io/cloudnative-pg/pgbouncer:1.25.1";
/** Largest number of instances. With more of them, each one has too few connections. */
const MAX_POOLERS = 8;

export const poolerSchema = z.strictObject({
    /** Image of PgBouncer, 1.23 or newer. After a change, clients must reconnect. */
    image: imageReference.default(POOLER_IMAGE),
    /** Number of instances. Each instance serves all clients; together they use at most `connections`. */
    replicas: z
        .int("must be a whole number")
        .min(1, "must be at least 1: to run without the pooler, take it out of quorum:addons")
        .max(MAX_POOLERS, `must be at most ${MAX_POOLERS}`)
        .default(2),
    /**
     * Largest number of connections to the database for all instances together: half for writes, half for reads, and the
     * same share for each database. PostgreSQL accepts 100 in total.
     */
    connections: z
        .int("must be a whole number")
        .min(2, "must be at least 2: one for writes, one for reads")
        .max(10_000, "must be at most 10000")
        .default(50),
});
