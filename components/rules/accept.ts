// Acceptance of a specification: the general rules, then the engine's own. All problems are reported at once.

import { at, keysOf, putBack, sorted, without } from "../specification/input";
import { sizeProblems, storedProblems } from "../specification/limits";
import { whyWithout } from "../specification/misplaced";
import { OTHER_TOOLS } from "../specification/other-tools";
import {
    MAX_PROBLEMS,
    plainProblems,
    type Problem,
    SpecError,
    toProblems,
} from "../specification/problems";
import { parseQuantity } from "../specification/quantity";
import { compareSeries } from "../specification/series";
import {
    type ClusterSpec,
    type ClusterSpecInput,
    type CompleteSpec,
    durabilityOf,
    replicationOf,
    specSchema,
    withDerived,
} from "../specification/spec";
import { unquotedTimes } from "../specification/unquoted";
import { inConfiguration, type Wording } from "../specification/wording";
import { memberDomain, objectNames } from "../plan/names";
import { MAIN_ROLE, type Member, type Plan, planOf } from "../plan/topology";
import { engineOf } from "../engines";
import type { Choices, Engine } from "../engines/engine";
import { versionOfImage } from "../engines/image-version";
import { accessProblems } from "./access";
import { ADDONS } from "./addons";
import { crossChecks } from "./cross-checks";
import { maxSizeProblems } from "./disks";
import { agentImageProblems, imageProblems } from "./images";
import { layoutProblems } from "./layouts";
import { originProblems } from "./origin";
import { PLATFORMS } from "./platforms";
import { rehearsalProblems } from "./rehearsal";
import { STORAGE_DRIVERS } from "./storage";
import { usersProblems, whyReserved } from "./users";

/** An accepted specification, with its engine and its plan. */
export interface AcceptedSpec {
    readonly spec: CompleteSpec;
    /** The specification as it was given. A key that it leaves open has a default in `spec`. */
    readonly input: ClusterSpecInput;
    readonly engine: Engine;
    readonly plan: Plan;
    /** How messages name the keys of the specification. */
    readonly wording: Wording;
}

/** Keys that the engine's rules depend on. If one of them is wrong, these rules would report misleading problems. */
const DECISIVE_KEYS = ["engine", "version", "zones", "platform"];
/** Replaces a name that is refused or missing, while the engine's rules check the rest. */
const ANY_NAME = "database";
/** Keys whose rules do not depend on the number of members. Their problems are reported even if `replicas` is wrong. */
const INDEPENDENT_OF_REPLICAS = [
    ...["image", "resources", "settings", "licence", "credentials", "privileged", "pod", "addons"],
    ...["replication", "durability", "finalizeUpgrade", "database", "timeSeriesDatabase", "origin"],
    ...["databases", "users", "logicalDecoding"],
];

/**
 * Checks a specification completely. The problems in `beside` are added, so that one message covers a whole configuration.
 * Messages name the keys of a stack's configuration, unless another `wording` is given.
 *
 * @throws SpecError with every problem and its configuration key.
 */
export function acceptSpec(
    input: unknown,
    beside: readonly Problem[] = [],
    wording = inConfiguration(),
): AcceptedSpec {
    const unplain = plainProblems(input);
    const unreadable = unplain.length > 0 ? unplain : sizeProblems(input);
    if (unreadable.length > 0) {
        throw new SpecError([...unreadable, ...beside], wording);
    }
    const { spec, problems } = parseSpec(input);
    const readable = spec ?? parseSpec(withoutProblems(input, problems)).spec;
    const engine = readable && engineOf(readable.engine);
    const plan = readable && engine && planOf(readable, engine.roles);
    const known = [...beside, ...unquotedTimes(input)];
    // Other problems of a value that Pulumi has changed would only mislead.
    const knownPaths = new Set(known.map(({ path }) => path));
    const isNew = ({ path }: Problem) => !knownPaths.has(path);
    const found = [...problems.filter(isNew), ...known];
    if (readable && engine && plan) {
        // If a list was left out because of one of its values, its other problems are not reported.
        const isKnown = ({ path }: Problem) =>
            problems.some((other) => other.path === path || other.path.startsWith(`${path}.`));
        const isUncounted = problems.some(({ path }) => path === "replicas");
        const mayBeSaid = ({ path }: Problem) =>
            !isUncounted || INDEPENDENT_OF_REPLICAS.includes(path.split(".")[0]!);
        // If the zones are not chosen yet, the names of the members are unknown.
        const hasZones = at(input, ["zones"]) !== undefined;
        const ofEngine = engineProblems(readable, engine, plan).filter(
            ({ path }) => hasZones || path !== "primary",
        );
        found.push(...ofEngine.filter((each) => isNew(each) && !isKnown(each) && mayBeSaid(each)));
    }
    if (found.length > 0 || !spec || !engine || !plan) {
        const said = firstOf(found.values().filter((problem) => !isNeedless(problem, input)));
        throw new SpecError(aboutDefaultName(said, wording), wording);
    }
    const complete = completeSpec(spec, engine);
    const unstorable = storedProblems(input, complete);
    if (unstorable.length > 0) throw new SpecError(unstorable, wording);
    return {
        spec: complete,
        input: input as ClusterSpecInput,
        engine,
        plan,
        wording,
    };
}

/** As many problems as a message lists, and one more. The others are not even described, which would take long. */
const firstOf = (problems: IteratorObject<Problem>): Problem[] =>
    problems.take(MAX_PROBLEMS + 1).toArray();

/**
 * Whether the message about a missing key can be dropped, because all keys beside it are those of other tools. For example, if
 * a user writes `credentials.password`, it does not help to say that `credentials.rotate` is missing.
 */
function isNeedless({ path, value }: Problem, input: unknown): boolean {
    const parent = keysOf(input, path).slice(0, -1);
    const written = Object.keys(Object(at(input, parent)) as object);
    return (
        value === undefined &&
        parent.length > 0 &&
        written.length > 0 &&
        written.every((key) => whyWithout([...parent, key], OTHER_TOOLS) !== undefined)
    );
}

/** Combines all problems of a default name into one, which says where the name comes from. */
function aboutDefaultName(problems: readonly Problem[], { nameOf }: Wording): readonly Problem[] {
    const [first, ...others] = problems.filter(({ path }) => path === "name");
    if (nameOf === undefined || first?.value === undefined) {
        return problems;
    }
    const reasons = [first, ...others].map(({ reason }) => reason).join(", and ");
    const reason =
        `is the name of the ${nameOf}, and the cluster's too unless you set quorum:name (pulumi config set quorum:name orders). It ` +
        reasons;
    return [{ ...first, reason }, ...problems.filter(({ path }) => path !== "name")];
}

/** Checks everything that does not depend on the engine, and fills in the defaults. */
function parseSpec(input: unknown): { spec?: ClusterSpec; problems: Problem[] } {
    const result = specSchema.safeParse(sorted(input));
    const issues = (result.error?.issues ?? []).values();
    const problems = firstOf(
        issues.flatMap((issue) => toProblems(specSchema, issue, input, OTHER_TOOLS)),
    );
    // Rules over several keys check everything that could be read, so that one message has all problems.
    problems.push(...firstOf(crossChecks(input).values()));
    return !result.success || problems.length > 0
        ? { problems }
        : { spec: withDerived(result.data), problems };
}

/** Memory of a member, for engines without a default of their own. */
const DEFAULT_MEMORY = "1Gi";

/**
 * Fills in the defaults that depend on the engine. The stored specification then describes what runs, so a later release of
 * this library with other defaults can find the differences. A complete specification stays as it is.
 */
function completeSpec(spec: ClusterSpec, engine: Engine): CompleteSpec {
    const version = spec.version ?? engine.defaultVersion;
    const forKine = spec.addons.includes("kine") && engine.kine?.settings?.(spec);
    return {
        ...spec,
        ...(forKine && { settings: sorted({ ...forKine, ...spec.settings }) }),
        version,
        image: spec.image ?? engine.image(version),
        resources: {
            ...spec.resources,
            memory: spec.resources.memory ?? engine.defaultMemory ?? DEFAULT_MEMORY,
        },
        ...(engine.choices.replication && { replication: replicationOf(spec) }),
        ...(engine.choices.durability && { durability: durabilityOf(spec) }),
    };
}

/**
 * Reads a specification from a stack's state, and fills in the defaults of this release. So the rules compare two complete
 * specifications, even if an older release stored the first one. Nothing is refused, because the specification runs already.
 */
export function reviveSpec(stored: unknown): CompleteSpec {
    const spec = readStored(stored);
    const engine = engineOf(spec.engine);
    // Before versions were stored, a specification could name only its image, which then determines the version.
    const version = spec.version ?? (spec.image && versionOfImage(engine, spec.image));
    return completeSpec({ ...spec, ...(version !== undefined && { version }) }, engine);
}

export const memberNames = (spec: CompleteSpec): string[] =>
    planOf(spec, engineOf(spec.engine).roles).members.map(({ name }) => name);

/** The members of a cluster, according to the specification in a stack's state. */
export function membersOf(stored: unknown): readonly Member[] {
    const spec = reviveSpec(stored);
    return planOf(spec, engineOf(spec.engine).roles).members;
}

/**
 * Converts a specification that was accepted by this release or an older one. New keys get their defaults, and removed keys are
 * dropped. A value that would be refused today stays, because it runs already.
 */
function readStored(stored: unknown): ClusterSpec {
    const issues = specSchema.safeParse(stored).error?.issues ?? [];
    const gone = issues.flatMap((issue) =>
        issue.code === "unrecognized_keys" ? issue.keys.map((key) => [...issue.path, key]) : [],
    );
    const odd = issues.filter(({ code }) => code !== "unrecognized_keys").map(({ path }) => path);
    const { data } = specSchema.safeParse(without(stored, [...gone, ...odd]));
    // Without the required keys, no defaults can be filled in.
    return data ? putBack(withDerived(data), stored, odd) : (stored as ClusterSpec);
}

/** The input without the refused values, so that the engine's rules can check the rest. */
function withoutProblems(input: unknown, problems: readonly Problem[]): unknown {
    if (problems.some(({ path }) => DECISIVE_KEYS.includes(path.split(".")[0]!))) {
        return undefined;
    }
    const refused = problems.map(({ path, value }) => {
        const keys = keysOf(input, path);
        // An object that lacks a key is removed as a whole, because it could not be read either.
        return value === undefined ? keys.slice(0, -1) : keys;
    });
    const rest = without(input, refused) as object;
    return problems.some(({ path }) => path === "name") ? { ...rest, name: ANY_NAME } : rest;
}

/** The problems that only rules of the engine can find. */
function engineProblems(parsed: ClusterSpec, engine: Engine, plan: Plan): Problem[] {
    const spec = completeSpec(parsed, engine);
    const found = [
        ...engine.validate(spec),
        ...versionProblems(parsed, engine),
        ...imageProblems(parsed, engine),
        ...agentImageProblems(parsed),
        ...nameProblems(spec, engine, plan),
        ...membershipProblems(spec, engine, plan),
        ...choiceProblems(spec, engine),
        ...usersProblems(spec, engine),
        ...spec.addons.flatMap((name) => ADDONS[name].engineProblems(spec, engine)),
        ...originProblems(spec, engine),
        ...rehearsalProblems(spec, engine),
        ...layoutProblems(spec, engine),
        ...limitProblems(spec),
        ...maxSizeProblems(spec),
        ...accessProblems(spec, engine, plan),
        ...PLATFORMS[spec.platform].planProblems(spec, plan),
    ];
    // One problem for each key is enough.
    return [...Map.groupBy(found, ({ path }) => path).values()].map(([first]) => first!);
}

/** Refuses versions that have no image. Without this rule, the only sign would be a pod that does not start. */
function versionProblems({ image, version }: ClusterSpec, engine: Engine): Problem[] {
    const reason =
        `is not a version that ${engine.title}'s vendor has an image of: write the full version, such as ${engine.defaultVersion}, ` +
        "or name its image too (quorum:image)";
    return version === undefined || image !== undefined || engine.versionForm.test(version)
        ? []
        : [{ path: "version", value: version, reason }];
}

/** Refuses a CPU limit below a request, because Kubernetes refuses such a pod. */
function limitProblems({ pod, resources }: CompleteSpec): Problem[] {
    const { cpuLimit, minCpu = "0" } = pod;
    const asked: [what: string, cpu: string][] = [
        ["a member's request, quorum:resources.cpu", resources.cpu],
        ["every container's request, quorum:pod.minCpu", minCpu],
    ];
    return asked
        .filter(([, cpu]) => cpuLimit !== undefined && parseQuantity(cpuLimit) < parseQuantity(cpu))
        .map(([what, cpu]) => ({
            path: "pod.cpuLimit",
            value: cpuLimit,
            reason: `is less than ${what} ${cpu}: raise the limit, or remove it`,
        }));
}

function nameProblems(spec: CompleteSpec, engine: Engine, plan: Plan): Problem[] {
    const problems: Problem[] = [];
    const { database, timeSeriesDatabase, clusterDomain } = spec;
    for (const path of ["database", "timeSeriesDatabase"] as const) {
        const name = spec[path] ?? "";
        const reserved = whyReserved(name, engine.reservedNames);
        if (reserved !== undefined) {
            const what = path === "database" ? "database and user" : "database";
            const reason = `${reserved}: choose another name for the application's ${what}`;
            problems.push({ path, value: name, reason });
        }
    }
    if (timeSeriesDatabase === database) {
        const reason = "is the name of quorum:database, which takes no time series: choose another";
        problems.push({ path: "timeSeriesDatabase", value: timeSeriesDatabase, reason });
    }
    const members = plan.members.map(({ name }) => name);
    const [longest] = members
        .map((name) => `${name}.${memberDomain(spec)}`)
        .sort((one, other) => other.length - one.length);
    if (longest!.length > MAX_ADDRESS_LENGTH) {
        const reason =
            `is too long: the address ${longest!} would have ${longest!.length} characters, ` +
            `and DNS accepts ${MAX_ADDRESS_LENGTH}. If the domain is right, shorten quorum:name or quorum:namespace`;
        problems.push({ path: "clusterDomain", value: clusterDomain, reason });
    }
    const twice = members.filter((name, index) => members.indexOf(name) !== index);
    if (twice.length > 0) {
        const reason = `give two members the same name (${twice.join(", ")}): rename a zone`;
        problems.push({ path: "zones", value: spec.zones, reason });
    }
    return problems;
}

/** Longest DNS name as text (RFC 1035). */
const MAX_ADDRESS_LENGTH = 253;

function membershipProblems(spec: CompleteSpec, engine: Engine, plan: Plan): Problem[] {
    const problems: Problem[] = [];
    const refuse = (path: keyof CompleteSpec, reason: string) =>
        problems.push({ path, value: spec[path], reason });
    if (spec.replicas < engine.minimumReplicas) {
        refuse("replicas", `${engine.title} needs at least ${engine.minimumReplicas} members`);
    }
    const largest = engine.maximumReplicas?.(spec);
    if (largest !== undefined && spec.replicas > largest) {
        refuse(
            "replicas",
            `${engine.title}'s members vote, and it accepts at most ${largest} of them`,
        );
    } else if (engine.votes(spec) && spec.replicas % 2 === 0) {
        refuse(
            "replicas",
            `${engine.title}'s members vote, and ${spec.replicas} of them survive no more losses than ${spec.replicas - 1}: use ` +
                `${spec.replicas - 1} or ${spec.replicas + 1}`,
        );
    }
    const most = mostUnavailable(spec, engine);
    if (spec.maxUnavailable > most) {
        const voters = engine.copies ?? spec.replicas;
        refuse(
            "maxUnavailable",
            isWithoutQuorum(spec, engine)
                ? `must be below the number of members (${spec.replicas})`
                : `must be at most ${most}: with more of ${voters} ${engine.copies ? "copies" : "members"} away, no majority is ` +
                      "left to take writes",
        );
    }
    const names = plan.ofRole(MAIN_ROLE).map(({ name }) => name);
    if (spec.primary !== undefined && engine.leaderless) {
        refuse(
            "primary",
            `${engine.title} has no primary, every member takes writes: remove the key`,
        );
    } else if (spec.primary !== undefined && !names.includes(spec.primary)) {
        refuse("primary", `is not a member; the members are ${names.join(", ")}`);
    }
    problems.push(...STORAGE_DRIVERS[spec.storage.driver].planProblems(spec, plan));
    return problems;
}

/**
 * Largest accepted `maxUnavailable`. The other members must be a majority, so that writes continue. The value 1 is always
 * accepted.
 */
function mostUnavailable(spec: CompleteSpec, engine: Engine): number {
    if (spec.replicas === 1) {
        return Infinity;
    }
    return isWithoutQuorum(spec, engine)
        ? spec.replicas - 1
        : Math.max(1, Math.floor((Math.min(spec.replicas, engine.copies ?? Infinity) - 1) / 2));
}

/** Whether writes need no majority: with asynchronous replication, the primary waits for no other member. */
const isWithoutQuorum = (spec: CompleteSpec, engine: Engine): boolean =>
    engine.choices.replication !== undefined && replicationOf(spec) === "async";

/** Why an engine refuses a key that it does not support. */
const NO_CHOICE: Readonly<Record<keyof Choices, (title: string) => string>> = {
    replication: (title) => `${title} leaves no choice here`,
    durability: (title) => `${title} leaves no choice here`,
    privileged: (title) => `${title} needs no privileges`,
    timeSeriesDatabase: (title) => `${title} has no databases for time series`,
    users: (title) =>
        `Quorum manages no further users of ${title}. Create them with quorum sql --admin`,
    databases: (title) =>
        `Quorum manages no further databases of ${title}. Create them with quorum sql --admin`,
    logicalDecoding: (title) => `only PostgreSQL needs it, not ${title}`,
    licence: (title) => `${title} takes no licence`,
    settings: (title) => `${title} takes no settings from Quorum`,
    credentials: (title) =>
        `${title}'s passwords are changed by hand, as its page in docs/engines says`,
    finalizeUpgrade: (title) => `an upgrade of ${title} is one step`,
};

/** Checks the keys that only some engines support, and their values. */
function choiceProblems(spec: CompleteSpec, { title, choices }: Engine): Problem[] {
    const keys = Object.keys(NO_CHOICE) as (keyof Choices)[];
    const asked = keys.filter((key) => spec[key] !== undefined && spec[key] !== false);
    const problems = asked
        .filter((path) => choices[path] === undefined)
        .map((path): Problem => {
            const reason = `${NO_CHOICE[path](title)}: remove the key`;
            return { path, value: spec[path], reason };
        });
    const refuse = (path: keyof CompleteSpec, reason: string) =>
        problems.push({ path, value: spec[path], reason });
    for (const key of ["replication", "durability"] as const) {
        const taken: readonly string[] = choices[key] ?? [];
        if (choices[key] && spec[key] !== undefined && !taken.includes(spec[key])) {
            refuse(key, `${title} has ${taken.join(", ")}`);
        }
    }
    if (spec.durability === "quorum" && spec.replicas < 2) {
        refuse(
            "durability",
            "a write cannot wait for a second member, because there is only one: remove the key, or use more replicas",
        );
    }
    for (const [name, value] of Object.entries(spec.settings ?? {})) {
        // In another case, a name would pass the engine's refusals.
        const reason =
            choices.settings && !choices.settings.isCaseSensitive && name !== name.toLowerCase()
                ? `must be in lower case: ${name.toLowerCase()}`
                : choices.settings?.refusal(spec, name, value);
        if (reason !== undefined) problems.push({ path: `settings.${name}`, value, reason });
    }
    const { finalizeUpgrade, version } = spec;
    if (choices.finalizeUpgrade && finalizeUpgrade !== undefined) {
        const series = choices.finalizeUpgrade.series(version);
        const parts = (text: string) => text.split(".").length;
        if (parts(finalizeUpgrade) !== parts(series)) {
            refuse("finalizeUpgrade", `must be a release series of ${title}, such as ${series}`);
        } else if (compareSeries(finalizeUpgrade, series) > 0) {
            refuse(
                "finalizeUpgrade",
                `is newer than quorum:version ${version}, whose series is ${series}: upgrade first`,
            );
        }
    }
    const { credentials, certificates } = objectNames(spec);
    if (spec.licence && [credentials, certificates].includes(spec.licence.secret)) {
        const reason = "is a Secret of Quorum's own: make one for the licence";
        problems.push({ path: "licence.secret", value: spec.licence.secret, reason });
    }
    return problems;
}
