// Why a member does not run, as Kubernetes tells it: by its StatefulSet, claim, pod, node and events. Pure.

import { freeVolume } from "../../components/plan/commands";
import { KEEP, release } from "../../components/plan/kept-data";
import { objectNames, podOf } from "../../components/plan/names";
import { EMPTY_RECORD } from "../../components/pod/record";
import type { ContainerStatus, Member, Situation } from "./members";
import { clause, duration, kubectl, quorum, REFRESH } from "./remedies";
import { conditionOf, secondsSince } from "./snapshot";
import type { Problem } from "./status";

/** How long a state counts as passing, in seconds. */
const PATIENCE = {
    /** A pod waits for a moment until its volume is bound, or until the previous pod has left the node. */
    unscheduled: 30,
    /** Attaching a cloud's disk to another node can take two minutes. */
    creating: 180,
    /** After the end of the grace period. */
    stopping: 60,
};
/** How long the end of a container is news, in seconds. Kubernetes waits at most five minutes before a restart. */
const REMEMBERED = { crash: 360, outOfMemory: 3600 };
/** What makes restarts a crash loop; times in seconds. After a run of ten minutes the kubelet, too, forgets earlier crashes. */
const LOOP = { restarts: 3, longestRun: 600, margin: 15 };

type Diagnosis = (situation: Situation, member: Member) => Problem | undefined;

/** The cause of a member's outage. Of several causes, the first one explains the others. */
export function outageOf(situation: Situation, member: Member): Problem | undefined {
    if (member.isRemote || !member.isPlanned) return undefined;
    return [statefulSet, lostNode, claim, noPod, unscheduled, containers, notCreated, notStopped]
        .map((diagnose) => diagnose(situation, member))
        .find(Boolean);
}

const statefulSet: Diagnosis = (situation, { name, statefulSet, lastReport }) => {
    if (statefulSet?.spec?.replicas === 0) {
        return {
            what: `StatefulSet ${name} is scaled to 0`,
            remedy: `Start it: ${kubectl(situation, `scale statefulset ${name} --replicas=1`)}`,
        };
    }
    // An update plans a new member some time before it creates the StatefulSet.
    const { members, retired, returning } = situation.record ?? EMPTY_RECORD;
    const hasLeft = retired.includes(name) || name in returning;
    const hasRun = members.includes(name) || (lastReport && !hasLeft);
    if (statefulSet || !hasRun) return undefined;
    return { what: `StatefulSet ${name} was deleted`, remedy: `Recreate it: ${REFRESH}` };
};

const lostNode: Diagnosis = (_, { name, pod, isNodeLost }) => {
    const node = pod?.spec?.nodeName;
    if (!isNodeLost || !node) return undefined;
    return {
        what: `Node ${node} of ${name} is not ready`,
        remedy:
            `Bring the node back. If it is switched off for good, let the member move: kubectl delete node ${node} ` +
            '(with a local disk: docs/day-2.md, "A node with a local disk is lost")',
    };
};

const claim: Diagnosis = (situation, { name, statefulSet }) => {
    const found = situation.claims.find(({ metadata }) => metadata.name === name);
    const recreate = situation.description?.disks.isBoundAtOnce
        ? `${freeVolume(situation, name)}; ${REFRESH}`
        : REFRESH;
    if (!statefulSet) return undefined;
    if (!found) return { what: `Claim ${name} was deleted`, remedy: `Recreate it: ${recreate}` };
    const isLost = found.status?.phase === "Lost";
    if (!isLost && !found.metadata.deletionTimestamp) return undefined;
    const isHeld = found.metadata.finalizers?.includes(KEEP);
    const end = isHeld ? "no new pod can use it" : "goes when its pod stops";
    const commands = [
        ...(isHeld ? [release(situation.namespace, [`pvc/${name}`])] : []),
        kubectl(situation, `delete pvc,pod --selector quorum.dev/member=${name}`),
        recreate,
    ];
    return {
        what: `Claim ${name} ${isLost ? "has lost its volume" : `is being deleted, and ${end}`}`,
        remedy: `Make sure that the other members have the data. Then replace the claim: ${commands.join("; ")}`,
    };
};

/** The newest warning about an object. */
const warningOf = ({ events }: Situation, uid: string | undefined) =>
    events
        .filter(({ involvedObject }) => involvedObject.uid === uid)
        .sort((one, other) => (one.lastTimestamp ?? "").localeCompare(other.lastTimestamp ?? ""))
        .at(-1);

const noPod: Diagnosis = (situation, { name, statefulSet, pod }) => {
    const warning = statefulSet && !pod && warningOf(situation, statefulSet.metadata.uid);
    if (!warning || warning.reason !== "FailedCreate") return undefined;
    return {
        what: `Kubernetes refuses the pod of ${name}: ${clause(warning.message)}`,
        remedy: `Change the quota or the policy that refuses it. If an object is missing: ${REFRESH}`,
    };
};

const unscheduled: Diagnosis = (situation, { name, pod }) => {
    const { status, message = "", lastTransitionTime } = conditionOf(pod, "PodScheduled") ?? {};
    const seconds = secondsSince(situation, lastTransitionTime);
    if (status !== "False" || seconds < PATIENCE.unscheduled) return undefined;
    const reason = clause(message.replace(/ (no new claims to deallocate|preemption:).*/, ""));
    const remedies = [
        [
            /unschedulable/,
            "Find the cordoned node with kubectl get nodes, and open it: kubectl uncordon NODE",
        ],
        [/Insufficient/, "Add a node, or lower quorum:resources and run pulumi up"],
        [
            /PersistentVolumeClaim/,
            `Give its claim a volume. This says why it has none: ${kubectl(situation, `describe pvc ${name}`)}`,
        ],
        [/affinity/, "Add a node to its zone, or bring back the node that has its disk"],
    ] as const;
    return {
        what: `No node takes ${name}: ${reason}`,
        remedy:
            remedies.find(([pattern]) => pattern.test(reason))?.[1] ??
            `Kubernetes says more: ${kubectl(situation, `describe pod ${podOf(name)}`)}`,
    };
};

const containers: Diagnosis = (situation, member) => {
    const { initContainerStatuses = [], containerStatuses = [] } = member.pod?.status ?? {};
    return [...initContainerStatuses, ...containerStatuses]
        .map((container) => containerProblem(situation, member, container))
        .find(Boolean);
};

interface End {
    readonly secondsAgo: number;
    readonly exitCode: number;
    /** How long the container had run. */
    readonly ranSeconds: number;
    /** Whether the container was killed at its memory limit, and that is still news. */
    readonly ranOutOfMemory: boolean;
}

/** `undefined` if the container has never ended. */
export function lastEndOf(
    situation: Situation,
    { state, lastState }: ContainerStatus,
): End | undefined {
    const end = state?.terminated ?? lastState?.terminated;
    if (!end) return undefined;
    const secondsAgo = secondsSince(situation, end.finishedAt);
    return {
        secondsAgo,
        exitCode: end.exitCode,
        ranSeconds: Math.max(0, secondsSince(situation, end.startedAt) - secondsAgo),
        ranOutOfMemory: end.reason === "OOMKilled" && secondsAgo < REMEMBERED.outOfMemory,
    };
}

/** The number of restarts says nothing about their times. So the last run must have been short, and the present one must not have outlived it. */
function keepsCrashing(
    situation: Situation,
    { ready, restartCount, state }: ContainerStatus,
    { secondsAgo, ranSeconds }: End,
): boolean {
    const isLoop = restartCount >= LOOP.restarts && ranSeconds < LOOP.longestRun;
    const hasOutlived =
        secondsSince(situation, state?.running?.startedAt) > ranSeconds + LOOP.margin;
    return !ready && isLoop && !hasOutlived && secondsAgo < REMEMBERED.crash;
}

function containerProblem(
    situation: Situation,
    { name, container: server }: Member,
    container: ContainerStatus,
): Problem | undefined {
    const { state, image, restartCount } = container;
    const { reason = "", message } = state?.waiting ?? {};
    const isServer = container === server;
    const subject = `The ${isServer ? "server" : "agent"} of ${name}`;
    if (/^(ErrImage|ImagePull|InvalidImage)/.test(reason)) {
        return {
            what: `${name} cannot pull the image ${image}`,
            remedy: `Correct quorum:${isServer ? "image" : "agentImage"} or quorum:pod.imagePullSecrets. Then: ${REFRESH}`,
        };
    }
    const end = lastEndOf(situation, container);
    if (end?.ranOutOfMemory) {
        return {
            what: `${subject} ran out of memory ${duration(end.secondsAgo)} ago`,
            remedy: isServer
                ? "Raise quorum:resources.memory, and run pulumi up"
                : `That is a defect of Quorum. Please report it with the file from: ${quorum(situation, "report")}`,
        };
    }
    if (end && keepsCrashing(situation, container, end)) {
        return {
            what: `${subject} keeps crashing: ${restartCount} restarts, the last one after exit code ${end.exitCode}`,
            remedy: `Its log says why: ${quorum(situation, "logs", name)} --previous`,
        };
    }
    if (!reason.endsWith("Error")) return undefined;
    return {
        what: `${subject} cannot start: ${clause(message ?? reason)}`,
        remedy: `Correct that. If an object is missing: ${REFRESH}`,
    };
}

export const missingSecret = (situation: Situation, secret: string, effect: string): Problem => ({
    what: `Secret ${secret} is missing, so ${effect}`,
    remedy:
        secret === objectNames(situation).credentials
            ? "Restart no member. pulumi up prints the command that restores the passwords from one that runs"
            : `Recreate it: ${REFRESH}`,
});

/** The role `view` cannot read Secrets, so only the kubelet's warning says that one is missing. */
const notCreated: Diagnosis = (situation, { name, pod }) => {
    const { initContainerStatuses: [agent] = [], startTime } = pod?.status ?? {};
    if (!pod || !agent?.state?.waiting || agent.restartCount > 0) return undefined;
    const { message = "" } = warningOf(situation, pod.metadata.uid) ?? {};
    const [, secret] = /secret "([\w.-]+)" not found/.exec(message) ?? [];
    if (secret) return missingSecret(situation, secret, `${name} cannot start`);
    const seconds = secondsSince(situation, startTime);
    if (message === "" || seconds < PATIENCE.creating) return undefined;
    return {
        what: `The pod of ${name} has not started for ${duration(seconds)}: ${clause(message)}`,
        remedy: `Correct that. More is in: ${kubectl(situation, `describe pod ${podOf(name)}`)}`,
    };
};

const notStopped: Diagnosis = (situation, { name, pod }) => {
    const seconds = secondsSince(situation, pod?.metadata.deletionTimestamp);
    if (seconds < PATIENCE.stopping) return undefined;
    return {
        what: `The pod of ${name} should have ended ${duration(seconds)} ago: its node or its disk hangs`,
        remedy: `If its server no longer runs: ${kubectl(situation, `delete pod ${podOf(name)} --force --grace-period=0`)}`,
    };
};
