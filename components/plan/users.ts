// The users and databases that a specification asks for, beside the application's own. Pure.

import { ACCESS_LEVELS, OWN_PREFIX } from "../specification/rights";
import type { ClusterSpec, EngineName } from "../specification/spec";

/** An entry of `users`, with its name. */
export type User = NonNullable<ClusterSpec["users"]>[string] & { readonly name: string };

/** Sorted, so that the order in a configuration changes no plan. */
const listed = <T>(entries: Readonly<Record<string, T>>) =>
    Object.keys(entries)
        .sort()
        .map((name) => ({ name, ...entries[name]! }));

/** The user of the engine's exporters. It may only read statistics. */
export const MONITOR_USER = `${OWN_PREFIX}monitor`;

/** The engines that have an exporter. */
const EXPORTED: readonly EngineName[] = ["mysql", "postgresql", "mongodb"];

/** Whether the add-on monitoring may run exporters. A migration copies the old server's users, so Quorum adds none during it. */
export const allowsExporters = ({ monitoring, origin }: ClusterSpec): boolean =>
    monitoring !== undefined && origin?.server === undefined;

/** All users with a password of their own. */
export const usersOf = (spec: ClusterSpec): User[] =>
    listed({
        ...spec.users,
        ...(allowsExporters(spec) &&
            EXPORTED.includes(spec.engine) && {
                [MONITOR_USER]: { access: {}, rights: ["monitor" as const], namespaces: [] },
            }),
    });

/** The application's databases, and those of `databases`. */
const allDatabases = ({ database, timeSeriesDatabase: series, databases }: ClusterSpec) => ({
    [database]: { extensions: [] },
    ...(series && { [series]: { extensions: [] } }),
    ...databases,
});

export const databaseNames = (spec: ClusterSpec): string[] => Object.keys(allDatabases(spec));

/** The databases to which users can have access. Without `users` and `databases` there are none, and the application's stay as they are. */
export const databasesOf = (spec: ClusterSpec) =>
    (spec.databases ?? spec.users) ? listed(allDatabases(spec)) : [];

/** The database in a user's binding: the first one with its highest access. `undefined` if it has no access. */
export const mainDatabase = ({ access }: User): string | undefined =>
    ACCESS_LEVELS.toReversed().flatMap((level) =>
        Object.keys(access)
            .filter((name) => access[name] === level)
            .sort(),
    )[0];

/** Name of the Secret with a user's binding. It is the same in every namespace. */
export const userSecret = ({ name }: Pick<ClusterSpec, "name">, user: string): string =>
    `${name}-user-${user.replaceAll("_", "-")}`;

/** The namespaces that get a copy of a user's Secret. */
export const receiversOf = (spec: ClusterSpec, { namespaces }: User): string[] =>
    [...new Set(namespaces)].filter((each) => each !== spec.namespace).sort();

/** The namespaces whose pods may connect; `undefined` for all. */
export const clientNamespaces = (spec: ClusterSpec): string[] | undefined =>
    spec.access.namespaces &&
    [
        ...new Set([
            spec.namespace,
            ...spec.access.namespaces,
            ...usersOf(spec).flatMap(({ namespaces }) => namespaces),
        ]),
    ].sort();
