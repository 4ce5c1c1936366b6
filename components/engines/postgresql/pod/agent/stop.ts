// The steps before the server's container stops.
//
// Patroni does the handover. On SIGTERM it stops a primary cleanly, makes sure that a replica has received all of its WAL, and releases the
// lock, which the best replica takes at once. A switchover by the REST API before that was slower (measured on three members: 3.3 to 7.1 s
// without writes, against 1.5 to 1.7 s): the replicas that are not the candidate pause for 2 s, and the old primary starts as a replica
// only to be stopped again.

import { podOf } from "../../../../plan/names";
import { closeIfRemoved } from "../../../../pod/agent/removal";
import type { AgentVerbs } from "../../../../pod/agent/verbs";
import { messageOf } from "../../../../pod/log";
import { CLEAR_SECONDS } from "../../../../pod/stops";
import { waitFor } from "../../../../pod/wait";
import type { Context } from "./context";

/**
 * The time limit of the checkpoint, which is part of the grace period. If a checkpoint takes longer, the stop of the server completes it.
 */
export const CHECKPOINT_SECONDS = 120;
/** The time limit of a second checkpoint, after the member has waited for others. */
const NEXT_CHECKPOINT_SECONDS = 30;
/** After a shorter wait, there is no second checkpoint. A wait for a schema change is longer, and leaves many changed pages. */
const SHORT_WAIT_SECONDS = CLEAR_SECONDS;
/** Kubernetes takes a pod that stops out of the Services. After so many seconds kube-proxy sends new reads to other members. */
const ROUTING_SECONDS = 2;
/**
 * How long a replica waits for the leader to stop, in seconds. The leader reads the record every 10 s, and its last checkpoint may take
 * long.
 */
const LEADER_STOPS_SECONDS = 60;
const PAUSE_ATTEMPTS = 5;

export function stopVerbs(context: Context): Pick<AgentVerbs, "prepareStop" | "stop"> {
    const { member, server, clock } = context;
    let checkpointedAt = Infinity;
    // A checkpoint writes changed pages to disk while the server still answers, so the stop is short.
    const checkpoint = async (seconds: number) => {
        await server
            .run(seconds, ["CHECKPOINT"])
            .catch((error: unknown) =>
                member.log(`no checkpoint before the stop: ${messageOf(error)}`),
            );
        checkpointedAt = clock.now();
    };
    return {
        prepareStop: () => checkpoint(CHECKPOINT_SECONDS),
        stop: async (why) => {
            if (why === "end") {
                if ((await closeIfRemoved(member)) && (await stopTogether(context))) return;
            } else if (clock.now() >= checkpointedAt + SHORT_WAIT_SECONDS) {
                await checkpoint(NEXT_CHECKPOINT_SECONDS);
            }
            await drainPooler(context);
        },
    };
}

/** Lets the pooler's transactions on this server end. Writes then wait for the next leader, which resumes them. */
export async function drainPooler({ pooler, server, clock }: Context): Promise<void> {
    if (!(await pooler.exists())) return;
    await clock.sleep(ROUTING_SECONDS);
    await pooler.pause("reads");
    await pooler.resume("reads");
    if (!(await server.isInRecovery())) await pooler.pause("writes");
}

/**
 * The stop of all members when the whole database is removed: no member is promoted, and all disks end with the same data. Resolves to
 * false if that cannot be done.
 *
 * Patroni is paused, so that no replica takes over and no server is started again. The leader's server stops first: PostgreSQL ends only
 * when each replica that streams has received the last record. Then the replicas stop.
 */
async function stopTogether(context: Context): Promise<boolean> {
    const { member, dcs, data, clock } = context;
    const self = podOf(member.name);
    if (!(await pausePatroni(context))) return false;
    // A leader releases the lock after its server has stopped. Without an answer, another member may still hold it.
    const readLock = () => dcs.read("leader").catch(() => undefined);
    await waitFor({ seconds: LEADER_STOPS_SECONDS, every: 0.5, clock }, async () => {
        const lock = await readLock();
        return lock?.version !== undefined && (!lock.leader || lock.leader === self);
    });
    await data.stopServer();
    // Patroni would release the lock in its next iteration, but ends before. The replicas would wait for a leader that has stopped.
    if ((await readLock())?.leader === self) await dcs.change("leader", { leader: null });
    member.log(`${member.name} has stopped with all others`);
    return true;
}

/** Members that stop together also pause Patroni at the same moment. All but one get a conflict then, and must ask again. */
async function pausePatroni({ member, members, clock }: Context): Promise<boolean> {
    for (let attempts = 1; ; attempts++) {
        try {
            await members.send(member.name, {
                method: "PATCH",
                path: "/config",
                body: { pause: true },
            });
            return true;
        } catch (error) {
            if (attempts === PAUSE_ATTEMPTS) {
                member.log(
                    `Patroni cannot be paused, so another member may take over: ${messageOf(error)}`,
                );
                return false;
            }
        }
        await clock.sleep(0.5);
    }
}
