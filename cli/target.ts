// Chooses the member that a connection goes to.

import type { Description } from "../components/plan/description";
import { podOf } from "../components/plan/names";
import { MAIN_ROLE } from "../components/plan/topology";
import type { Cluster } from "./clusters";
import { Failure } from "./failure";
import type { Kubernetes } from "./kubernetes";
import { isBehindService, writersOf } from "./status/answers";
import { type Member, type Situation, situationOf, startOf } from "./status/members";
import { quorum } from "./status/remedies";
import { readSnapshot, type Scope } from "./status/snapshot";

export type Described = Situation & { readonly description: Description };

/** @throws Failure if this Kubernetes cluster does not have the cluster's description. */
export async function readSituation(
    kubernetes: Kubernetes,
    cluster: Cluster,
    scope?: Scope,
): Promise<Described> {
    const { description, ...situation } = situationOf(
        await readSnapshot(kubernetes, cluster, scope),
    );
    if (description) return { ...situation, description };
    throw new Failure(
        `${cluster.name} is not complete here. This says why: ${quorum(cluster, "status")}`,
    );
}

/** The failure for a name that no member has. */
export const noSuchMember = ({ name, members }: Situation, wanted: string): Failure =>
    new Failure(
        `${name} has no member ${wanted}. It has ${members.map((each) => each.name).join(", ")}.`,
    );

const primariesOf = ({ members }: Situation): Member[] =>
    members.filter(({ report }) => report?.server?.role === "primary");

/** The member that accepts writes, or would without a lock or a setting. If its agent is silent, the cluster record may still name it. */
export function writerOf(situation: Described): Member | undefined {
    const silent = situation.members.filter(
        ({ state, isRemote }) =>
            state === "unknown" && !isRemote && situation.description.followsRecord,
    );
    const reached = (members: readonly Member[]) =>
        members.filter((each) => isBehindService(situation, each));
    const writers = reached([...writersOf(situation), ...silent]);
    const candidates = writers.length > 0 ? writers : reached(primariesOf(situation));
    return (
        candidates.find(({ state, isRemote }) => state === "ready" && !isRemote) ?? candidates[0]
    );
}

/** The member for an administrator: the one that accepts writes, or else the healthiest whose container runs. */
export function bestOf(situation: Described): Member | undefined {
    const running = situation.members.filter(
        (member) => member.role === MAIN_ROLE && startOf(member) && !member.isNodeLost,
    );
    return (
        writerOf(situation) ??
        primariesOf(situation).find((member) => running.includes(member)) ??
        running.find(({ state }) => state === "ready") ??
        running.find(({ report }) => report?.server) ??
        running[0]
    );
}

/** @throws Failure if there is no member, or if its pod is in another Kubernetes cluster. */
export function reachable(cluster: Cluster, member: Member | undefined, lack: string): Member {
    if (!member)
        throw new Failure(`No member ${lack}. This says why: ${quorum(cluster, "status")}`);
    if (!member.isRemote) return member;
    throw new Failure(
        `${member.name} is in the Kubernetes cluster of zone ${member.zone}. Use kubectl there, with the pod ${podOf(member.name)}.`,
    );
}
