// The third answer: what needs a person, and what that person should do. States that pass by themselves are left out. Pure.

import { KEEP, RELEASED } from "../../components/plan/kept-data";
import { addOnServices, objectNames, podOf } from "../../components/plan/names";
import { STALE_SECONDS } from "../../components/pod/report";
import { servesWrites } from "./answers";
import { fillingDisk, fullDisk, hangingGrowth } from "./disks";
import { failedLogins, isPooler, loginProblem } from "./logins";
import {
    isUpdating,
    isWorking,
    type Member,
    type Situation,
    START_SECONDS,
    startOf,
} from "./members";
import { lastEndOf, missingSecret, outageOf } from "./outages";
import { otherRelease } from "./release";
import { clause, duration, kubectl, quorum, REFRESH } from "./remedies";
import { componentOf, conditionOf, isOfUpdate, secondsSince } from "./snapshot";
import type { Problem } from "./status";
import { interruptedUpdate } from "./updates";

/** How long a server that was ready may be silent, in seconds. */
const SILENCE_SECONDS = 30;

/** The problems of the database itself, the most urgent first: causes come before their effects. */
export function problemsOf(situation: Situation): Problem[] {
    const { description, record } = situation;
    if (!description) return [undescribed(situation)];
    if (record?.closing) {
        const what = "A pulumi destroy has closed the database, and has not ended";
        return [{ what, remedy: `Repeat pulumi destroy, or open the database again: ${REFRESH}` }];
    }
    const members = [...situation.members].sort((one, other) => one.name.localeCompare(other.name));
    const outages = members.map((member) => outageOf(situation, member));
    const running = members.filter((member, index) => member.isPlanned && !outages[index]);
    const problems = [
        ...missingObjects(situation),
        ...missingMounts(situation),
        ...outages,
        ...members.map((member) => hangingGrowth(situation, member)),
        ...members.map((member) => fullDisk(situation, member)),
        ...running.map((member) => waiting(situation, member)),
        ...reportedProblems(members),
        ...running.map((member) => silentServer(situation, member)),
        ...running.map((member) => silentAgent(situation, member)),
        ...running.map((member) => staysOutside(situation, member)),
        ...failedJobs(situation),
        ...servingAddOns(situation).flatMap((addOn) => [
            addOnOutOfMemory(situation, addOn),
            unreadyAddOn(situation, addOn),
        ]),
        ...(isUpdating(situation) ? [] : loginProblems(situation)),
        ...jobsWithoutFiles(situation),
        interruptedUpdate(situation),
        isUpdating(situation) ? undefined : otherRelease(situation),
        ...members.map((member) => fillingDisk(situation, member)),
        ...running.map(cordoned),
        ...released(situation),
    ];
    return problems.filter((problem) => problem !== undefined);
}

/** Why a member must not stop now: it may not come back, or no other one can replace it. */
export function hindranceOf(situation: Situation, member: Member): Problem | undefined {
    const reported = situation.members
        .flatMap(({ report }) => report?.problems ?? [])
        .find(({ forbidsRestart }) => forbidsRestart);
    // A restart is the remedy for a member that hangs, and that member has nothing to lose.
    const ofHealthy = member.state === "ready" ? (reported ?? cordoned(member)) : undefined;
    return missingMounts(situation)[0] ?? ofHealthy;
}

/** Objects that a person has released from the guard of kept data, and has not deleted. */
function released(situation: Situation): Problem[] {
    const { namespaceObject, claims, secrets = [] } = situation;
    const objects = [
        ...(namespaceObject ? [["namespace", namespaceObject.metadata] as const] : []),
        ...claims.map(({ metadata }) => ["pvc", metadata] as const),
        ...secrets
            .filter(({ name }) => name === objectNames(situation).credentials)
            .map((metadata) => ["secret", metadata] as const),
    ];
    return objects
        .filter(
            ([, { annotations, deletionTimestamp }]) =>
                annotations?.[KEEP] === RELEASED && !deletionTimestamp,
        )
        .map(([kind, { name }]) => ({
            what: `Kubernetes no longer refuses to delete the data in ${kind} ${name}`,
            remedy: `Guard it again: ${kubectl(situation, `annotate ${kind} ${name} ${KEEP}-`)}`,
        }));
}

const volumesOf = ({ statefulSets }: Situation) =>
    statefulSets.flatMap(({ spec }) => spec?.template.spec?.volumes ?? []);

function undescribed(situation: Situation): Problem {
    const { recordAccess, reports } = objectNames(situation);
    if (volumesOf(situation).some(({ secret }) => secret?.secretName === recordAccess)) {
        return {
            what: "This Kubernetes cluster has only one zone's members, and they report to another one",
            remedy: "Name the Kubernetes cluster that has the cluster record with --context",
        };
    }
    if (situation.members.length === 0 && situation.reached) {
        return {
            what: "The database was destroyed, and its data was kept",
            remedy: "To bring it back, set adopt to true (in a stack's configuration: pulumi config set quorum:adopt true), and run pulumi up",
        };
    }
    return (
        otherRelease(situation) ?? {
            what: `ConfigMap ${reports} is missing or damaged, so the members' state is unknown`,
            remedy: `Recreate it: ${REFRESH}`,
        }
    );
}

function missingObjects(situation: Situation): Problem[] {
    const { description, record, services, statefulSets } = situation;
    // The first update creates all of these before the first member.
    if (statefulSets.length === 0) return [];
    const ofMembers = statefulSets
        .filter(({ metadata }) => description!.members.some(({ name }) => name === metadata.name))
        .map(({ metadata }) => metadata.name);
    return [
        ...missing([...description!.services, ...ofMembers], namesOf(services)).map((name) => ({
            what: `Service ${name} was deleted`,
            remedy: `Recreate it: ${REFRESH}`,
        })),
        ...(record
            ? []
            : [{ what: "The cluster record was deleted", remedy: "Recreate it: pulumi up" }]),
    ];
}

function missingMounts(situation: Situation): Problem[] {
    const volumes = volumesOf(situation);
    const sources = volumes.flatMap(({ projected }) => projected?.sources ?? []);
    const configMaps = [...volumes, ...sources]
        .flatMap(({ configMap }) => configMap?.name ?? [])
        .filter((name) => name.startsWith(`${situation.name}-`));
    const secrets = [
        ...volumes.flatMap(({ secret }) => secret?.secretName ?? []),
        ...sources.flatMap(({ secret }) => (secret?.optional ? [] : (secret?.name ?? []))),
    ];
    return [
        ...missing(configMaps, namesOf(situation.configMaps)).map((name) => ({
            what: `ConfigMap ${name} was deleted, and no member can start without it`,
            remedy: `Recreate it: ${REFRESH}`,
        })),
        ...missing(secrets, situation.secrets ? namesOf(situation.secrets) : secrets).map((name) =>
            missingSecret(situation, name, "no member can start"),
        ),
    ];
}

const namesOf = (objects: readonly { name: string }[]): string[] => objects.map(({ name }) => name);

const missing = (wanted: readonly string[], found: readonly string[]): string[] =>
    [...new Set(wanted)].filter((name) => !found.includes(name));

function waiting(situation: Situation, member: Member): Problem | undefined {
    const { reason = "", remedy } = member.report?.waiting ?? {};
    const what = `${member.name} ${reason}`;
    if (remedy !== undefined) return { what, remedy };
    // The agent repeats a start that has failed, and cannot know whether the cause passes.
    const isStuck =
        reason.startsWith("cannot ") && secondsSince(situation, startOf(member)) > START_SECONDS;
    return isStuck
        ? { what, remedy: `Read its log: ${quorum(situation, "logs", member.name)}` }
        : undefined;
}

/** What several members report is said once. */
function reportedProblems(members: readonly Member[]): Problem[] {
    const all = members.flatMap(({ name, report }) =>
        (report?.problems ?? []).map((problem) => ({ name, ...problem })),
    );
    return [...new Set(all.map(({ what }) => what))].map((what) => {
        const [first, ...others] = all.filter((problem) => problem.what === what);
        const needsName = others.length === 0 && !members.some(({ name }) => what.includes(name));
        return { what: needsName ? `${first!.name}: ${what}` : what, remedy: first!.remedy };
    });
}

function secondsUnready(situation: Situation, { pod }: Member): number {
    const ready = conditionOf(pod, "Ready");
    return ready?.status === "False" ? secondsSince(situation, ready.lastTransitionTime) : 0;
}

function silentServer(situation: Situation, member: Member): Problem | undefined {
    const { name, report, state, isRemote } = member;
    if (state !== "down" || !report || report.problems.length > 0 || isWorking(member))
        return undefined;
    if (!isRemote && secondsUnready(situation, member) < SILENCE_SECONDS) return undefined;
    return {
        what: `The server of ${name} does not answer: ${report.silence ?? ""}`,
        remedy: isRemote
            ? lookInZone(situation, member)
            : `Its log says whether it recovers: ${quorum(situation, "logs", name)}`,
    };
}

/** The last resort for a cause that no agent knows. So the remedy is only to look. */
function staysOutside(situation: Situation, member: Member): Problem | undefined {
    const { name, state, report, reason = "" } = member;
    const seconds = secondsUnready(situation, member);
    const isExplained = report?.problems.length || report?.disk?.isFull || isWorking(member);
    if (state !== "unready" || isExplained || isUpdating(situation) || seconds < START_SECONDS)
        return undefined;
    return {
        what: `${name} has not been ready for ${duration(seconds)}: ${reason}`,
        remedy: `Its log says what it waits for: ${quorum(situation, "logs", name)}`,
    };
}

const lookInZone = (situation: Situation, { name, zone }: Member): string =>
    `Look at it in the Kubernetes cluster of zone ${zone}: kubectl --context CONTEXT --namespace ${situation.namespace} describe pod ${podOf(name)}`;

function silentAgent(situation: Situation, member: Member): Problem | undefined {
    const { name, state, isRemote, lastReport } = member;
    const isNew = isRemote ? !lastReport : secondsSince(situation, startOf(member)) < STALE_SECONDS;
    if (state !== "unknown" || isNew) return undefined;
    return {
        what: `The agent of ${name} does not report, so the state of its server is unknown`,
        remedy: isRemote
            ? lookInZone(situation, member)
            : `Its log says why: ${quorum(situation, "logs", name)}`,
    };
}

/** Only the newest job of each purpose counts. */
function failedJobs(situation: Situation): Problem[] {
    const jobs = [...situation.jobs].sort(({ metadata: one }, { metadata: other }) =>
        one.creationTimestamp!.localeCompare(other.creationTimestamp!),
    );
    return [...new Map(jobs.map((job) => [componentOf(job), job]))].flatMap(([purpose, job]) => {
        const failed = conditionOf(job, "Failed");
        if (failed?.status !== "True" || !isOfUpdate(job)) return [];
        const { name } = job.metadata;
        const pod = situation.pods.findLast(
            ({ metadata }) => metadata.labels?.["job-name"] === name,
        );
        const words = pod?.status?.containerStatuses?.[0]?.state?.terminated?.message;
        const last =
            words
                ?.trim()
                .split("\n")
                .at(-1)
                ?.replace(/^[\d:]{8} /, "") ?? failed.message;
        return {
            what: `The ${purpose} job has failed: ${clause(last)}`,
            remedy: `${last?.includes("run pulumi up") ? "" : "Correct that, and run pulumi up. "}Its whole log: ${kubectl(situation, `logs job/${name}`)}`,
        };
    });
}

/** An add-on through which clients reach the database. */
interface ServingAddOn {
    readonly kind: string;
    /** Its name in a sentence. */
    readonly title: string;
    /** The name of its Service for clients. */
    readonly name: string;
}

function servingAddOns(situation: Situation): ServingAddOn[] {
    const { kine, pooler } = addOnServices(situation);
    return [
        { kind: "kine", title: "Kine", name: kine.clients },
        { kind: "pooler", title: "the pooler", name: pooler.writes },
    ];
}

/** An evicted pod stays in the list of pods, beside its replacement. It is no instance. */
const instancesOf = ({ pods }: Situation, kind: ServingAddOn["kind"]) =>
    pods.filter(
        (pod) =>
            componentOf(pod) === kind &&
            !pod.metadata.deletionTimestamp &&
            !["Failed", "Succeeded"].includes(pod.status?.phase ?? ""),
    );

/** An instance is ready again between two kills, while its clients fail. */
function addOnOutOfMemory(
    situation: Situation,
    { kind, title }: ServingAddOn,
): Problem | undefined {
    const kills = instancesOf(situation, kind)
        .flatMap(({ status }) => status?.containerStatuses ?? [])
        .flatMap((container) => lastEndOf(situation, container) ?? [])
        .filter(({ ranOutOfMemory }) => ranOutOfMemory)
        .map(({ secondsAgo }) => secondsAgo);
    if (kills.length === 0) return undefined;
    return {
        what: `An instance of ${title} ran out of memory ${duration(Math.min(...kills))} ago`,
        remedy:
            kind === "kine"
                ? "Raise quorum:kine.memoryLimit, and run pulumi up"
                : "Set quorum:pod.minMemory above its memory limit, and run pulumi up. That restarts the members too",
    };
}

function unreadyAddOn(
    situation: Situation,
    { kind, title, name }: ServingAddOn,
): Problem | undefined {
    const service = situation.services.find((each) => each.name === name);
    // An update that removes the add-on deletes its Service last.
    if (!service || !situation.description!.services.includes(name)) return undefined;
    const instances = instancesOf(situation, kind);
    // An update creates the Service at once, and the instances only after it has restarted the members.
    const isNew = secondsSince(situation, service.creationTimestamp) < START_SECONDS;
    const isRestarting = situation.members.some(({ state }) => state !== "ready");
    if (isUpdating(situation) || isNew || (isRestarting && instances.length === 0))
        return undefined;
    const unready = instances.filter((pod) => conditionOf(pod, "Ready")?.status !== "True");
    const stuck = unready.find((pod) => {
        const since = conditionOf(pod, "Ready")?.lastTransitionTime;
        return secondsSince(situation, since ?? pod.metadata.creationTimestamp) > START_SECONDS;
    });
    if (unready.length < instances.length && !stuck) return undefined;
    const pod = (stuck ?? unready[0])?.metadata.name;
    return {
        what:
            unready.length === instances.length
                ? `No instance of ${title} is ready, so its clients cannot reach the database`
                : `An instance of ${title} is not ready`,
        remedy: pod
            ? `Find the cause: ${kubectl(situation, `describe pod ${pod}`)}; ${kubectl(situation, `logs ${pod} --all-containers`)}`
            : `Restore Deployment ${situation.name}-${kind}: ${REFRESH}`,
    };
}

/** Failed logins that no other problem explains. */
export function loginProblems(situation: Situation): Required<Problem>[] {
    if (!servesWrites(situation)) return [];
    const hasPooler = instancesOf(situation, "pooler").some(
        (pod) => conditionOf(pod, "Ready")?.status === "True",
    );
    const isNamed = situation.members.some(({ report }) => report?.problems.length);
    const all = failedLogins(situation).filter(
        ({ service, cause }) =>
            (hasPooler || !isPooler(situation, service)) && !(cause === "server" && isNamed),
    );
    // The pooler connects through the database's own Services.
    const direct = all.filter(({ service }) => !isPooler(situation, service));
    return (direct.length > 0 ? direct : all).map((login) => loginProblem(situation, login));
}

/** The end of the name of a ConfigMap with mounted files (components/engines/files.ts). */
const HASHED = /-[0-9a-f]{10}$/;

/** A scheduled job keeps the files from the time of its creation. If an update deletes them, no further pod of the job can start. */
function jobsWithoutFiles(situation: Situation): Problem[] {
    const isDeleted = (name: string) =>
        HASHED.test(name) && !situation.configMaps.some((each) => each.name === name);
    return situation.pods.flatMap(({ metadata, spec, status }) => {
        const job = metadata.labels?.["job-name"];
        const deleted = spec?.volumes
            ?.flatMap(({ configMap }) => configMap?.name ?? [])
            .find(isDeleted);
        if (!job || !deleted || status?.phase !== "Pending" || metadata.deletionTimestamp)
            return [];
        return {
            what: `Job ${job} cannot start, because its ConfigMap ${deleted} was deleted`,
            remedy: `Delete the job, so that the next one can run: ${kubectl(situation, `delete job ${job}`)}`,
        };
    });
}

function cordoned({ name, node }: Member): Problem | undefined {
    if (!node?.spec?.unschedulable) return undefined;
    return {
        what: `Node ${node.metadata.name} is cordoned, so ${name} cannot start there again`,
        remedy: `After its maintenance: kubectl uncordon ${node.metadata.name}`,
    };
}
