// Keys of the add-on `backup`, and of `origin`.

import { z } from "zod";
import { asTime, bytes, dnsName } from "../schema";

/** Default of `rcloneImage`: the image of rclone's makers, pinned. */
export const RCLONE_IMAGE = "rclone/rclone:1.75.2";

/** Largest `keepDays`, as in Amazon RDS. The log of so many days has up to 300,000 objects, and the receiver holds their list in memory. */
const MAX_KEEP_DAYS = 35;

const LABEL = "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?";

/** `NAME`, or `NAMESPACE/NAME`. */
const reference = (what: string, example: string) =>
    z
        .string()
        .max(253, "must have at most 253 characters")
        .regex(
            new RegExp(`^(${LABEL}/)?${LABEL}(\\.${LABEL})*$`),
            `must be ${what} as NAME or NAMESPACE/NAME, for example ${example}`,
        );

/** A schedule as Kubernetes reads it, with one minute: at most hourly. rules/addons/backup.ts checks the values of its fields. */
const schedule = z
    .string()
    .regex(
        /^[0-5]?\d( [\d*,/-]+){2}( ([\d*,/-]|[A-Za-z]{3})+){2}$/,
        'must be five fields as in a CronJob, with one number for the minute, for example "17 2 * * *"',
    );

const storeSchema = z.strictObject({
    /** The store's protocol. Google Cloud Storage speaks it at the endpoint `https://storage.googleapis.com`, with HMAC keys. */
    type: z
        .enum(
            ["s3"],
            "must be s3. For Google Cloud Storage, use the endpoint https://storage.googleapis.com",
        )
        .default("s3"),
    /**
     * Name of an existing bucket.
     *
     * @example example-backups
     */
    bucket: z
        .string()
        .regex(
            /^[a-z0-9][-a-z0-9._]{1,61}[a-z0-9]$/,
            "must be the name of a bucket, without s3:// and without a path: 3 to 63 lower-case letters, digits, '-' and '.'",
        ),
    /**
     * The folder in the bucket. An archive is in `<prefix>/<cluster>/<UID of the cluster record>`.
     *
     * @default none
     * @example databases/production
     */
    prefix: z
        .string()
        .max(200, "must have at most 200 characters")
        .regex(
            /^\w[\w.-]*(\/\w[\w.-]*)*$/,
            "must be a path of letters, digits, '-', '_' and '.', without '/' at its ends",
        )
        .optional(),
    /**
     * URL of the store.
     *
     * @default Amazon S3
     * @example https://s3.example.com
     */
    endpoint: z
        .string()
        .regex(
            /^https?:\/\/[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:\d{1,4}|:[1-5]\d{4})?\/?$/,
            "must be a URL without a login and without a path, for example https://s3.example.com",
        )
        .optional(),
    /**
     * Region of the bucket.
     *
     * @default the store's default
     * @example eu-central-1
     */
    region: z
        .string()
        .regex(/^[A-Za-z0-9][\w-]{0,62}$/, "must be a region, for example eu-central-1")
        .optional(),
    /**
     * A Secret that you create, as `NAMESPACE/NAME`, or as `NAME` in the cluster's namespace. It has `AWS_ACCESS_KEY_ID` and
     * `AWS_SECRET_ACCESS_KEY`, and for a store with a private CA `ca.crt`. New values are used at once. With `ENCRYPTION_KEY`, the archive is
     * encrypted; an archive keeps the key with which it began. In another namespace it exists before the cluster, outlives it, and must
     * consent (docs/secrets.md).
     *
     * @default none: the store must accept the identity of the pods or of their nodes
     * @example default/object-store
     */
    secret: reference("a Secret", "default/object-store").optional(),
});

export const backupSchema = z.strictObject({
    /** The object store with the archive. */
    store: storeSchema,
    /**
     * When a base backup is taken, as in a CronJob, in UTC. A restore replays the log since the last one, so rarer ones make it slower.
     * CockroachDB, KaiwuDB and YugabyteDB have dumps and no log: a restore loses the writes since the last dump.
     */
    schedule: schedule.default("17 2 * * *"),
    /** The recovery window, in days. Older base backups, or dumps, are deleted after a new one; two always stay. */
    keepDays: z
        .int("must be a whole number")
        .min(1, "must be at least 1")
        .max(MAX_KEEP_DAYS, `must be at most ${MAX_KEEP_DAYS}`)
        .default(14),
    /** The verification: a job restores a random time of the recovery window, checks all tables, and measures how long that took. */
    verify: z
        .strictObject({
            /** When it runs, as in a CronJob, in UTC. */
            schedule: schedule.default("47 4 * * 0"),
            /**
             * A query on the restored application's database, as the application's user. The verification fails if it has no row, or if
             * its first value is false, 0 or NULL. For MongoDB it is an expression of mongosh, such as `db.orders.countDocuments()`, and has
             * all rights on the copy. Refused for engines with dumps.
             *
             * @default none
             * @example SELECT count(*) > 0 FROM orders
             */
            query: z
                .string()
                .min(1, "must not be empty")
                .max(10_000, "must have at most 10000 characters")
                .optional(),
        })
        .prefault({}),
    /** The disk that a base backup or a verification has while it runs. It holds a copy of the data, and for a verification the log too. */
    scratch: z
        .strictObject({
            /**
             * Its size, as a Kubernetes quantity.
             *
             * @default `storage.maxSize`, or else the size of the largest disk of a member
             * @example 200Gi
             */
            size: bytes("a disk size", "10Gi", ["1Gi", "1Pi"]).optional(),
            /**
             * Its StorageClass.
             *
             * @default that of the members with driver `dynamic`; Kubernetes' default with `gce-disk`; the node's own disk with `local`
             * @example gp3
             */
            className: dnsName("the name of a StorageClass").optional(),
        })
        .optional(),
});

export const originSchema = z.strictObject({
    /**
     * An archive of the add-on `backup`, as its output `archive` names it: `CLUSTER/UID`. The cluster's name alone is enough if the store
     * has only one archive of it.
     *
     * @default none
     * @example orders
     */
    archive: z
        .string()
        .regex(
            new RegExp(`^${LABEL}(/[0-9a-f-]{36})?$`),
            "must be CLUSTER or CLUSTER/UID. The bucket and the prefix belong to quorum:origin.store",
        )
        .optional(),
    /**
     * With `archive`: the time to restore, with an offset: in RFC 3339, or as a database prints it, such as `2027-01-31 14:05:00.25+01` or
     * `2027-01-31 13:05:00 UTC`. In a stack's file, put it in quotes. The new cluster has every write that was acknowledged by then, and
     * none that was committed later. With dumps, it starts from the last dump that had ended by then.
     *
     * @default the end of the archive; refused if objects before it are lost
     * @example 2027-01-31T14:05:00+01:00
     */
    time: asTime(
        // A format of the schema would make editors mark the other forms as wrong.
        z
            .string()
            .refine(
                (text) => z.iso.datetime({ offset: true }).safeParse(text).success,
                "must be a time with seconds and an offset, for example 2027-01-31T14:05:00+01:00 or 2027-01-31T13:05:00Z",
            ),
    ).optional(),
    /**
     * With `archive`: the object store that has it.
     *
     * @default `backup.store`
     */
    store: storeSchema.optional(),
    /**
     * A running cluster of Quorum in the same Kubernetes cluster, as `NAMESPACE/NAME`, or as `NAME` if its namespace has the same name.
     * One of its replicas is copied. In another namespace it must consent (docs/secrets.md). For MySQL and PostgreSQL only.
     *
     * @default none
     * @example orders
     */
    cluster: reference("a cluster", "orders").optional(),
    /**
     * Any MySQL from 8.0 or PostgreSQL from 14 that the pods can reach. One database and its users are copied, and the cluster
     * follows it by replication until the cutover (docs/migrate.md).
     */
    server: z
        .strictObject({
            /**
             * Host name or IPv4 address of its primary.
             *
             * @example shop-postgresql.shop.svc.cluster.local
             */
            host: dnsName("a host name or an address, without a port"),
            /**
             * Its port.
             *
             * @default 3306 for MySQL, 5432 for PostgreSQL
             * @example 5433
             */
            port: z
                .int("must be a whole number")
                .min(1, "must be at least 1")
                .max(65_535, "must be at most 65535")
                .optional(),
            /**
             * The database's name on that server. In the new cluster its name is `database`.
             *
             * @default `database`
             * @example shop-production
             */
            database: z
                .string()
                .regex(
                    /^\P{Cc}{1,64}$/u,
                    "must be the name of a database, with at most 64 characters",
                )
                .optional(),
            /**
             * A Secret that you create, with `username` and `password` of an administrator there, and the server's CA as `ca.crt`:
             * `NAMESPACE/NAME`, or `NAME` in the cluster's namespace. In another namespace it must consent (docs/secrets.md).
             *
             * @example default/old-database
             */
            secret: reference("a Secret", "default/old-database"),
            /**
             * `verify`: the server's certificate must be signed by the Secret's `ca.crt`, and must name `host`. `verify-ca`: it may name
             * any host. `required`: connections are encrypted, but whoever answers at `host` is taken for the server. `off`: no TLS.
             */
            tls: z.enum(["verify", "verify-ca", "required", "off"]).default("verify"),
        })
        .optional(),
    /**
     * With `server`: the update compares both sides, closes the old database to its clients, and ends the replication. It prints what
     * to change in applications. A difference refuses the cutover, and leaves the old database open.
     *
     * @default false
     */
    cutover: z.boolean().optional(),
    /**
     * Says that the database's owners are trusted (SECURITY.md). With `server`, it allows a PostgreSQL database whose objects have several
     * owners. Until the cutover, one of them may be able to read and write the others' tables. With `archive`, MySQL's log is replayed
     * with all privileges, and without a check.
     *
     * @default false
     */
    trustOwners: z.boolean().optional(),
});
