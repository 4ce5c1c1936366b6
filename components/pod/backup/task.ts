// The task of a pod that backs up or restores: what the Pulumi program tells it, as its plan (../plans.ts).

import { PATHS } from "../paths";

/** An object in Kubernetes. */
export interface Reference {
    readonly namespace: string;
    readonly name: string;
}

/** A bucket of an object store. */
export interface StoreSettings {
    readonly bucket: string;
    readonly prefix?: string | undefined;
    readonly endpoint?: string | undefined;
    readonly region?: string | undefined;
    /** The Secret with the store's keys. Left out if the pod's identity has access. */
    readonly secret?: Reference | undefined;
}

/** The properties of a database cluster that its data depends on. */
export interface DataKind {
    readonly engine: string;
    readonly version: string;
    readonly database: string;
    /** The part of quorum:settings that the stored data depends on. */
    readonly settings: Readonly<Record<string, string>>;
    /** The names of the settings whose values are known. Default: all are. */
    readonly recordedSettings?: readonly string[];
}

export interface BackupTask {
    readonly store: StoreSettings;
    readonly keepDays: number;
    /** The longest time between two bases, and between two verifications, by their schedules. In seconds. */
    readonly periods: { readonly base: number; readonly verification: number };
    /** The user's query for verifications. */
    readonly query?: string | undefined;
}

export interface ServerOrigin {
    readonly from: "server";
    readonly host: string;
    readonly port: number;
    /** The database's name on that server. */
    readonly database: string;
    readonly tls: "verify" | "verify-ca" | "required" | "off";
    readonly trustOwners: boolean;
    readonly secret: Reference;
    readonly cutover: boolean;
    /** MySQL's server_id of each member. */
    readonly memberIds: readonly number[];
}

/** What quorum:allowChanges allows for an origin. A field is left out without its entry. */
export interface OriginAllowances {
    /** The owners whose code may run as the superuser. */
    readonly owners?: readonly string[];
    /** The seconds for which a cutover may stop writes to compare tables. */
    readonly downtime?: number;
}

export type OriginTask = OriginAllowances &
    (
        | ServerOrigin
        | {
              readonly from: "archive";
              readonly store: StoreSettings;
              readonly archive: string;
              readonly time?: string | undefined;
              readonly trustOwners?: boolean | undefined;
          }
        | { readonly from: "cluster"; readonly cluster: Reference }
    );

export interface Task {
    readonly cluster: Reference & DataKind & { readonly clusterDomain: string };
    readonly backup?: BackupTask;
    readonly origin?: OriginTask;
    /** The claim that the origin job fills. Only with `storage.maxSize`: the job may then enlarge it. */
    readonly claim?: string;
}

/** What a pod does. main.ts and dumps/main.ts describe each. */
export type Role =
    | "receive"
    | "watch"
    | "base"
    | "extra-base"
    | "verify"
    | "check"
    | "first-check"
    | "origin"
    | "find"
    | "load"
    | "follow"
    | "await-follower";

/** The folders that both containers of a pod mount. */
export const FOLDERS = {
    /** In memory: commands for the database's container, their output, sockets and passwords. */
    run: PATHS.run,
    /** On a disk: data and logs. In the origin job it is the disk of the first member. */
    work: "/quorum/work",
    /** Only in the program's container: rclone, the certificates of public CAs, and pieces on their way. */
    rclone: "/quorum/rclone",
} as const;

/** The names of the add-on's objects. */
export const backupNames = (cluster: string) => ({
    status: `${cluster}-backup`,
    receiver: `${cluster}-backup-receiver`,
    watcher: `${cluster}-backup-watcher`,
    base: `${cluster}-backup-base`,
    extraBase: `${cluster}-backup-extra-base`,
    verification: `${cluster}-backup-verify`,
    check: `${cluster}-backup-check`,
});

/** The ConfigMap by which the two jobs that load a dump agree (dumps/origin.ts). */
export const originStatus = ({ namespace, name }: Reference): Reference => ({
    namespace,
    name: `${name}-origin`,
});

/** The ConfigMap with the progress of a migration (migration/journal.ts). */
export const followerStatus = ({ namespace, name }: Reference): Reference => ({
    namespace,
    name: `${name}-follower`,
});

/** The name of the Role and the RoleBinding by which an account may read objects in another namespace. */
export const readerRole = ({ namespace, name }: Reference): string => `${name}.${namespace}`;

/** The URL of a path below a store's prefix, as messages and outputs show it. */
export const urlOf = (
    { bucket, prefix }: Pick<StoreSettings, "bucket" | "prefix">,
    ...path: readonly string[]
): string => `s3://${[bucket, ...(prefix ? [prefix] : []), ...path].join("/")}`;
