// The verbs of PostgreSQL's agent. Patroni runs the server and elects the leader. The agent decides when Patroni may start and promote, and
// does what Patroni does not.

import { fullDiskNews, spaceOf } from "../../../../pod/agent/disk";
import { every } from "../../../../pod/agent/loops";
import type { Member } from "../../../../pod/agent/member";
import type { AgentVerbs } from "../../../../pod/agent/verbs";
import { messageOf } from "../../../../pod/log";
import { within } from "../../../../pod/wait";
import type { Network } from "../network";
import type { AgentPart } from "../plans";
import { standingAt, standingOf } from "../standing";
import { reloadIfChanged } from "./configuration";
import { type Context, contextOf } from "./context";
import { StartWatch } from "./copy-again";
import { Follower } from "./follower";
import { Leader, LEADER_SECONDS } from "./leader";
import { observe } from "./observe";
import { obstacles } from "./obstacles";
import { whyNotPromoted } from "./promotion";
import { completeForming, start } from "./start";
import { stopVerbs } from "./stop";
import { Upgrades } from "./upgrade";
import { type Term, WriteAddress } from "./write-address";

/** The seconds between two looks at the record. A planned handover waits until all members have read which one is preferred. */
const RECORD_SECONDS = 4;
/** The time limit of the question for the disk's free space, in seconds. */
const DISK_SECONDS = 5;
/** How long a refused promotion is reported, in seconds. Patroni tries again after 20 s. */
const REFUSAL_SECONDS = 60;

/** The reserved connections are not for the application. */
const CONNECTIONS = `SELECT count(*)::int AS used, current_setting('max_connections')::int
    - current_setting('superuser_reserved_connections')::int - current_setting('reserved_connections')::int AS "limit"
    FROM pg_stat_activity WHERE backend_type = 'client backend'`;

export function agentVerbs(member: Member<AgentPart>, network: Network): AgentVerbs {
    const context = contextOf(member, network);
    const { clock, members } = context;
    const address = new WriteAddress(context);
    const upgrades = new Upgrades(context);
    let refusedAt = -Infinity;
    return {
        start: () => {
            address.roleChanged(undefined);
            return start(context, upgrades);
        },
        observe: () => observe(context, clock.now() < refusedAt + REFUSAL_SECONDS),
        obstacles: (seen) => obstacles(context, seen),
        connections: () => context.server.row(CONNECTIONS),
        turns: {
            takingPart: async (_, record) => (await members.view(record)).takingPart,
            standing: (name) =>
                name === member.name ? standingOf(context.server) : standingAt(members)(name),
        },
        hasStamps: true,
        ...stopVerbs(context),
        run: () => {
            void address.run();
            runAsMember(context, address);
            runAsLeader(context, address);
            every(member.pod, 1, () => upgrades.round(address.term));
        },
        hooks: {
            bootstrap: () => completeForming(context),
            promote: async () => {
                const refusal = await whyNotPromoted(context);
                // During a major upgrade a refusal is no problem to report.
                if (refusal === "votes") refusedAt = clock.now();
                return refusal === undefined;
            },
            // Patroni's on_start and on_role_change, with the arguments ACTION ROLE SCOPE.
            role: ([, role]) => {
                address.roleChanged(role === "primary" ? "primary" : "replica");
                return Promise.resolve(true);
            },
        },
    };
}

function runAsMember(context: Context, address: WriteAddress): void {
    const { member } = context;
    const isReplica = () => address.role === "replica";
    const watch = new StartWatch(context);
    let follower: Follower | undefined;
    every(member.pod, RECORD_SECONDS, async (say) => {
        follower = isReplica() ? (follower ?? new Follower(context, isReplica)) : undefined;
        if (member.waiting) return;
        const failed = (error: unknown) => say(messageOf(error));
        const record = await member.readRecord();
        await reloadIfChanged(context, record).catch(failed);
        if (address.role !== undefined) await noteDisk(member).catch(failed);
        await follower?.round(record).catch(failed);
        await watch.round(record);
    });
}

/** Keeps the record's list of members with a full disk true. They must not lead. */
async function noteDisk(member: Member): Promise<void> {
    const space = await within(DISK_SECONDS, spaceOf(member.plan.disk));
    const { record } = member;
    const news = fullDiskNews(record, member.name, space);
    if (!news) return;
    await member.writeRecord(record, news.changes);
    member.log(news.text);
}

function runAsLeader(context: Context, address: WriteAddress): void {
    const { member } = context;
    let last: { readonly term: Term; readonly leader: Leader } | undefined;
    every(member.pod, 1, async (say) => {
        const { term } = address;
        if (!term) return undefined;
        if (last?.term !== term) last = { term, leader: new Leader(context) };
        await last.leader.round(await member.readRecord(), say);
        return LEADER_SECONDS;
    });
}
