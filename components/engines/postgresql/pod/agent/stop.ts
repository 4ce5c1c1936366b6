// The steps before the server's container stops. Its first process then stops the server (scripts/serve.sh).

import { closeIfRemoved } from "../../../../pod/agent/removal";
import type { AgentVerbs } from "../../../../pod/agent/verbs";
import { waitFor } from "../../../../pod/wait";
import type { Context } from "./context";
import { checkpoint, type Handover } from "./handover";
import { ROUTING_SECONDS } from "./server/rounds";

/** Kubernetes takes a pod that stops out of the Services. After so many seconds kube-proxy sends new reads to other members. */
const UNREADY_SECONDS = 2;

/** How long a replica of a database that is being removed waits for the primary's last checkpoint, in seconds. */
const PRIMARY_STOPS_SECONDS = 60;

const STREAM = "SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'";

export function stopVerbs(
    context: Context,
    handover: Handover,
): Pick<AgentVerbs, "prepareStop" | "stop"> {
    const { member, server, pooler, clock } = context;
    return {
        prepareStop: () => checkpoint(context),
        stop: async (why) => {
            if (why === "end" && (await closeIfRemoved(member))) {
                const hasAll = async () => (await server.rows(STREAM)).length === 0;
                await waitFor({ seconds: PRIMARY_STOPS_SECONDS, every: 0.2, clock }, hasAll);
                member.log(`${member.name} stops with all others`);
                return;
            }
            await drainReads(context);
            const hasLed = member.record.primary === member.name;
            if (!(await handover.request())) await pooler.pause("writes");
            // Until kube-proxy has the new address, clients are refused here. Their connections to a pod that is gone would hang.
            else if (hasLed) await clock.sleep(ROUTING_SECONDS);
        },
    };
}

/** Lets the pooler's reads on this server end. */
async function drainReads({ pooler, clock }: Context): Promise<void> {
    if (!(await pooler.exists())) return;
    await clock.sleep(UNREADY_SECONDS);
    await pooler.pause("reads");
    await pooler.resume("reads");
}
