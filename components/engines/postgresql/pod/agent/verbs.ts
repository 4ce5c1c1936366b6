// The verbs of PostgreSQL's agent, and its loops. ../leadership/README.md says how the agents choose the primary.

import { DISK_SECONDS, fullDiskNews, spaceOf } from "../../../../pod/agent/disk";
import { every } from "../../../../pod/agent/loops";
import type { Member } from "../../../../pod/agent/member";
import type { AgentVerbs } from "../../../../pod/agent/verbs";
import { within } from "../../../../pod/wait";
import type { Network } from "../network";
import type { AgentPart } from "../plans";
import { standingAt, standingOf } from "../standing";
import { type Context, contextOf } from "./context";
import { Handover, restartServer } from "./handover";
import { Leader } from "./leader";
import { observe } from "./observe";
import { obstacles } from "./obstacles";
import { Passwords } from "./passwords";
import { SLOT_SECONDS, tendSlots } from "./slots";
import { start } from "./start";
import { stopVerbs } from "./stop";
import { LOOK_SECONDS, StuckWatch } from "./stuck";
import { Supervisor } from "./supervisor";
import { Upgrades } from "./upgrade";

/** The pause of loops that only look at what the rounds have read, in seconds. */
const GLANCE_SECONDS = 0.25;

/** The seconds between two looks at the disk's free space. */
const SPACE_SECONDS = 4;

/** The reserved connections are not for the application. */
const CONNECTIONS = `SELECT count(*)::int AS used, current_setting('max_connections')::int
    - current_setting('superuser_reserved_connections')::int - current_setting('reserved_connections')::int AS "limit"
    FROM pg_stat_activity WHERE backend_type = 'client backend'`;

export function agentVerbs(member: Member<AgentPart>, network: Network): AgentVerbs {
    const context = contextOf(member, network);
    const { members } = context;
    const [upgrades, handover] = [new Upgrades(context), new Handover(context)];
    const supervisor = new Supervisor(context, upgrades, handover);
    return {
        start: () => start(context, upgrades),
        observe: () => observe(context, supervisor.hasFailedToStart),
        obstacles: (seen) => obstacles(context, seen),
        connections: () => context.server.row(CONNECTIONS),
        turns: {
            takingPart: async (_, record) => (await members.view(record)).takingPart,
            standing: (name) =>
                name === member.name ? standingOf(context.server) : standingAt(members)(name),
        },
        hasStamps: true,
        ...stopVerbs(context, handover),
        run: () => {
            const { pod } = member;
            const stuck = new StuckWatch(context, () => supervisor.hasFailedToStart);
            const whileDeciding = (seconds: number, round: Parameters<typeof every>[2]) =>
                every(
                    pod,
                    seconds,
                    async (say) => context.rounds.seen?.state && (await round(say)),
                );
            every(pod, GLANCE_SECONDS, (say) => supervisor.next(say));
            every(pod, 1, () => upgrades.round(supervisor.leading));
            whileDeciding(GLANCE_SECONDS, () =>
                handover.round().then(() => restartIfAsked(context)),
            );
            whileDeciding(SLOT_SECONDS, () => tendSlots(context));
            whileDeciding(SPACE_SECONDS, () => noteDisk(member));
            whileDeciding(LOOK_SECONDS, () => stuck.round());
            const passwords = new Passwords(context);
            whileDeciding(1, () => passwords.round());
            const leaders = new WeakMap<object, Leader>();
            whileDeciding(GLANCE_SECONDS, async (say) => {
                const { leading } = supervisor;
                if (leading)
                    await leaders
                        .getOrInsertComputed(leading, () => new Leader(context, handover))
                        .round(say);
            });
        },
    };
}

async function restartIfAsked(context: Context): Promise<void> {
    const { member } = context;
    if (member.record.restart !== member.name) return;
    member.log(`${member.name} restarts its server for a setting`);
    await restartServer(context, () => Promise.resolve());
    await member.changeRecord(({ restart }) => (restart === member.name ? { restart: "" } : {}));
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
