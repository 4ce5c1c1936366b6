// What the agent does with MongoDB. The members elect their primary themselves, so it has little to do between a start and a stop.

import { every } from "../../../../pod/agent/loops";
import type { AgentVerbs, Stop } from "../../../../pod/agent/verbs";
import { messageOf } from "../../../../pod/log";
import { healthyIn, takesPart } from "../answers";
import { handOver } from "../handover";
import { reloadCertificates } from "./certificates";
import { continueForming } from "./forming";
import { observer } from "./observe";
import { obstacles } from "./obstacles";
import { restarter } from "./removed";
import type { Server } from "./server";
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
        turns: {
            takingPart: async (peers) => {
                const hellos = await Promise.all(peers.map((peer) => set.helloIfAny(peer)));
                return peers.filter((_, at) => takesPart(hellos[at]));
            },
        },
        stop: (why) => stepDown(server, why),
        run: () => {
            const restartIfRemoved = restarter(server);
            every(member.pod, 1, async () => (await continueForming(server)) && FORMING_SECONDS);
            every(member.pod, DUTY_SECONDS, async () => {
                const hello = await set.helloIfAny(member.name);
                await restartIfRemoved(hello);
                if (!hello) return;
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
    if (why === "restart" && ![name, ""].includes(record.preferred)) {
        await handOver(set, name, record.preferred).catch((error: unknown) =>
            member.log(`${name} cannot hand over to ${record.preferred}: ${messageOf(error)}`),
        );
        if (!(await leads())) return;
    }
    if (healthyIn(await set.status(name)).length < 2) return;
    member.log(`${name} steps down`);
    await set.stepDown(name);
}
