// Puts together what Kubernetes and the agent say about each member, and decides which report still counts. Pure.

import type { DescribedMember, Description } from "../../components/plan/description";
import { podOf } from "../../components/plan/names";
import { type ClusterRecord, recordOf } from "../../components/pod/record";
import { type Report, STALE_SECONDS } from "../../components/pod/report";
import type { Metadata, Resource } from "../kubernetes";
import { descriptionOf, reportOf } from "./reports";
import { conditionOf, isOfUpdate, secondsSince, type Snapshot } from "./snapshot";
import type { MemberState } from "./status";

type Pod = Resource<"pods">;
export type ContainerStatus = NonNullable<NonNullable<Pod["status"]>["containerStatuses"]>[number];

/** A snapshot, interpreted. */
export interface Situation extends Omit<Snapshot, "record"> {
    readonly description: Description | undefined;
    readonly record: ClusterRecord | undefined;
    readonly recordMetadata: Metadata | undefined;
    readonly members: readonly Member[];
}

interface Objects extends DescribedMember {
    /** False for a member that is leaving. */
    readonly isPlanned: boolean;
    readonly statefulSet: Resource<"statefulsets"> | undefined;
    readonly pod: Pod | undefined;
    readonly node: Resource<"nodes"> | undefined;
    /** The status of the database's container. */
    readonly container: ContainerStatus | undefined;
    /** The last report, however old it is. */
    readonly lastReport: Report | undefined;
}

export interface Member extends Objects {
    /** The report, if it is about the server that runs now. */
    readonly report: Report | undefined;
    readonly isNodeLost: boolean;
    readonly state: MemberState;
    readonly reason?: string | undefined;
}

export function situationOf(snapshot: Snapshot): Situation {
    const description = descriptionOf(snapshot);
    const planned = description?.members ?? [];
    const others = snapshot.statefulSets
        .filter(({ metadata }) => !planned.some(({ name }) => name === metadata.name))
        .map(({ metadata: { name, labels = {} } }) => ({
            name,
            role: labels["quorum.dev/role"] ?? "",
            zone: labels["quorum.dev/zone"] ?? "",
            isRemote: false,
        }));
    const members = [
        ...planned.map((each) => memberOf(snapshot, each, true)),
        ...others.map((each) => memberOf(snapshot, each, description === undefined)),
    ];
    const record = snapshot.record && recordOf(snapshot.record);
    return { ...snapshot, description, record, recordMetadata: snapshot.record?.metadata, members };
}

function memberOf(snapshot: Snapshot, described: DescribedMember, isPlanned: boolean): Member {
    const { name } = described;
    const pod = snapshot.pods.find(({ metadata }) => metadata.name === podOf(name));
    const server = pod?.metadata.annotations?.["kubectl.kubernetes.io/default-container"];
    const objects: Objects = {
        ...described,
        isPlanned,
        statefulSet: snapshot.statefulSets.find(({ metadata }) => metadata.name === name),
        pod,
        node: snapshot.nodes.find(({ metadata }) => metadata.name === pod?.spec?.nodeName),
        container: pod?.status?.containerStatuses?.find((each) => each.name === server),
        lastReport: reportOf(snapshot, name),
    };
    const report = isCurrent(snapshot, objects) ? objects.lastReport : undefined;
    const isNodeLost = hasLostNode(objects, report);
    const state = report
        ? stateByReport(snapshot, objects, report)
        : stateByPod(snapshot, objects, isNodeLost);
    return { ...objects, report, isNodeLost, ...state };
}

export const startOf = ({ container }: Objects): string | undefined =>
    container?.state?.running?.startedAt;

function isCurrent(snapshot: Snapshot, member: Objects): boolean {
    const { lastReport, isRemote } = member;
    if (!lastReport || Math.abs(secondsSince(snapshot, lastReport.at)) > STALE_SECONDS)
        return false;
    const start = startOf(member);
    return isRemote || (start !== undefined && Date.parse(lastReport.at) >= Date.parse(start));
}

function hasLostNode({ pod, node }: Objects, report: Report | undefined): boolean {
    if (node) return conditionOf(node, "Ready")?.status !== "True";
    // When a node is lost, Kubernetes marks its pods as not ready. It leaves all else as the kubelet has written it last.
    const isMarked =
        conditionOf(pod, "Ready")?.status === "False" &&
        conditionOf(pod, "ContainersReady")?.status === "True";
    const isEvicted = conditionOf(pod, "DisruptionTarget")?.reason === "DeletionByTaintManager";
    return !report && (isMarked || isEvicted);
}

type State = Pick<Member, "state" | "reason">;

/** How long a start may take, in seconds. A server may have to recover from a crash. */
export const START_SECONDS = 300;

/** Whether the database's container has started less than so many seconds ago, and has not been ready since. */
function isStarting(snapshot: Snapshot, member: Objects, seconds: number): boolean {
    const [start, ready] = [startOf(member), conditionOf(member.pod, "Ready")];
    if (!start || ready?.status === "True") return false;
    const running = secondsSince(snapshot, start);
    return running < seconds && secondsSince(snapshot, ready?.lastTransitionTime) >= running;
}

function stateByReport(snapshot: Snapshot, member: Objects, report: Report): State {
    const { server, waiting, silence = "" } = report;
    if (member.pod?.metadata.deletionTimestamp) return { state: "stopping" };
    if (waiting) return { state: "waiting", reason: `it ${waiting.reason}` };
    if (!server) {
        const state = isStarting(snapshot, member, START_SECONDS) ? "starting" : "down";
        return { state, reason: `its server does not answer: ${silence}` };
    }
    return server.unready === undefined
        ? { state: "ready" }
        : { state: "unready", reason: server.unready };
}

function stateByPod(snapshot: Snapshot, member: Objects, isNodeLost: boolean): State {
    const { statefulSet, pod, container, isRemote } = member;
    const silent = { state: "unknown", reason: "its agent does not report" } as const;
    if (isRemote) return silent;
    if (isNodeLost) return { state: "down", reason: "its node is lost" };
    if (startOf(member)) {
        return isStarting(snapshot, member, STALE_SECONDS) ? { state: "starting" } : silent;
    }
    if (pod?.metadata.deletionTimestamp) return { state: "stopping" };
    // The pod of an older release does not name the database's container.
    if (!container && conditionOf(pod, "Ready")?.status === "True") return silent;
    if (!statefulSet) return { state: "down", reason: "it has no StatefulSet" };
    if (statefulSet.spec?.replicas === 0) return { state: "down", reason: "it is scaled to 0" };
    if (container?.state?.terminated ?? container?.lastState?.terminated) {
        return { state: "down", reason: "its server has ended" };
    }
    return { state: "starting", reason: pod?.spec?.nodeName ? undefined : "it has no node yet" };
}

/** A member's state as a clause: "orders-a-0 is down". */
export const stateText = ({ name, state }: Member): string =>
    state === "unknown" ? `${name} does not report` : `${name} is ${state}`;

/** The jobs of `pulumi up` that run. */
export const jobsOfUpdate = ({ jobs }: Situation): Snapshot["jobs"] =>
    jobs.filter((job) => job.status?.active && isOfUpdate(job));

export const isUpdating = (situation: Situation): boolean => jobsOfUpdate(situation).length > 0;

/** Whether the member's server does long work, such as a copy or a schema change. That explains why it is not ready. */
export const isWorking = ({ report }: Member): boolean => Boolean(report?.standing?.work.length);
