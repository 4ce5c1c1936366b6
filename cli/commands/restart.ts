// `quorum restart`: replaces the members' pods one by one, the primary last. Each member hands over by itself before it stops.

import { podOf } from "../../components/plan/names";
import { newsOf, standingIn, whyNotStop } from "../../components/pod/stops";
import { SYSTEM_CLOCK, waitFor } from "../../components/pod/wait";
import type { Cluster } from "../clusters";
import { Failure } from "../failure";
import type { Kubernetes } from "../kubernetes";
import { isUpdating, type Member, type Situation, startOf, stateText } from "../status/members";
import { hindranceOf } from "../status/problems";
import { duration, kubectl, quorum } from "../status/remedies";
import { conditionOf } from "../status/snapshot";
import { noSuchMember, reachable, readSituation } from "../target";
import type { Terminal } from "../terminal";
import { printable } from "../untrusted";

export interface Restart {
    /** Default: all members. */
    readonly member?: string | undefined;
    /** The time limit for each member, in seconds. */
    readonly timeout: number;
}

/** @throws Failure if it is refused, or if a member does not come back. No further member is restarted then. */
export async function restart(
    kubernetes: Kubernetes,
    cluster: Cluster,
    { member, timeout }: Restart,
    { print }: Terminal,
    clock = SYSTEM_CLOCK,
): Promise<void> {
    const read = () => readSituation(kubernetes, cluster, { toJudge: true });
    let situation = await read();
    const waiting = new Set(chosenOf(situation, member));
    while (waiting.size > 0) {
        let why: string | undefined;
        await waitFor({ seconds: timeout, every: 2, clock }, async () => {
            const before = why;
            if (before !== undefined) situation = await read().catch(() => situation);
            why = whyNotYet(situation, nextOf(situation, waiting), before !== undefined);
            if (why && newsOf(why) !== newsOf(before ?? "")) print(`Waiting, because ${why}.`);
            return why === undefined;
        });
        const next = nextOf(situation, waiting);
        if (why !== undefined) {
            throw new Failure(
                `${next.name} is not restarted: ${why}. Try again when that has ended, or with a longer --timeout.`,
            );
        }
        refuseIfUnsafe(situation, next);
        print(`Restarting ${next.name}.`);
        await kubernetes.delete("pods", next.pod!.metadata);
        let missing: string[] = [];
        const back = await waitFor({ seconds: timeout, every: 2, clock }, async () => {
            // A request that fails says nothing about the members.
            const now = await read().catch(() => undefined);
            if (!now) return undefined;
            const isOld = ({ pod }: Member) => pod?.metadata.uid === next.pod!.metadata.uid;
            missing = now.members.filter((each) => isOld(each) || !isUp(each)).map(stateText);
            return missing.length === 0 && now;
        });
        if (!back) {
            throw new Failure(
                `After ${duration(timeout)}, ${missing.join(", ") || "Kubernetes does not answer"}. No further member was restarted. ` +
                    `This says what to do: ${quorum(cluster, "status")}`,
            );
        }
        print(`${next.name} is ready.`);
        situation = back;
        waiting.delete(next.name);
    }
}

function chosenOf(situation: Situation, name: string | undefined): string[] {
    const chosen = situation.members.filter((each) => name === undefined || each.name === name);
    if (chosen.length === 0) throw noSuchMember(situation, name ?? "");
    return chosen.map((each) => reachable(situation, each, "exists").name);
}

const isUp = ({ state, pod, isRemote }: Member): boolean =>
    state === "ready" && (isRemote || conditionOf(pod, "Ready")?.status === "True");

/** A member that is down comes first, because no other one may stop before it is back. Leadership can move between two restarts. */
function nextOf({ members }: Situation, waiting: ReadonlySet<string>): Member {
    const left = members.filter(({ name }) => waiting.has(name));
    return (
        left.find((each) => !isUp(each)) ??
        left.find(({ report }) => report?.server?.role !== "primary") ??
        left[0]!
    );
}

/** The check of every planned stop. The restart of a member that is down is a repair, and waits only for that member's own work. */
function whyNotYet({ members }: Situation, next: Member, hasWaited: boolean): string | undefined {
    const standings = (isUp(next) ? members : [next]).flatMap(({ name, report }) => {
        const standing = report && standingIn(report);
        return standing ? [[name, standing] as const] : [];
    });
    // After its work, a member needs some time to catch up.
    const behind = members.filter((each) => hasWaited && each !== next && !isUp(each));
    const why =
        whyNotStop(new Map(standings), { member: next.name }) ??
        behind.map(({ name }) => `${name} is not ready`).at(0);
    return why && printable(why);
}

function refuseIfUnsafe(situation: Situation, next: Member): void {
    const away = situation.members.filter((each) => each !== next && !isUp(each));
    const advice = `This says what to do: ${quorum(situation, "status")}`;
    // Several servers may hang at once.
    const way =
        ["down", "unready"].includes(next.state) && next.pod
            ? `Its server may still vote. If you are sure that it hangs: ${kubectl(situation, `delete pod ${podOf(next.name)}`)}`
            : advice;
    const hindrance = startOf(next) && hindranceOf(situation, next);
    const reason =
        (away.length > 0 &&
            `${away.map((each) => `${each.name} is not ready`).join(", ")}. ${way}`) ||
        (!next.pod && `it has no pod. ${advice}`) ||
        (hindrance && `${hindrance.what}. ${hindrance.remedy}`) ||
        (isUpdating(situation) && "a job of pulumi up runs. Try again when it has ended.");
    if (reason) throw new Failure(`${next.name} is not restarted: ${printable(reason)}`);
}
