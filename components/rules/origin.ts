// Rules for `origin`: where the first data of a new cluster comes from.

import { allowance } from "../specification/allowances";
import { at } from "../specification/input";
import type { Problem } from "../specification/problems";
import { type CompleteSpec, durabilityOf } from "../specification/spec";
import { inRfc3339 } from "../specification/time";
import { originOf } from "../plan/backup";
import { type ServerOrigin, urlOf } from "../pod/backup/task";
import { formatDuration, formatTime, now, parseTime } from "../pod/backup/time";
import { engineOf } from "../engines";
import type { Engine } from "../engines/engine";
import { SHARED_KEYS } from "./addons/backup";
import { changeOf, type Circumstances, type Finding, found, type Rule, type Side } from "./rule";

const KINDS = ["archive", "cluster", "server"];
/** Key -> the kinds of origin that it belongs to. */
const DETAILS = {
    time: ["archive"],
    store: ["archive"],
    cutover: ["server"],
    trustOwners: ["archive", "server"],
};

/** The problems of an unchecked input. */
export function originChecks(input: unknown): Problem[] {
    const origin = at(input, ["origin"]);
    if (typeof origin !== "object" || origin === null || Array.isArray(origin)) return [];
    const has = (key: string) => at(origin, [key]) !== undefined;
    const problems: Problem[] = [];
    const refuse = (path: string, reason: string) =>
        problems.push({ path, value: at(input, path.split(".")), reason });
    const [kind, ...others] = KINDS.filter(has);
    if (kind === undefined) refuse("origin", `needs one of ${KINDS.join(", ")}`);
    for (const other of others) {
        refuse(`origin.${other}`, `is a second origin beside quorum:origin.${kind!}: remove one`);
    }
    for (const [key, owners] of Object.entries(DETAILS)) {
        if (kind !== undefined && has(key) && !owners.some(has)) {
            refuse(`origin.${key}`, `belongs to quorum:origin.${owners.join(" or ")}: remove it`);
        }
    }
    if (has("archive") && !has("store") && at(input, ["backup", "store"]) === undefined) {
        refuse(
            "origin.store",
            "it says where the archive is, with the keys of quorum:backup.store",
        );
    }
    const written = at(origin, ["time"]);
    const time = typeof written === "string" ? parseTime(inRfc3339(written)) : 0;
    if (time > now()) {
        refuse(
            "origin.time",
            `has not come yet: it is ${formatDuration(time - now())} ahead. Check its offset`,
        );
    }
    if (at(input, ["adopt"]) === true) {
        refuse("adopt", "takes kept data over, and quorum:origin brings other data: remove one");
    }
    return problems;
}

/** The problems of an origin with this engine and this layout. */
export function originProblems(spec: CompleteSpec, engine: Engine): Problem[] {
    const origin = originOf(spec);
    if (!origin) return [];
    const refuse = (reason: string) => [{ path: "origin", value: spec.origin, reason }];

    const { dumps, followsServers } = engine.backup;
    if (origin.from === "server" ? !followsServers : origin.from === "cluster" && dumps) {
        const engines =
            dumps && origin.from === "cluster"
                ? "MySQL, PostgreSQL and MongoDB"
                : "MySQL and PostgreSQL";
        return refuse(
            `must be an archive${dumps ? "" : " or a cluster"} for ${engine.title}: quorum:origin.${origin.from} is for ${engines}. docs/import.md has other ways`,
        );
    }
    if (spec.layout === "cluster-per-zone") {
        return refuse("needs all members in one Kubernetes cluster: use layout multi-zone");
    }
    if (origin.from === "server") return asynchronousProblems(spec, engine);
    if (origin.from !== "cluster") return [];
    return origin.cluster.name === spec.name && origin.cluster.namespace === spec.namespace
        ? refuse("names this cluster itself: give the copy another quorum:name")
        : spec.platform === "gke"
          ? refuse(
                "copies within one Kubernetes cluster, and platform gke creates a new one: use quorum:origin.archive",
            )
          : [];
}

/** PostgreSQL's old server forgets a write once the new primary has confirmed it. A failover to a replica that lacks it would lose it. */
function asynchronousProblems(spec: CompleteSpec, { choices }: Engine): Problem[] {
    const value = durabilityOf(spec);
    const reason =
        "can lose rows of quorum:origin.server in a failover. Until the key origin is removed, use quorum:durability quorum, or one member";
    return choices.durability && value === "async" && spec.replicas > 1
        ? [{ path: "durability", value, reason }]
        : [];
}

/** What each mode that does not verify the old server costs. */
const PRICES = {
    "verify-ca":
        "every server with a certificate of that CA is taken for the old server, and can get its administrator's password",
    required:
        "whoever answers at that host is taken for the old server. An attacker on the network can read and change all data, and use or crack the administrator's password",
    off: "nothing is encrypted. An attacker on the network can read and change all data, and use or crack the administrator's password",
};

const priceOf = (tls: ServerOrigin["tls"]): string[] =>
    tls === "verify"
        ? []
        : [`with quorum:origin.server.tls ${tls}, ${PRICES[tls]}. The mode verify prevents that.`];

const cutoverOf = ({ host, database }: Pick<ServerOrigin, "host" | "database">): string =>
    `Quorum compares both sides, closes database ${database} on ${host} to all of its clients, and ends the replication for good. A ` +
    "difference refuses the cutover, and leaves that database open.";

/** What a new cluster starts with, for preview. Preview cannot read the store, so the job checks the rest before anything is formed. */
export function beginningOf(spec: CompleteSpec): string[] {
    const origin = originOf(spec);
    if (!origin) return [];
    const renewed =
        "Quorum's accounts and the application's get new passwords, and so do those of quorum:users; accounts that were made by hand keep theirs.";
    if (origin.from === "server") {
        const end = origin.cutover
            ? `Then ${cutoverOf(origin)}`
            : "The cluster follows that server until quorum:origin.cutover is true. Do not write to it before.";
        return [
            `starts as a copy of database ${origin.database} on ${origin.host}, with its users. ${end}`,
            ...priceOf(origin.tls),
        ];
    }
    if (origin.from === "cluster") {
        const { namespace, name } = origin.cluster;
        return [
            `starts as a copy of cluster ${namespace}/${name}, made from a replica, or from its only member. ${renewed}`,
        ];
    }
    const time = origin.time === undefined ? undefined : parseTime(origin.time);
    const dumps = engineOf(spec.engine).backup.dumps;
    if (dumps) {
        const which =
            time === undefined
                ? "the newest dump"
                : `the last dump that had ended by ${formatTime(time)}`;
        const text =
            `starts from ${which} in the archive ${urlOf(origin.store, origin.archive)}: writes after that dump do not come back. ` +
            `It is loaded when the cluster is formed; connect no application before the update has ended. ${renewed}`;
        return [[text, dumps.isDirect && SHARED_KEYS, dumps.loadWarning].filter(Boolean).join(" ")];
    }
    const when =
        time === undefined
            ? "the end of its recovery window"
            : `${formatTime(time)}, ${formatDuration(now() - time)} ago: later writes do not come back`;
    return [
        `starts from the archive ${urlOf(origin.store, origin.archive)}, as the database was at ${when}. The archive is only read. ${renewed}`,
        ...(origin.trustOwners
            ? [
                  "with quorum:origin.trustOwners, the log is replayed with all privileges, and without a check (SECURITY.md).",
              ]
            : []),
    ];
}

/** While a cluster follows a server, the way to that server may change, and the cutover may come. */
function followingFindings(
    old: Side,
    wanted: Side,
    { completed, running, kind }: Circumstances,
): Finding[] {
    const [before, after] = [old.origin!, wanted.origin];
    // A refused cutover fails only its job, and the component still has its outputs. So the follower is asked wherever it can be.
    // A stack stores its result before the cutover, so kept data does not show whether that has succeeded.
    const isCutOver =
        running?.isCutOver ?? (before.cutover === true && completed && kind !== "kept");
    const change = { path: "origin", old: before, new: after };
    const cutover = { path: "origin.cutover", old: before.cutover, new: after?.cutover };
    if (!after) {
        const reason =
            "the cluster still follows that server: set quorum:origin.cutover true first, and wait for that update.";
        return found(
            !isCutOver && {
                ...change,
                severity: "refused",
                reason,
                override: allowance("unfinished", "origin"),
            },
        );
    }
    if (before.cutover && !after.cutover && isCutOver) {
        return [
            {
                ...cutover,
                severity: "refused",
                reason: "the replication has ended for good: remove quorum:origin.",
            },
        ];
    }
    const origin = originOf(wanted) as ServerOrigin;
    const tls = { path: "origin.server.tls", old: before.server!.tls, new: origin.tls };
    const prices = tls.old === tls.new ? [] : priceOf(origin.tls);
    return found(
        !before.cutover &&
            after.cutover && { ...cutover, severity: "announced", reason: cutoverOf(origin) },
        ...prices.map((reason): Finding => ({ ...tls, severity: "announced", reason })),
    );
}

/** A cluster gets data from its origin once. After that the key may stay, or be removed. */
export const originRule: Rule = (old, wanted, circumstances) => {
    const { kind, isReached } = circumstances;
    const isFormed = kind !== "unformed";
    const [before, after] = [old.origin?.server, wanted.origin?.server];
    const isSameServer = (["host", "port", "database"] as const).every(
        (key) => before?.[key] === after?.[key],
    );
    if (isFormed && before && (isSameServer || !wanted.origin))
        return followingFindings(old, wanted, circumstances);
    const change = { path: "origin", old: old.origin, new: wanted.origin };
    // A dump is loaded after the cluster is formed. Until an update completes, the load may have failed halfway.
    const isLoading = isFormed && !isReached && old.origin && wanted.definition.backup.dumps;
    if (!wanted.origin) {
        const reason =
            "the first update has not completed, so the cluster may have only a part of the dump: keep the key, and run pulumi up again.";
        const override = allowance("unfinished", "origin");
        return found(isLoading && { ...change, severity: "refused", reason, override });
    }
    if (!isFormed || isLoading) {
        return beginningOf(wanted).map((reason) => ({ ...change, severity: "announced", reason }));
    }
    return found(
        changeOf("origin", [old, wanted], {
            severity: "refused",
            reason:
                "the cluster has data already, and it is never overwritten. Set the key in a new stack with another quorum:name " +
                "(docs/backup.md), and remove it here.",
        }),
    );
};
