// Rules for `databases`, `users`, `logicalDecoding` and `access.namespaces`: accepted values, and the effects of a change.

import { ACCESS_LEVELS, OWN_PREFIX } from "../specification/rights";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import { type Problem, SpecError } from "../specification/problems";
import type { CompleteSpec } from "../specification/spec";
import type { Wording } from "../specification/wording";
import { EXPOSURES, isOpen, policySeesNodes } from "../plan/outside";
import {
    databaseNames,
    clientNamespaces,
    receiversOf,
    type User,
    userSecret,
    usersOf,
} from "../plan/users";
import { KINE_DATABASE } from "../pod/plans";
import type { Engine, ReservedNames } from "../engines/engine";
import type { Running } from "../running/running";
import type { StoredResource } from "../running/state";
import { ADMIN_DATABASE } from "./addons/pooler";
import { announced, type Finding, type Rule, type RulesOf, same } from "./rule";

const list = (names: readonly string[]): string => names.join(", ");

const OWN_NAMES: readonly ReservedNames[] = [
    {
        names: new RegExp(`^${OWN_PREFIX}`),
        reason: `begins with ${OWN_PREFIX}, as Quorum's own do`,
    },
    { names: [KINE_DATABASE, ADMIN_DATABASE], reason: "is that of an add-on" },
];

/** Why a name is reserved, as a clause that begins with a verb; `undefined` if it is free. */
export const whyReserved = (name: string, reserved: readonly ReservedNames[]): string | undefined =>
    reserved.find(({ names }) =>
        names instanceof RegExp ? names.test(name) : names.includes(name),
    )?.reason;

function nameProblems(path: string, name: string, engine: Engine): Problem[] {
    const reason = whyReserved(name, [...engine.reservedNames, ...OWN_NAMES]);
    return reason === undefined
        ? []
        : [{ path: `${path}.${name}`, value: name, reason: `${reason}: choose another name` }];
}

/** The most databases or Secrets that a message names. */
const MAX_NAMED = 10;

function unknownDatabase(path: string, name: string, known: ReadonlySet<string>): Problem[] {
    if (known.has(name)) return [];
    const named = list(known.values().take(MAX_NAMED).toArray());
    const more = known.size > MAX_NAMED ? ` and ${known.size - MAX_NAMED} more` : "";
    const reason = `is no database of this cluster, which has ${named}${more}: add it to quorum:databases`;
    return [{ path, value: name, reason }];
}

/** The problems of these keys. An engine without them has refused them already. */
export function usersProblems(spec: CompleteSpec, engine: Engine): Problem[] {
    const databases = new Set(databaseNames(spec));
    return [
        ...(engine.choices.databases ? databasesProblems(spec, engine) : []),
        ...Object.entries((engine.choices.users && spec.users) ?? {}).flatMap(([name, user]) =>
            userProblems({ name, ...user }, spec, engine, databases),
        ),
        ...Object.entries(spec.logicalDecoding?.slots ?? {}).flatMap(([name, { database }]) => [
            ...(name.startsWith(OWN_PREFIX)
                ? nameProblems("logicalDecoding.slots", name, engine)
                : []),
            ...unknownDatabase(`logicalDecoding.slots.${name}.database`, database, databases),
        ]),
        ...(["databases", "users", "logicalDecoding"] as const)
            .filter((key) => spec.origin?.server && spec[key])
            .map((path) => ({
                path,
                value: spec[path],
                reason: "cannot be used during a migration, which copies the users and rights of quorum:origin.server: add it after the cutover, when quorum:origin is removed",
            })),
        ...namespacesProblems(spec),
    ];
}

const databasesProblems = (spec: CompleteSpec, engine: Engine): Problem[] =>
    Object.entries(spec.databases ?? {}).flatMap(([name, { extensions }]) => [
        ...(name === spec.database ? [] : nameProblems("databases", name, engine)),
        ...(extensions.length > 0 && !engine.choices.databases!.hasExtensions
            ? [
                  {
                      path: `databases.${name}.extensions`,
                      value: extensions,
                      reason: `${engine.title} has no extensions: remove the key`,
                  },
              ]
            : []),
    ]);

function userProblems(
    user: User,
    spec: CompleteSpec,
    engine: Engine,
    databases: ReadonlySet<string>,
): Problem[] {
    const { name, access, rights, namespaces } = user;
    const path = `users.${name}`;
    const problems = nameProblems("users", name, engine);
    const refuse = (key: string, value: unknown, reason: string) =>
        problems.push({ path: `${path}${key}`, value, reason });
    if (name === spec.database) {
        refuse("", name, "is the application's own user (quorum:database): choose another name");
    }
    if (Object.keys(access).length + rights.length === 0) {
        const example = `pulumi config set --path quorum:${path}.access.${spec.database} read`;
        refuse(".access", undefined, `the user could do nothing. For example: ${example}`);
    }
    for (const database of Object.keys(access)) {
        problems.push(...unknownDatabase(`${path}.access.${database}`, database, databases));
    }
    const known = engine.choices.users!.rights;
    if (rights.some((right) => !known.includes(right))) {
        refuse(
            ".rights",
            rights,
            `${engine.title} has ${known.length > 0 ? `only ${list(known)}` : "no such rights: remove the key"}`,
        );
    }
    if (namespaces.some((each) => each.startsWith("kube-"))) {
        refuse(".namespaces", namespaces, "names a namespace of Kubernetes itself: take it out");
    }
    return problems;
}

/** Refuses `access.namespaces` where the network policy must let addresses in that pods of any namespace have. */
function namespacesProblems({ access, layout, platform }: CompleteSpec): Problem[] {
    const open = EXPOSURES.map((name) => access[name]).filter(isOpen);
    const isBalanced = open.some(({ type }) => type === "LoadBalancer");
    const why =
        layout === "cluster-per-zone"
            ? "layout cluster-per-zone lets all pods of its Kubernetes clusters in"
            : open.some(
                    ({ sourceRanges: ranges }) =>
                        ranges.length === 0 || ranges.includes("0.0.0.0/0"),
                )
              ? "quorum:access lets every address in, unless its sourceRanges name some"
              : isBalanced && !(policySeesNodes(platform) && access.nodeRanges.length > 0)
                ? "a load balancer needs a policy that lets every address in, except on platform existing with quorum:access.nodeRanges"
                : undefined;
    return access.namespaces && why !== undefined
        ? [
              {
                  path: "access.namespaces",
                  value: access.namespaces,
                  reason: `cannot be enforced, because ${why}: remove the key, or change that`,
              },
          ]
        : [];
}

/**
 * Stops a program that could not deliver a user's Secret. Otherwise the update would fail after the user has got its password.
 *
 * @throws SpecError with each namespace, and what to do.
 */
export function checkReceivers(running: Running | undefined, spec: CompleteSpec, wording: Wording) {
    const problems = usersOf(spec).flatMap((user) =>
        receiversOf(spec, user).flatMap((namespace) => {
            const refusal = running?.refusedSecrets?.[namespace];
            const reason =
                refusal === "no namespace"
                    ? `does not exist. Create it (kubectl create namespace ${namespace}), or take it out. If the same program creates it, add it to dependsOn`
                    : refusal?.includes("being terminated")
                      ? "is being deleted. Create it again when it is gone, or take it out"
                      : `does not accept a Secret from this login (${refusal!}). Ask for the right to manage Secrets there, or take it out`;
            return refusal === undefined
                ? []
                : [{ path: `users.${user.name}.namespaces`, value: namespace, reason }];
        }),
    );
    if (problems.length > 0) throw new SpecError(problems, wording);
}

/**
 * Returns a warning if somebody has deleted a Secret for applications. Pulumi cannot change such a Secret until a refresh.
 *
 * @throws Refusal in a rotation, which would fail after the passwords have changed.
 */
export function checkBindings(
    running: Running | undefined,
    { name, credentials }: CompleteSpec,
    state: readonly StoredResource[],
): string[] {
    const missing = new Set(running?.missingBindings);
    const lost = state
        .filter(({ type }) => type === "kubernetes:core/v1:Secret")
        .map(({ outputs }) =>
            ["namespace", "name"].map((key) => at(outputs, ["metadata", key])).join("/"),
        )
        .filter((secret) => missing.has(secret));
    if (lost.length === 0) return [];
    const more = lost.length > MAX_NAMED ? ` and ${lost.length - MAX_NAMED} more` : "";
    const what = `${name}: these Secrets were deleted: ${list(lost.slice(0, MAX_NAMED))}${more}.`;
    const remedy = "Run pulumi refresh; the next update creates them again.";
    const rotated = at(running!.reached?.specification, ["credentials", "rotate"]);
    if (!running!.reached || rotated === credentials?.rotate) return [`${what} ${remedy}`];
    throw new Refusal(
        `${what} They could not get the new passwords, so none was changed. ${remedy}`,
    );
}

/** What a user may do, as a list for people. */
const describe = ({ access, rights }: Omit<User, "name">): string =>
    list([
        ...Object.keys(access)
            .sort()
            .map((database) => `${access[database]!} in ${database}`),
        ...rights.map((right) =>
            right === "monitor"
                ? "monitor (sees the statements of all users)"
                : "replication (CAN READ THE DATA OF ALL DATABASES)",
        ),
    ]);

const rankOf = ({ access }: Omit<User, "name">, database: string): number =>
    ACCESS_LEVELS.findIndex(
        (level) => Object.hasOwn(access, database) && level === access[database],
    );

const losesRights = (old: Omit<User, "name">, wanted: Omit<User, "name">): boolean =>
    old.rights.some((right) => !wanted.rights.includes(right)) ||
    Object.keys(old.access).some((database) => rankOf(wanted, database) < rankOf(old, database));

/** One finding for each sentence about an entry of a map that is added, changed or removed. */
function entryRule<Entry>(
    path: string,
    entriesOf: (spec: CompleteSpec) => Readonly<Record<string, Entry>> | undefined,
    sentences: (
        name: string,
        old: Entry | undefined,
        wanted: Entry | undefined,
        spec: CompleteSpec,
    ) => (string | false)[],
) {
    return (old: CompleteSpec | undefined, wanted: CompleteSpec): Finding[] => {
        const [before, after] = [old && entriesOf(old), entriesOf(wanted)].map(
            (entries) => new Map(Object.entries(entries ?? {})),
        );
        return [...new Set([...before!.keys(), ...after!.keys()])].sort().flatMap((name) => {
            const [one, other] = [before!.get(name), after!.get(name)];
            const change = { path: `${path}.${name}`, old: one, new: other };
            return sentences(name, one, other, wanted)
                .filter((reason) => reason !== false)
                .map((reason): Finding => ({ ...change, severity: "announced", reason }));
        });
    };
}

const ofUsers = entryRule(
    "users",
    ({ users }) => users,
    (name, old, wanted, spec) => {
        const secret = `Secret ${userSecret(spec, name)}`;
        if (!wanted) {
            return [
                `user ${name} is locked: ITS SESSIONS ARE ENDED, and its ${secret} is deleted everywhere. Its tables and data stay.`,
            ];
        }
        const [before, after] = [old, wanted].map((each) =>
            each ? receiversOf(spec, { name, ...each }) : [],
        );
        const added = after!.filter((each) => !before!.includes(each));
        const removed = before!.filter((each) => !after!.includes(each));
        const wasOwner = (database: string) =>
            old!.access[database] === "owner" && wanted.access[database] !== "owner";
        return [
            !old &&
                `user ${name} is created: ${describe(wanted)}. An account that exists with this name gets a new password, and only these rights.`,
            old !== undefined &&
                describe(old) !== describe(wanted) &&
                `user ${name} changes from ${describe(old)} to ${describe(wanted)}.` +
                    (losesRights(old, wanted)
                        ? " ITS SESSIONS ARE ENDED, and it also loses rights that were given by hand."
                        : ""),
            spec.engine === "mysql" &&
                Object.keys(old?.access ?? {}).some(wasOwner) &&
                `views, triggers and routines that ${name} has created run with its remaining rights, and may fail.`,
            added.length > 0 &&
                `${secret} with the password of ${name} is delivered to namespace ${list(added)}.`,
            removed.length > 0 &&
                `${secret} is deleted in namespace ${list(removed)}. The password stays valid until quorum:credentials.rotate changes.`,
        ];
    },
);

const ofDatabases = entryRule(
    "databases",
    ({ databases }) => databases,
    (name, old, wanted, spec) => {
        const [before = [], after = []] = [old?.extensions, wanted?.extensions];
        const added = after.filter((each) => !before.includes(each));
        const removed = before.filter((each) => !after.includes(each));
        const isOwn = name === spec.database;
        return [
            !old && !isOwn && `database ${name} is created, unless it exists.`,
            !wanted &&
                !isOwn &&
                `database ${name} is not dropped: it stays with its data, on the disks and in backups. To drop it, use quorum sql --admin.`,
            added.length > 0 && `database ${name} gets the extension ${list(added)}.`,
            removed.length > 0 &&
                (isOwn || wanted !== undefined) &&
                `the extension ${list(removed)} stays in database ${name}, because tables may need it.`,
        ];
    },
);

const ofSlots = entryRule(
    "logicalDecoding.slots",
    ({ logicalDecoding }) => logicalDecoding?.slots,
    (name, old, wanted) =>
        same(old, wanted)
            ? []
            : [
                  old !== undefined &&
                      `slot ${name} is dropped: CHANGES THAT ITS READER HAS NOT CONFIRMED ARE LOST TO THAT READER. Stop the reader first.`,
                  wanted !== undefined &&
                      `slot ${name} is created in database ${wanted.database}. The replicas' servers restart to get it, so writes wait for some seconds.`,
              ],
);

const walLevelRule = announced("logicalDecoding", (old, { logicalDecoding }) =>
    old.logicalDecoding && logicalDecoding
        ? undefined
        : logicalDecoding
          ? "wal_level becomes logical: each server is restarted in its pod, one member after the other, the primary last."
          : "wal_level stays logical, and no server is restarted.",
);

/** The pooler's pods depend on the names of the users and databases. */
const poolerRule: Rule = (old, wanted) => {
    const served = (spec: CompleteSpec) => [
        usersOf(spec).map(({ name }) => name),
        databaseNames(spec),
    ];
    const { length } = databaseNames(wanted);
    const reason =
        "the pooler's instances are replaced one after the other: their clients connect again." +
        (length > 1 ? ` The ${length} databases share quorum:pooler.connections equally.` : "");
    return old.pooler && wanted.pooler && !same(served(old), served(wanted))
        ? [{ severity: "announced", path: "", old: undefined, new: undefined, reason }]
        : [];
};

const namespacesRule: Rule = (old, wanted) => {
    const [before, after] = [old, wanted].map(clientNamespaces);
    const reason = after
        ? `only pods of namespace ${list(after)} may connect: clients in other namespaces are cut off.`
        : "pods of every namespace may connect.";
    return same(before, after)
        ? []
        : [{ severity: "announced", path: "access.namespaces", old: before, new: after, reason }];
};

/** What preview says about a new cluster that every pod can reach. */
export const openPortOf = ({ access }: CompleteSpec): string[] =>
    access.namespaces
        ? []
        : [
              "every pod of the Kubernetes cluster may connect, with TLS and a password. To let only some namespaces in: quorum:access.namespaces.",
          ];

/** What preview says about the users of a new cluster. */
export const firstUsers = (spec: CompleteSpec): string[] =>
    ofUsers(undefined, spec).map(({ reason }) => reason);

const usersRule: Rule = (old, wanted, circumstances) => [
    ...ofDatabases(old, wanted),
    ...ofUsers(old, wanted),
    ...poolerRule(old, wanted, circumstances),
];

export const USERS_RULES: RulesOf<"databases" | "users" | "logicalDecoding" | "access.namespaces"> =
    {
        databases: ["creates databases and extensions, and drops none", usersRule],
        users: ["creates, changes and locks users; no member is restarted", usersRule],
        logicalDecoding: [
            "restarts each server once; a removed slot is dropped",
            (old, wanted, circumstances) => [
                ...walLevelRule(old, wanted, circumstances),
                ...ofSlots(old, wanted),
            ],
        ],
        "access.namespaces": ["in place; announced", namespacesRule],
    };
