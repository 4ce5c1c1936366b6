// The agent's verbs for CockroachDB and KaiwuDB.
//
// Only `init` forms a cluster. Only the membership job calls it, and only while the record has no cluster. So a member with an empty disk
// never forms one: it starts, and waits until the others let it join.

import { awaitAdmission, checkOwner } from "../../../../pod/agent/admission";
import type { Member } from "../../../../pod/agent/member";
import type { AgentVerbs, TurnVerbs } from "../../../../pod/agent/verbs";
import type { Pod } from "../../../../pod/pod";
import { copyCertificates } from "../certificates";
import type { AgentSettings } from "../plans";
import { CatchingUp } from "./catching-up";
import { areReplicated, COUNT_SECONDS, type Get, overHttps, whyNotServing } from "./http";
import { observing } from "./observation";

/** The time limit for a change of the store's folder, in seconds. Removing a large store takes minutes. */
const STORE_SECONDS = 600;

/** There is no verb `stop`: SIGTERM, which follows the member's turn, drains the node. */
export function agentVerbs(member: Member<AgentSettings>, get = overHttps()): AgentVerbs {
    const { pod, plan } = member;
    const catchingUp = new CatchingUp(member, get);
    const onStore = async (...command: string[]) => {
        await (await pod.tools()).run([...command, plan.own.store], { seconds: STORE_SECONDS });
    };
    return {
        start: async () => {
            await checkOwner(member);
            const { record } = await awaitAdmission(member, {
                startsUnformed: true,
                emptyDisk: () => onStore("rm", "-rf"),
            });
            catchingUp.noteStart(record);
            await copyCertificates(await pod.tools());
            await onStore("mkdir", "-p");
            return plan.own.command;
        },
        observe: observing(member, get, catchingUp),
        turns: turnVerbs(pod, get),
    };
}

function turnVerbs(pod: Pod, get: Get): TurnVerbs {
    const hostOf = (member: string) => pod.hostOf(member);
    const ifServing = (member: string) =>
        whyNotServing(get, hostOf(member)).then(
            (why) => (why === undefined ? [member] : []),
            () => [],
        );
    return {
        takingPart: async (peers) => (await Promise.all(peers.map(ifServing))).flat(),
        isSpared: ({ members }) => areReplicated(get, members.map(hostOf)),
        settlingSeconds: COUNT_SECONDS,
    };
}
