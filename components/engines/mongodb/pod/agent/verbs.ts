// What the agent does with MongoDB. The members elect their primary themselves, so it has little to do between a start and a stop.

import { every } from "../../../../pod/agent/loops";
import type { AgentVerbs, Stop } from "../../../../pod/agent/verbs";
import { messageOf } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import { healthyIn, takesPart } from "../answers";
import { handOver } from "../handover";
import { standingOf } from "../standing";
import { reloadCertificates } from "./certificates";
import { continueForming } from "./forming";
import { observer } from "./observe";
import { obstacles } from "./obstacles";
import { restarter } from "./removed";
import type { Server } from "./server";
import { staleWatch } from "./stale";
import { start } from "./start";
import { reclaimVote } from "./vote";

/** The seconds between two looks for a duty, and between two steps while the cluster is formed. */
const DUTY_SECONDS = 5;
const FORMING_SECONDS = 0.5;

export function agentVerbs(server: Server): AgentVerbs {
    const { member, set } = server;
    return {
        start: () => start(server),
        observe: observer(server),
        obstacles: (seen) => obstacles(server, seen),
        connections: async () => {
            const { connections } = await set.run<{
                connections: Record<"current" | "available", number>;
            }>(member.name, { serverStatus: 1, metrics: 0, wiredTiger: 0, tcmalloc: 0, locks: 0 });
            const { current, available } = connections;
            return { used: current, limit: current + available };
        },
        turns: {
            takingPart: async (peers) => {
                const hellos = await Promise.all(peers.map((peer) => set.helloIfAny(peer)));
                return peers.filter((_, at) => takesPart(hellos[at]));
            },
            standing: (name) => standingOf(set, name),
        },
        hasStamps: true,
        stop: (why) => stepDown(server, why),
        run: () => {
            const restartIfRemoved = restarter(server);
            const copyIfStale = staleWatch(server);
            every(member.pod, 1, async () => (await continueForming(server)) && FORMING_SECONDS);
            every(member.pod, DUTY_SECONDS, async () => {
                const hello = await set.helloIfAny(member.name);
                await restartIfRemoved(hello);
                if (!hello) return;
                await copyIfStale(hello);
                await reclaimVote(server, hello);
                if (takesPart(hello)) await reloadCertificates(server);
            });
        },
    };
}

/**
 * A primary steps down, so that clients wait only for an election and not for a timeout. It hands over to the preferred member, which an
 * update restarts last. If no other member can take over, mongod stops all the same, and keeps every write.
 */
async function stepDown({ member, set }: Server, why: Stop): Promise<void> {
    const { name, record } = member;
    const leads = async () => (await set.hello(name)).isWritablePrimary;
    if (!(await leads())) return;
    const hasHandedOver = async (successor: string) => {
        await handOver(set, name, successor).catch((error: unknown) =>
            member.log(`${name} cannot hand over to ${successor}: ${messageOf(error)}`),
        );
        return !(await leads());
    };
    const hasPreferred = why === "restart" && ![name, ""].includes(record.preferred);
    if (hasPreferred && (await hasHandedOver(record.preferred))) return;
    const others = without(healthyIn(await set.status(name)), name);
    if (others.length === 0) return;
    // In an idle set a locked member has every write, so mongod might choose it.
    const areLocked = await Promise.all(others.map((other) => set.mayBeLocked(other)));
    const free = others.filter((_, at) => !areLocked[at]);
    for (const successor of areLocked.includes(true) ? free : []) {
        if (await hasHandedOver(successor)) return;
    }
    member.log(`${name} steps down`);
    await set.stepDown(name);
}
