// Change rules: what an update may do to a running cluster. They are a pure function: old and new specification -> findings.

import { isDeepStrictEqual } from "util";
import { allowedBy, allowance, allowanceFor, type Override } from "../specification/allowances";
import { repositoryOf } from "../specification/image";
import { parseQuantity } from "../specification/quantity";
import { compareSeries, majorOf } from "../specification/series";
import { type Durability, durabilityOf, replicationOf, SPEC_KEYS } from "../specification/spec";
import { ANY_ZONE, homeOf, MAIN_ROLE, planOf, type Role } from "../plan/topology";
import { engineOf } from "../engines";
import type { Engine } from "../engines/engine";
import { ACCESS_RULES } from "./access";
import { ADDONS } from "./addons";
import { recentBaseRule } from "./addons/backup";
import { DISK_RULES, newDisksRule } from "./disks";
import { failoverRule, liveFailovers } from "./failover";
import { addressesRule, GKE_RULES } from "./gke/changes";
import { homeRule } from "./layouts";
import { originRule } from "./origin";
import { awayRule, isDown } from "./reality";
import { rehearsalRule } from "./rehearsal";
import { roomRule } from "./room";
import { zoneLossOf } from "./zones";
import {
    announced,
    changeOf,
    type Circumstances,
    type Compared,
    type Finding,
    found,
    identity,
    restartText,
    type Key,
    OTHER_CLUSTER,
    restarting,
    type Rule,
    type RulesOf,
    same,
    immutable,
    type Side,
} from "./rule";
import { STORAGE_DRIVERS } from "./storage";
import { DYNAMIC_RULES } from "./storage/dynamic";
import { GCE_DISK_RULES } from "./storage/gce-disk";
import { LOCAL_RULES } from "./storage/local";
import { USERS_RULES } from "./users";

const ALL_WELL: Circumstances = {
    isSet: () => true,
    completed: true,
    isReached: true,
    kind: "running",
};

/** The effects of changing one specification into another. Equal specifications have no findings. */
export function findChanges(
    old: Compared,
    wanted: Compared,
    circumstances: Circumstances = ALL_WELL,
): Finding[] {
    const ofKeys = Object.values(RULES).flatMap(([, rule]) => rule ?? []);
    const ofAll = [kubernetesRule, homeRule, addressesRule];
    const rules = new Set([
        ...ofAll,
        ...ofKeys,
        failoverRule,
        stopOfAllRule,
        newDisksRule,
        combinationRule,
        recentBaseRule,
        awayRule,
        roomRule,
    ]);
    const [before, after] = [planned(old), planned(wanted)];
    // Without data, a cluster can still change everything except its identity. Its members need room in any case.
    const always = new Set([kubernetesRule, roomRule, ...IDENTITY.map((key) => RULES[key][1])]);
    const findings = [...rules].flatMap((rule) => {
        const all = rule(before, after, circumstances);
        return circumstances.kind !== "unformed" || always.has(rule)
            ? all
            : all.flatMap(withoutData);
    });
    return [...findings, ...restartRule(before, after, circumstances, findings)];
}

/** Keys of a StorageClass that Quorum has created. The class is replaced only if `allowChanges` allows it (objects/disk.ts). */
const CLASS_KEYS = ["storage.provisioner", "storage.parameters"];

/**
 * Adapts a finding to a cluster without data, where refusals are dropped. Refusals about disks become announcements: existing
 * disks stay as they are, and the text says how to replace them.
 */
function withoutData(finding: Finding): Finding[] {
    if (finding.severity === "announced" || CLASS_KEYS.includes(finding.path)) {
        return [finding];
    }
    const { path, old, new: wanted, reason } = finding;
    return path.startsWith("storage.")
        ? [{ severity: "announced", path, old, new: wanted, reason }]
        : [];
}

/** The keys that determine the names of all objects. */
const IDENTITY = ["name", "engine", "layout", "namespace", "createNamespace", "platform"] as const;

/** The findings that stop an update: refusals that `allowChanges` does not override. */
export function refusals(findings: readonly Finding[], allowed: readonly string[]): Finding[] {
    return findings.filter(
        ({ severity, override }) =>
            severity === "refused" && (override === undefined || !allowed.includes(override)),
    );
}

/** A specification with everything that is derived from it. */
export function planned(spec: Compared): Side {
    const definition = engineOf(spec.engine);
    return {
        ...spec,
        definition,
        disks: STORAGE_DRIVERS[spec.storage.driver],
        plan: planOf(spec, definition.roles),
    };
}

/**
 * Refuses another Kubernetes cluster. The stack's state does not know the objects there, and those with the same names would be
 * overwritten or deleted.
 */
const kubernetesRule: Rule = (old, wanted) => {
    const [before, after] = [identitiesOf(old), identitiesOf(wanted)];
    // Only zones that stay are compared.
    return Object.entries(before).flatMap(([zone, uid]) =>
        after[zone] === undefined ? [] : otherKubernetes(uid, after[zone], zone),
    );
};

/** Zone -> the identity of its Kubernetes cluster. The zone is empty unless the layout is `cluster-per-zone`. */
const identitiesOf = (side: Side): Readonly<Record<string, string>> =>
    typeof side.kubernetes === "string"
        ? { [homeOf(side) ?? ""]: side.kubernetes }
        : (side.kubernetes ?? {});

/** The refusal if two identities differ. `zone` is empty if the database has one Kubernetes cluster. */
export function otherKubernetes(old: string, wanted: string, zone = ""): Finding[] {
    const which = zone && ` of zone ${zone}`;
    const keys = zone ? `quorum:clusters.${zone}` : "quorum:context, quorum:kubeconfig";
    const reason =
        `another Kubernetes cluster than the one${which} on which the database was created. The UID of the namespace that identifies it ` +
        `is ${wanted}, not ${old}. Check ${keys} and the current context, and whether that namespace was recreated.`;
    return found(
        old !== wanted && {
            severity: "refused",
            path: "",
            old,
            new: wanted,
            reason,
            override: allowance("kubernetes", wanted),
        },
    );
}

/** Members that join or leave. If the cluster's name changes, all members have other names; {@link identity} refuses that. */
const membersRule: Rule = (old, wanted, circumstances) => {
    if (old.name !== wanted.name) return [];
    const path = causeOfMembers(old, wanted);
    return [
        ...wanted.definition.roles.flatMap((role) => roleChanges(role, old, wanted, circumstances)),
        ...zoneLossOf(wanted).flatMap((reason) =>
            found(changeOf(path, [old, wanted], { severity: "announced", reason })),
        ),
    ];
};

/** The key that gives a cluster other members. */
const causeOfMembers = (old: Side, wanted: Side) =>
    old.replicas === wanted.replicas ? "zones" : "replicas";

/** The layouts with one Kubernetes cluster differ only in the number of zones, which {@link membersRule} judges. */
const layoutRule: Rule = (old, wanted, circumstances) =>
    (homeOf(old) ?? homeOf(wanted)) === undefined
        ? []
        : identity("layout")(old, wanted, circumstances);

/** Checks one role, because each role has a quorum of its own. */
function roleChanges(role: Role, old: Side, wanted: Side, circumstances: Circumstances): Finding[] {
    const before = old.plan.ofRole(role.name);
    const after = wanted.plan.ofRole(role.name);
    const leaving = before.filter(({ name }) => !after.some((member) => member.name === name));
    const joining = after.filter(({ name }) => !before.some((member) => member.name === name));
    const findings: Finding[] = [];
    const path = causeOfMembers(old, wanted);
    const change = { path, old: old[path], new: wanted[path] };
    const staying = before.length - leaving.length;
    if (role.pinned && leaving.length + joining.length > 0) {
        const reason =
            `${names(before)} would become ${names(after)}: these members are fixed when the cluster is created, because all others ` +
            "know them by name. Keep their zones, and give new zones names that sort after the old ones.";
        return [{ ...change, severity: "refused", reason }];
    }
    // New members join before others leave.
    const largest = wanted.definition.maximumReplicas?.(wanted);
    if (largest !== undefined && before.length + joining.length > largest) {
        const reason =
            `${before.length + joining.length} members would be there until ${names(leaving)} ` +
            `${leaving.length === 1 ? "has" : "have"} left, and ${wanted.definition.title} takes ${largest}. Go in two updates: ` +
            "first fewer members (quorum:replicas), then the new zones.";
        return [{ ...change, severity: "refused", reason }];
    }
    if (leaving.length > 0 && staying * 2 <= before.length) {
        const most = Math.floor((before.length - 1) / 2);
        // The number of voters must stay odd.
        const step = wanted.definition.votes(wanted) ? most - (most % 2) : most;
        const way = step > 0 ? ` Go in steps of at most ${step}.` : "";
        findings.push({
            ...change,
            severity: "refused",
            reason:
                `${leaving.length} of ${before.length} members would leave at once (${names(leaving)}): fewer than a majority would ` +
                `stay.${way}`,
            override: allowanceFor(
                "majorityLeaves",
                leaving.map(({ name }) => name),
                wanted.allowChanges,
            ),
        });
    }
    // An adoption retires nobody: rules/adoption.ts says what happens to members that it leaves out.
    for (const { name } of circumstances.kind === "kept" ? [] : leaving) {
        findings.push({
            ...change,
            severity: "announced",
            reason:
                (mayLose(old, wanted, circumstances)
                    ? `${name} leaves; `
                    : `${name} leaves: its data is on ${names(after)}; `) +
                `${old.disks.afterLeaving?.(old, name) ?? "its disk is deleted after that"}.`,
        });
    }
    // In an adoption, a failed update of the earlier stack may have given them data.
    const copies =
        circumstances.kind === "kept" ? "" : ", and copies the data from the other members";
    for (const { name, zone } of joining) {
        findings.push({
            ...change,
            severity: "announced",
            reason: `${name} joins${zone === ANY_ZONE ? "" : ` in zone ${zone}`}${copies}.`,
        });
    }
    return findings;
}

const names = (members: readonly { name: string }[]) => members.map(({ name }) => name).join(", ");

/** The name of an image's repository without a version in it: `spilo` for `spilo-18:4.1-p2`. */
function vendorOf(engine: Engine, image: string): string {
    const repository = repositoryOf(image);
    const version = engine.versionOfRepository?.(repository);
    return version === undefined ? repository : repository.replace(`-${version}`, "");
}

/** The stages of a version before its release. Vendors do not promise that data from such a version can be upgraded. */
const STAGES = ["alpha", "beta", "rc"];

/** Position of a version's stage in {@link STAGES}. A release comes after all of them. */
function stageOf(version: string): number {
    const stage = STAGES.findIndex((name) => version.includes(`-${name}`));
    return stage === -1 ? STAGES.length : stage;
}

const isPreRelease = (version: string) => stageOf(version) < STAGES.length;

/**
 * Compares two versions, number by number as far as both have numbers. A pre-release comes before its release. The result is
 * negative if `one` is older.
 */
export function compareVersions(one: string, other: string): number {
    const numbers = (version: string) => version.match(/\d+/g)?.map(Number) ?? [];
    const release = (version: string) => numbers(version.replace(/-(alpha|beta|rc).*/, ""));
    const compare = (left: number[], right: number[]) => {
        const at = left.findIndex((number, index) => number !== (right[index] ?? number));
        return at === -1 ? 0 : left[at]! - right[at]!;
    };
    return (
        compare(release(one), release(other)) ||
        stageOf(one) - stageOf(other) ||
        compare(numbers(one), numbers(other))
    );
}

/** Why one version cannot follow another. A reason from the engine's documentation comes before the general ones. */
function versionRefusal(engine: Engine, from: string, to: string): string | undefined {
    return (
        engine.upgradeRefusal(from, to) ??
        (compareVersions(to, from) < 0
            ? `${engine.title} goes back from ${from} to ${to}: faults that were fixed come back, and the release notes of both ` +
              "versions must be read first"
            : isPreRelease(to) && !isPreRelease(from)
              ? `${to} is a pre-release, and a release may not be able to read what it writes`
              : undefined)
    );
}

const OLDER_VERSION =
    "Set the version back, or start a new stack from a backup or an export of the older version.";

/** An image without a digest whose tag is a word such as `latest`, or only the first number of a version. */
const MOVING_TAG = /^[^@]*:(latest|lts|stable|innovation|\d)$/;

const versionRule: Rule = (old, wanted, circumstances) => {
    const { isSet } = circumstances;
    if (old.engine !== wanted.engine) {
        return [];
    }
    const engine = engineOf(wanted.engine);
    const [from, to] = [old.version, wanted.version];
    const version = { path: "version", old: from, new: to };
    if (from !== to && !isSet("version") && !isSet("image")) {
        const reason =
            "the configuration names no version, and the default of this release of Quorum is another one. To stay: pulumi config " +
            `set quorum:version ${from}. To upgrade: pulumi config set quorum:version ${to}.`;
        return [{ ...version, severity: "refused", reason }];
    }
    const image = { path: "image", old: old.image, new: wanted.image };
    const refusal = from === to ? undefined : versionRefusal(engine, from, to);
    const [vendor, otherVendor] = [image.old, image.new].map((each) => vendorOf(engine, each));
    const refused = found(
        refusal !== undefined && {
            ...version,
            severity: "refused",
            reason: `${refusal}.${compareVersions(to, from) < 0 ? ` ${OLDER_VERSION}` : ""}`,
            override: allowance("version", `${from}->${to}`),
        },
        vendor !== otherVendor && {
            ...image,
            severity: "refused",
            reason:
                `${otherVendor!} is another image than ${vendor!}: it is unknown whether it can open the data, and whether there is ` +
                "a way back.",
            override: allowance("image", `${vendor!}->${otherVendor!}`),
        },
    );
    // The refusal of another vendor can be overridden, so the upgrade is announced beside it.
    if (refusal !== undefined || (from === to && image.old === image.new)) {
        return refused;
    }
    // If the engine forbids the downgrade, the upgrade is final. An upgrade in two steps can be taken back until the second
    // step.
    const oneWay =
        from !== to &&
        !engine.choices.finalizeUpgrade &&
        engine.upgradeRefusal(to, from) !== undefined
            ? ` There is no way back to ${from}.`
            : "";
    const moving = [image.new, image.old].find((each) => MOVING_TAG.test(each));
    const unchecked = moving
        ? ` The tag of ${moving} can move to another version, which preview cannot check: name an exact tag.`
        : "";
    if (engine.majorUpgrade && majorOf(from) !== majorOf(to)) {
        const restarts = image.old !== image.new;
        const first = restarts
            ? `for the new image, ${restartText(wanted, circumstances)}. Then `
            : "";
        const reason = `${first}${engine.majorUpgrade(to)}${oneWay}${unchecked}`;
        return [...refused, { ...version, severity: "announced", reason, restarts }];
    }
    return [
        ...refused,
        {
            ...(from === to ? image : version),
            severity: "announced",
            reason: `${restartText(wanted, circumstances)}.${oneWay}${unchecked}`,
            restarts: true,
        },
    ];
};

/** The second step of an upgrade. It cannot be taken back, and the engine refuses the next upgrade without it. */
const finalizeRule: Rule = (old, wanted, { completed }) => {
    const engine = engineOf(wanted.engine);
    if (!engine.choices.finalizeUpgrade || old.engine !== wanted.engine) {
        return [];
    }
    const { series, effect } = engine.choices.finalizeUpgrade;
    const [before, after] = [old.finalizeUpgrade, wanted.finalizeUpgrade];
    const change = { path: "finalizeUpgrade", old: before, new: after };
    const [from, to] = [series(old.version), series(wanted.version)];
    if (before !== undefined && (after === undefined || compareSeries(after, before) < 0)) {
        return [
            {
                ...change,
                severity: "refused",
                reason: completed
                    ? `cannot be taken back: the features of ${before} are switched on for good. Keep the key at ${before}.`
                    : "cannot be taken back if the job has done it. If the job refused it, nothing was switched on, and the job's " +
                      "log says so.",
                ...(!completed && { override: allowance("unfinished", "finalizeUpgrade") }),
            },
        ];
    }
    if (before !== after) {
        return [
            {
                ...change,
                severity: "announced",
                reason:
                    compareSeries(after!, from) < 0
                        ? `the members run ${from}: the upgrade to ${after!} was finalized long ago, or the job refuses.`
                        : `the upgrade to ${after!} is finalized: ${effect}. The members cannot go back to an older series.`,
            },
        ];
    }
    return compareSeries(to, from) > 0 && before !== from
        ? [
              {
                  ...change,
                  severity: "announced",
                  reason:
                      `quorum:finalizeUpgrade does not name ${from}. A cluster that was made with ${from} needs no such ` +
                      `step; one that was upgraded to it must be finalized first, and otherwise refuses ${to}.`,
              },
          ]
        : [];
};

/**
 * Whether writes may be lost: the update gives a member up, or one that is down may have been the primary. In an adoption all are
 * down. Preview then promises nothing.
 */
const mayLose = (old: Side, { allowChanges }: Side, { running, kind }: Circumstances): boolean =>
    kind === "kept" ||
    allowedBy("failover", allowChanges).length > 0 ||
    old.plan.members.some(({ name }) => isDown(name, running));

const isUpgrade = (old: Compared, wanted: Compared): boolean =>
    old.version !== wanted.version || old.image !== wanted.image;

const primaryRule: Rule = (old, wanted, circumstances) => {
    const [before, after] = [old.plan.primary, wanted.plan.primary];
    if (before.name === after.name || engineOf(wanted.engine).leaderless) return [];
    return [
        {
            severity: "announced",
            path: "primary",
            old: before.name,
            new: after.name,
            reason: mayLose(old, wanted, circumstances)
                ? `leadership moves to ${after.name}.`
                : "leadership moves: if the primary runs, writes are refused for about a second, and none is lost.",
        },
    ];
};

/**
 * The default depends on the number of members, so scaling can change it. A default never reduces the durability of a running
 * cluster.
 */
const durabilityRule: Rule = (old, wanted, { isSet }) => {
    const [before, after] = [durabilityOf(old), durabilityOf(wanted)];
    if (before === after || !engineOf(wanted.engine).choices.durability) {
        return [];
    }
    const change = { path: "durability", old: before, new: after };
    if (before === "quorum" && !isSet("durability")) {
        const reason =
            `the configuration names none, and the default for ${wanted.replicas} members is ${after}: a write may ` +
            `then be on one machine only. Choose one: pulumi config set quorum:durability quorum, or ${after}.`;
        return [{ ...change, severity: "refused", reason }];
    }
    return found(
        wanted.replicas > 1 && {
            ...change,
            severity: "announced",
            reason: DURABILITY_TEXTS[after],
        },
    );
};

const DURABILITY_TEXTS: Readonly<Record<Durability, string>> = {
    quorum: "writes are acknowledged by a majority of the members from now on: each waits for a replica.",
    preferred:
        "writes wait for a replica only while one is there. Otherwise they are on the primary's disk alone, and no failover happens by itself.",
    async: "writes are acknowledged by the primary alone from now on: if it is lost, the last of them can be lost too.",
};

const replicationRule: Rule = (old, wanted, { isSet }) => {
    const [before, after] = [replicationOf(old), replicationOf(wanted)];
    const stay = isSet("replication")
        ? ""
        : ` To stay: pulumi config set quorum:replication ${before}.`;
    return found(
        before !== after && {
            severity: "refused",
            path: "replication",
            old: before,
            new: after,
            reason: OTHER_CLUSTER + stay,
        },
    );
};

const memoryRule = restarting("resources.memory", (old, wanted) =>
    parseQuantity(wanted.resources.memory) < parseQuantity(old.resources.memory)
        ? " They get less memory: an engine that no longer fits is killed at its start, and the update stops at the first member."
        : "",
);

const privilegedRule = restarting("privileged", (_, { privileged, namespace }) =>
    privileged
        ? ` They run as root and privileged, and namespace ${namespace} lets any pod in it do so: anyone who may create pods there ` +
          "controls the nodes."
        : ` Namespace ${namespace} lets no privileged pod in any more. The members cannot change files that root has written: each ` +
          'needs an empty disk (docs/engines/kaiwudb.md, "Privileges").',
);

const maxUnavailableRule = announced("maxUnavailable", (old, { maxUnavailable }) =>
    maxUnavailable > old.maxUnavailable
        ? `drains and updates may take up to ${maxUnavailable} members at once from now on: with so many away, one more loss stops ` +
          "writes. Running members still stop one after another."
        : undefined,
);

/** Settings that are fixed when a server is initialised: with another value, it does not start. */
function permanentSettings(old: Side, wanted: Side): Finding[] {
    const permanent = Object.entries(wanted.definition.choices.settings?.permanent ?? {});
    return permanent.flatMap(([name, standard]) => {
        const [before, after] = [old, wanted].map(({ settings }) => settings?.[name] ?? standard);
        return found(
            before !== after && {
                severity: "refused",
                path: `settings.${name}`,
                old: before,
                new: after,
                reason:
                    "cannot change in a running cluster: servers are initialised with it, and none starts with another value. Make a " +
                    "second cluster in a stack of its own and move the data (docs/import.md).",
            },
        );
    });
}

const settingsRule: Rule = (old, wanted, circumstances) => {
    const refused = permanentSettings(old, wanted);
    if (refused.length > 0) return refused;
    const restarts = wanted.definition.choices.settings?.taken === "by a restart";
    const names = Object.keys({ ...old.settings, ...wanted.settings }).filter(
        (name) => old.settings?.[name] !== wanted.settings?.[name],
    );
    if (names.length === 0 && !restarts) return [];
    const reason = restarts
        ? `${restartText(wanted, circumstances)}.`
        : `the members take the change of ${names.join(", ")} at once. If a setting needs a restart, the server is restarted in its pod, one member after the ` +
          "other, the primary last.";
    return found(changeOf("settings", [old, wanted], { severity: "announced", reason, restarts }));
};

const licenceRule: Rule = (old, wanted) =>
    found(
        !same(old.licence, wanted.licence) && {
            severity: "announced",
            path: "licence",
            old: old.licence,
            new: wanted.licence,
            reason: wanted.licence
                ? "the job sets the licence."
                : "the licence stays in the cluster: the job can set a licence, but not remove one.",
        },
    );

/**
 * A change of passwords. The stack's state has only the first passwords, and the job provides the current ones. Without the
 * job, the outputs would return to the first ones.
 */
const rotateRule: Rule = (old, wanted, { running }) => {
    const [before, after] = [old, wanted].map(({ credentials }) => credentials?.rotate);
    // The cluster record also knows of a rotation that has failed, or that an older state lacks.
    const recorded = running?.record?.rotate;
    const begun = recorded ? Math.max(Number(recorded), before ?? 0) : before;
    const change = { path: "credentials.rotate", new: after };
    if (begun !== undefined && (after === undefined || after < begun)) {
        const reason =
            after === undefined
                ? `cannot be removed again: the outputs would go back to previous passwords. Set it to ${begun}.`
                : `cannot go back: that rotation may have changed passwords. Keep the number ${begun}, or raise it.`;
        return [{ ...change, old: begun, severity: "refused", reason }];
    }
    const { effect } = wanted.definition.choices.credentials ?? {};
    const users = [
        ...(wanted.addons.includes("pooler")
            ? [" The pooler's instances are replaced: their clients connect again."]
            : []),
        ...(wanted.addons.includes("kine")
            ? [" Kine's instances are replaced: API servers connect again."]
            : []),
    ];
    return found(
        before !== after && {
            ...change,
            old: before,
            severity: "announced",
            reason: `every account of the cluster gets a new password; ${effect!}.${users.join("")}`,
        },
    );
};

const addonsRule: Rule = (old, wanted) =>
    found(
        ...old.addons
            .filter((name) => !wanted.addons.includes(name))
            .map((name): Finding => {
                const reason = ADDONS[name].removal;
                const change = { path: "addons", old: old.addons, new: wanted.addons };
                return { severity: "announced", ...change, reason };
            }),
    );

const adoptRule: Rule = (old, wanted, { kind, completed, running }) =>
    wanted.adopt && kind !== "kept"
        ? [
              {
                  severity: "announced",
                  path: "adopt",
                  old: old.adopt,
                  new: wanted.adopt,
                  reason:
                      old.adopt && completed && (!running || running.record?.clusterId)
                          ? "the cluster exists already, so the key has no effect: remove it (pulumi config rm quorum:adopt)."
                          : "passwords and objects stay those of the running cluster; the job takes over the members' data where the " +
                            "cluster record has lost it. Remove the key after this update.",
              },
          ]
        : [];

/**
 * Overrides that can cost data. They must be removed after the update, or they would also allow the same change in a later one.
 */
const ONE_SHOT: readonly Override[] = ["failover", "majorityLeaves", "membersAway", "version"];

/**
 * Whether nothing else changes. No job runs then, and preview only reports that the entries are not needed (judge.ts).
 */
const isSame = (old: Side, wanted: Side): boolean =>
    [...SPEC_KEYS, "pods"]
        .filter((key) => key !== "allowChanges")
        .every((key) => isDeepStrictEqual(old[key as keyof Side], wanted[key as keyof Side]));

const allowChangesRule: Rule = (old, wanted, circumstances) => {
    const { completed } = circumstances;
    const live = liveFailovers(old, wanted, circumstances);
    const left = wanted.allowChanges.filter(
        (entry) =>
            old.allowChanges.includes(entry) &&
            !live.includes(entry) &&
            ONE_SHOT.some((rule) => entry.startsWith(`${rule}:`)),
    );
    return found(
        completed &&
            left.length > 0 &&
            !isSame(old, wanted) && {
                severity: "refused",
                path: "allowChanges",
                old: old.allowChanges,
                new: wanted.allowChanges,
                reason:
                    `${left.join(" and ")} was for the last update, which has completed: take it out, or it allows the same change ` +
                    "again unnoticed.",
            },
    );
};

/** A namespace that only follows a new name is not listed: the name is refused, and its old value corrects both. */
const namespaceRule: Rule = (old, wanted, circumstances) =>
    old.createNamespace && old.namespace === old.name && wanted.namespace === wanted.name
        ? []
        : identity("namespace", old.createNamespace ? "" : PENDING)(old, wanted, circumstances);

/** A program does not see the deletions that are pending in its state. */
const PENDING =
    ' If an update without a preview has replaced the resource of the old namespace, the next update DELETES THAT NAMESPACE WITH ALL DATA, unless it had retainOnDelete or storage.onDelete is keep. So first remove its entry with "delete": true from the state (pulumi stack export, and import).';

/** The text for keys whose change restarts members. Each member must catch up before the next one restarts. */
const RESTARTS = "restarts members one by one";

/**
 * The change rules of all keys: a text for docs/configuration.md, and the rule that describes an actual change. A missing key
 * does not compile. A rule over several keys is listed at each of them, and runs once.
 */
export const RULES: RulesOf<Key> = {
    name: [
        "refused",
        identity(
            "name",
            " If the stack or the component was renamed, set quorum:name to the cluster's old name.",
        ),
    ],
    engine: ["refused", identity("engine")],
    layout: ["refused to or from cluster-per-zone", layoutRule],
    namespace: ["refused", namespaceRule],
    createNamespace: ["refused", identity("createNamespace")],
    platform: ["refused", identity("platform")],
    clusterDomain: ["refused", immutable("clusterDomain")],
    database: ["refused", immutable("database")],
    ...USERS_RULES,
    timeSeriesDatabase: [
        "runs the membership job again; the previous database stays",
        announced("timeSeriesDatabase", ({ timeSeriesDatabase: before }, wanted) =>
            before === undefined
                ? `the job creates the database ${wanted.timeSeriesDatabase!}.`
                : `${before} stays with all that is in it: drop it yourself when it is no longer needed.`,
        ),
    ],
    replication: ["refused", replicationRule],
    version: ["upgrade, member by member or by pg_upgrade; going back is refused", versionRule],
    image: ["restarts members; another vendor's is refused", versionRule],
    finalizeUpgrade: ["finalizes an upgrade; cannot be taken back", finalizeRule],
    agentImage: [RESTARTS, restarting("agentImage")],
    rcloneImage: ["replaces the receiver of backups"],
    imagePullPolicy: [
        RESTARTS,
        restarting("imagePullPolicy", (_, { imagePullPolicy }) =>
            imagePullPolicy === "Never" ? " A node without the image cannot start a member." : "",
        ),
    ],
    replicas: ["members join, or leave after their data was moved", membersRule],
    zones: ["members join and leave", membersRule],
    spread: [
        RESTARTS,
        restarting("spread", (_, { spread }) =>
            spread === "required"
                ? " A member that shares a node moves to another one. If its disk cannot move, the member waits, and so does the update."
                : "",
        ),
    ],
    settings: ["restarts MySQL, and PostgreSQL only for some settings", settingsRule],
    primary: ["switchover", primaryRule],
    durability: ["takes effect at once; a default never lowers it", durabilityRule],
    privileged: [RESTARTS, privilegedRule],
    maxUnavailable: ["restarts nothing; a higher number is announced", maxUnavailableRule],
    membershipTimeout: ["runs the membership job again"],
    ...DISK_RULES,
    ...DYNAMIC_RULES,
    ...LOCAL_RULES,
    ...GCE_DISK_RULES,
    ...GKE_RULES,
    "resources.cpu": [RESTARTS, restarting("resources.cpu")],
    "resources.memory": [RESTARTS, memoryRule],
    "pod.labels": [RESTARTS, restarting("pod.labels")],
    "pod.annotations": [RESTARTS, restarting("pod.annotations")],
    "pod.serviceAccountAnnotations": ["in place; no member is restarted"],
    "pod.imagePullSecrets": [RESTARTS, restarting("pod.imagePullSecrets")],
    "pod.tolerations": [RESTARTS, restarting("pod.tolerations")],
    "pod.nodeSelector": [
        RESTARTS,
        restarting(
            "pod.nodeSelector",
            () =>
                " A member can only run where its disk can be attached: without such a node there, the member waits, and so does " +
                "the update.",
        ),
    ],
    "pod.priorityClass": [RESTARTS, restarting("pod.priorityClass")],
    "pod.cpuLimit": [RESTARTS, restarting("pod.cpuLimit")],
    "pod.minCpu": [RESTARTS, restarting("pod.minCpu")],
    "pod.minMemory": [RESTARTS, restarting("pod.minMemory")],
    "licence.organization": ["runs the membership job again", licenceRule],
    "licence.secret": [
        "runs the membership job again; without the key, the licence stays",
        licenceRule,
    ],
    "credentials.rotate": ["new passwords, without a restart", rotateRule],
    addons: ["removing one is announced", addonsRule],
    ...ADDONS.backup.changes,
    ...ADDONS.kine.changes,
    ...ADDONS.monitoring.changes,
    ...ADDONS.pooler.changes,
    ...ACCESS_RULES,
    prices: ["changes only the printed costs"],
    origin: ["refused, except for a cutover; removing it changes no data", originRule],
    rehearse: ["applies to the same update", rehearsalRule],
    rehearsalQueries: ["applies to the next rehearsal"],
    adopt: ["no effect on a running cluster", adoptRule],
    allowChanges: ["reports which entries were used, and which were not needed", allowChangesRule],
};

/** The first election afterwards needs all present members, so none may leave in this update. */
const stopOfAllRule: Rule = (old, wanted, { running }) => {
    const reason = running?.record && wanted.definition.stopOfAll?.(running.record);
    const change = { path: "", old: undefined, new: undefined };
    if (!reason) return [];
    return found(
        { ...change, severity: "announced", reason, restarts: true },
        (!sameMembers(old, wanted) || old.version !== wanted.version) && {
            ...change,
            severity: "refused",
            reason: "all members stop together in this update. Change the members and the version in an update of their own, afterwards.",
        },
    );
};

/** Restarts without a changed key: another release of Quorum can have other scripts, shares of memory or pods. */
function restartRule(
    old: Side,
    wanted: Side,
    circumstances: Circumstances,
    findings: readonly Finding[],
): Finding[] {
    const restarted = Object.entries(old.pods ?? {})
        .filter(([member, pod]) => (wanted.pods?.[member] ?? pod) !== pod)
        .map(([member]) => member);
    return restarted.length === 0 || findings.some(({ restarts }) => restarts)
        ? []
        : [
              {
                  severity: "announced",
                  path: "",
                  old: undefined,
                  new: undefined,
                  reason: `${restartText(wanted, circumstances)}: ${restarted.join(", ")}.`,
                  restarts: true,
              },
          ];
}

/**
 * Refuses several risky changes in one update. If an upgrade and a change of members fail together, the cause cannot be found.
 */
const combinationRule: Rule = (old, wanted) => {
    const risky = [
        { key: "image or version", word: "version", changed: isUpgrade(old, wanted) },
        { key: "replicas or zones", word: "replicas", changed: !sameMembers(old, wanted) },
        { key: "finalizeUpgrade", changed: old.finalizeUpgrade !== wanted.finalizeUpgrade },
        {
            key: "storage.size",
            changed: parseQuantity(old.storage.size) !== parseQuantity(wanted.storage.size),
        },
        {
            key: "storage.onDelete",
            changed: old.storage.onDelete !== wanted.storage.onDelete,
        },
        ...(["type", "bootDisk", "system"] as const).map((key) => ({
            key: `machines.${key}`,
            changed: old.machines?.[key] !== wanted.machines?.[key],
        })),
        {
            key: "credentials.rotate",
            changed: old.credentials?.rotate !== wanted.credentials?.rotate,
        },
        {
            // The members would get them before the upgrade.
            key: "settings",
            changed:
                wanted.definition.majorUpgrade !== undefined &&
                majorOf(old.version) !== majorOf(wanted.version) &&
                !same(old.settings, wanted.settings),
        },
        { key: "maxUnavailable", changed: old.maxUnavailable < wanted.maxUnavailable },
        {
            key: "resources",
            changed:
                old.resources.cpu !== wanted.resources.cpu ||
                old.resources.memory !== wanted.resources.memory,
        },
    ]
        .filter(({ changed }) => changed)
        .map(({ key, word = key }: { key: string; word?: string }) => ({ key, word }));
    return risky.length < 2
        ? []
        : [
              {
                  severity: "refused",
                  path: "",
                  old: undefined,
                  new: undefined,
                  reason: `${risky.map(({ key }) => key).join(" and ")} change at once: make them one update each.`,
                  override: allowance("combination", risky.map(({ word }) => word).join("+")),
              },
          ];
};

const sameMembers = (old: Side, wanted: Side): boolean =>
    names(old.plan.ofRole(MAIN_ROLE)) === names(wanted.plan.ofRole(MAIN_ROLE));
