// Keys of `databases`, `users` and `logicalDecoding`.

import { z } from "zod";
import { ACCESS_LEVELS, RIGHTS } from "../rights";
import { dnsName } from "../schema";

/** MySQL accepts 32 characters for a user. A user's name is also the end of a Secret's name, which cannot be an underscore. */
const name = z
    .string()
    .regex(
        /^[a-z]([a-z0-9_]{0,29}[a-z0-9])?$/,
        "must be lower-case letters, digits and '_', at most 31 characters, beginning with a letter and not ending with '_'",
    );

/** The name of an extension or of an output plugin. */
const libraryName = (example: string) =>
    z.string().regex(/^[a-z][a-z0-9_-]{0,62}$/, `must be a name such as ${example}`);

/** A namespace of applications. */
export const clientNamespace = dnsName("the name of a namespace", 63).regex(
    /^[^.]*$/,
    "must be the name of a namespace, which has no '.'",
);

export const databasesSchema = z.record(
    name,
    z.strictObject({
        /**
         * PostgreSQL: extensions of this database. The image must have them. An extension that is taken out of the list stays installed.
         *
         * @example ["pg_stat_statements", "vector"]
         */
        extensions: z.array(libraryName("pg_trgm")).default([]),
    }),
);

export const usersSchema = z.record(
    name,
    z.strictObject({
        /**
         * Database -> what the user may do there, also with tables that are created later. `read`: read all data. `write`: also insert,
         * change and delete it. `owner`: also create, change and drop tables. The user cannot use any other database. A user that loses
         * a right also loses its open sessions.
         *
         * @example { billing: "owner", app: "read" }
         */
        access: z.record(z.string(), z.enum(ACCESS_LEVELS)).default({}),
        /**
         * Rights on the whole server. `monitor`: read statistics, and see the statements of all users. `replication` (MySQL, PostgreSQL):
         * read the log of changes, as Debezium does. That shows the data of all databases, whatever `access` says.
         *
         * @example ["monitor"]
         */
        rights: z.array(z.enum(RIGHTS)).default([]),
        /**
         * Namespaces that get a copy of the user's Secret, `<cluster>-user-<name>`. They must exist. A namespace that is taken out of the
         * list loses the Secret, but the password stays the same.
         *
         * @example ["billing"]
         */
        namespaces: z.array(clientNamespace).default([]),
    }),
);

export const logicalDecodingSchema = z.strictObject({
    /**
     * Logical replication slots by name. Every member has them, so a reader continues after a failover. A slot keeps the log until its
     * reader has confirmed it, up to a quarter of the disk. A slot that is taken out is dropped, with the changes that were not read yet.
     *
     * @example { changes: { database: "app" } }
     */
    slots: z
        .record(
            name,
            z.strictObject({
                /** The database whose changes the slot has. */
                database: z.string(),
                /** The output plugin. The image must have it. */
                plugin: libraryName("wal2json").default("pgoutput"),
            }),
        )
        .default({}),
});
