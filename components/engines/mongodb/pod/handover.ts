// Moves leadership to one member. replSetStepDown cannot name a successor, so the other secondaries are frozen: they call no election.

import { without } from "../../../pod/record";
import { waitFor } from "../../../pod/wait";
import { entryOf, healthyIn, lagOf } from "./answers";
import { CATCH_UP_SECONDS, type ReplicaSet } from "./replica-set";

/** Two heartbeats (heartbeatIntervalMillis, 2 s), with a margin. An election after a step-down takes less. */
const HEARTBEAT_SECONDS = 5;
/** Longer than a whole handover. If this program dies, the members can be elected again after this time. */
const FREEZE_SECONDS = 30;

/** Resolves to whether `successor` leads. Nothing is changed if it has no vote, is away, is behind, or is locked. */
export async function handOver(
    set: ReplicaSet,
    primary: string,
    successor: string,
): Promise<boolean> {
    const { clock, log } = set.pod;
    const isElectable = async () => {
        const hello = await set.helloIfAny(successor);
        return hello?.secondary === true && !hello.passive;
    };
    const leads = async () => (await set.helloIfAny(successor))?.isWritablePrimary;
    const freeze = (members: readonly string[], seconds: number) =>
        Promise.allSettled(members.map((member) => set.run(member, { replSetFreeze: seconds })));

    const status = await set.status(primary);
    const isNear = (lagOf(status, successor) ?? Infinity) < CATCH_UP_SECONDS;
    if (!isNear || !(await isElectable())) return false;
    if (await set.mayBeLocked(successor)) {
        log(
            `${successor} cannot lead: it is locked (db.fsyncUnlock() ends that), or does not answer`,
        );
        return false;
    }
    const others = without(healthyIn(status), primary, successor);
    log(`${primary} leads, and steps down for ${successor}`);
    try {
        // The successor is frozen, too, if it has just stepped down itself.
        await Promise.all([freeze([successor], 0), freeze(others, FREEZE_SECONDS)]);
        await awaitHeartbeats(set, primary, [successor, ...others]);
        // The successor may have begun to stop meanwhile.
        if (!(await isElectable()) || !(await set.stepDown(primary))) return false;
        return (await waitFor({ seconds: HEARTBEAT_SECONDS, every: 0.2, clock }, leads)) ?? false;
    } finally {
        await freeze(others, 0);
    }
}

/** The primary learns by heartbeats who is frozen. If it told a frozen member to take over, nobody would lead for 10 s. */
async function awaitHeartbeats(set: ReplicaSet, primary: string, members: readonly string[]) {
    const { date: frozenAt } = await set.status(primary);
    await waitFor({ seconds: HEARTBEAT_SECONDS, every: 0.25, clock: set.pod.clock }, async () => {
        const status = await set.status(primary);
        return members.every((each) => (entryOf(status, each)?.lastHeartbeat ?? 0) > frozenAt);
    });
}
