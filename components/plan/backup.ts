// What follows from the keys `backup` and `origin`: full names of what they refer to, and the periods of schedules. Pure.

import { Cron } from "croner";
import { allowedBy } from "../specification/allowances";
import type { ClusterSpec } from "../specification/spec";
import type { Member } from "./topology";

type Store = NonNullable<ClusterSpec["backup"]>["store"];

/** Reads `NAMESPACE/NAME`, or `NAME` in a default namespace. */
function referenceOf(text: string, standard: string): { namespace: string; name: string } {
    const [name, namespace = standard] = text.split("/").reverse();
    return { namespace, name: name! };
}

/** A store with the full name of its Secret. */
export const storeOf = ({ namespace }: Pick<ClusterSpec, "namespace">, store: Store) => ({
    ...store,
    secret: store.secret === undefined ? undefined : referenceOf(store.secret, namespace),
});

/** The origin of a cluster's first data; `undefined` if it starts empty. Only the origin job needs `members`. */
export function originOf(
    spec: Pick<
        ClusterSpec,
        "namespace" | "engine" | "database" | "origin" | "backup" | "allowChanges"
    >,
    members: readonly Member[] = [],
) {
    const {
        archive,
        time,
        cluster,
        server,
        cutover = false,
        trustOwners,
        store = spec.backup?.store,
    } = spec.origin ?? {};
    const owners = allowedBy("owner", spec.allowChanges);
    const trusted = owners.length > 0 && { owners };
    if (server) {
        const [downtime] = allowedBy("downtime", spec.allowChanges)
            .map(parseFloat)
            .sort((a, b) => b - a);
        const { host, tls, port = spec.engine === "mysql" ? 3306 : 5432 } = server;
        const secret = referenceOf(server.secret, spec.namespace);
        return {
            from: "server",
            host,
            port,
            database: server.database ?? spec.database,
            tls,
            trustOwners: trustOwners ?? false,
            secret,
            cutover,
            memberIds: members.map(({ id }) => id),
            ...(downtime !== undefined && { downtime }),
        } as const;
    }
    if (archive !== undefined && store) {
        return {
            from: "archive",
            store: storeOf(spec, store),
            archive,
            time,
            trustOwners,
            ...trusted,
        } as const;
    }
    return cluster === undefined
        ? undefined
        : ({ from: "cluster", cluster: referenceOf(cluster, cluster), ...trusted } as const);
}

/** The number of runs that are compared: those of a week for an hourly schedule. */
const RUNS = 170;
/** Any fixed day, so that the result is the same in every update. */
const START = new Date("2027-01-01T00:00:00Z");

/** The longest time between two runs of a schedule, in seconds; `undefined` if it is no schedule, or never runs. */
export function periodOf(schedule: string): number | undefined {
    let runs: number[];
    try {
        runs = new Cron(schedule, { utcOffset: 0 }).nextRuns(RUNS, START).map(Number);
    } catch {
        return undefined;
    }
    const gaps = runs.slice(1).map((run, at) => (run - runs[at]!) / 1000);
    return gaps.length === 0 ? undefined : Math.max(...gaps);
}

/** The longest times between two base backups, and between two verifications, in seconds. */
export const periodsOf = ({ schedule, verify }: NonNullable<ClusterSpec["backup"]>) => ({
    base: periodOf(schedule)!,
    verification: periodOf(verify.schedule)!,
});
