// Planned interruptions of a running server: a handover, and a restart in place. The rounds do both. This file makes them short, and lets the
// pooler's transactions wait meanwhile.

import { messageOf } from "../../../../pod/log";
import { type ClusterRecord, without } from "../../../../pod/record";
import { waitFor } from "../../../../pod/wait";
import { leadershipOf } from "../leadership/record";
import type { Traffic } from "../pooler";
import type { Context } from "./context";
import { stop } from "./server/postmaster";
import { ROUTING_SECONDS } from "./server/rounds";

/** The time limit of a checkpoint, which is part of the grace period. If a checkpoint takes longer, the stop of the server completes it. */
export const CHECKPOINT_SECONDS = 120;

/** How long a prepared handover waits for its successor to confirm writes, and a paused pooler for the server, in seconds. */
const PATIENCE_SECONDS = 5;

/** The time limit of a whole handover before a stop, in seconds. */
const HANDOVER_SECONDS = 60;

/** Writes changed pages to disk while the server still answers, so that its stop is short. */
export const checkpoint = ({ member, server }: Context): Promise<void> =>
    server
        .run(CHECKPOINT_SECONDS, ["CHECKPOINT"])
        .catch((error: unknown) =>
            member.log(`no checkpoint before the stop: ${messageOf(error)}`),
        );

const awaitServer = ({ server, clock }: Context) =>
    waitFor({ seconds: PATIENCE_SECONDS, every: 0.05, clock }, () => server.answers());

/** Stops the server and does some work. The next round starts it again. */
export async function restartServer(context: Context, work: () => Promise<unknown>): Promise<void> {
    const { server, pooler, local, exclusively } = context;
    await checkpoint(context);
    const traffic: Traffic[] = (await server.isInRecovery()) ? ["reads"] : ["reads", "writes"];
    await pooler.pause(...traffic);
    try {
        await exclusively(() => stop(local).then(work));
    } finally {
        await awaitServer(context);
        await pooler.resume(...traffic);
    }
}

const requestIn = (record: ClusterRecord): string =>
    `${leadershipOf(record).term} ${record.successor}`;

export class Handover {
    private prepared: string | undefined;

    public constructor(private readonly context: Context) {}

    public isPrepared(record: ClusterRecord): boolean {
        return this.prepared === requestIn(record);
    }

    /** Asks for a handover to the best replica, and waits for its end. Resolves to whether this member has stopped leading. */
    public async request(): Promise<boolean> {
        const { member, members, clock } = this.context;
        const record = await member.readRecord();
        if (!this.leadsIn(record)) return true;
        const view = await members.view(record);
        const rank = (name: string) =>
            2 * Number(view.drawbackOf(name, record.slots) !== undefined) +
            Number(name !== record.preferred);
        const [successor] = without(record.members, ...record.full, ...record.draining)
            .filter((name) => view.confirms(name))
            .sort((one, other) => rank(one) - rank(other));
        if (successor === undefined) return false;
        await member.changeRecord((now) => (this.leadsIn(now) ? { successor } : {}));
        const hasEnded = async () => {
            const now = member.record.successor === "" ? await member.readRecord() : member.record;
            return !this.leadsIn(now) || now.successor === "";
        };
        await waitFor({ seconds: HANDOVER_SECONDS, every: 0.1, clock }, hasEnded);
        return !this.leadsIn(member.record);
    }

    /** Prepares a handover that the record asks for. The next primary resumes the pooler's writes. */
    public async round(): Promise<void> {
        const { context } = this;
        const { member, pooler, server, clock, exclusively } = context;
        const { record } = member;
        if (record.successor === "" || !this.leadsIn(record)) return;
        // The request was a change of the EndpointSlice too. After this time kube-proxy takes the new address at once.
        await Promise.all([checkpoint(context), clock.sleep(ROUTING_SECONDS)]);
        // A pod that stops has left the read Service.
        const reads: Traffic[] = member.isStopping ? [] : ["reads"];
        await pooler.pause("writes", ...reads);
        this.prepared = requestIn(record);
        const isOver = () => !this.leadsIn(member.record) || !this.isPrepared(member.record);
        await waitFor({ seconds: PATIENCE_SECONDS, every: 0.05, clock }, isOver);
        // A server that stops slowly is in a round now, and no longer answers afterwards.
        while (!isOver() && !(await exclusively(() => server.answers()))) await clock.sleep(0.1);
        this.prepared = undefined;
        if (this.leadsIn(member.record)) {
            await pooler.resume("writes", ...reads);
            member.log(
                `${member.name} goes on leading, because ${record.successor} does not confirm its writes`,
            );
            await member.changeRecord((now) =>
                requestIn(now) === requestIn(record) ? { successor: "" } : {},
            );
        } else if (reads.length > 0) {
            await awaitServer(context);
            await pooler.resume(...reads);
        }
    }

    private leadsIn(record: ClusterRecord): boolean {
        const { primary, votes } = leadershipOf(record);
        return primary === this.context.member.name && !votes;
    }
}
