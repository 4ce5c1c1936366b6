// What the parts of PostgreSQL's agent work with.

import type { Member } from "../../../../pod/agent/member";
import { union } from "../../../../pod/record";
import { serially } from "../../../../pod/wait";
import { leadershipOf } from "../leadership/record";
import { Members } from "../members";
import type { Network } from "../network";
import { type AgentPart, dataDirectoryOn, FILES } from "../plans";
import { Pooler } from "../pooler";
import { conninfoOf, settingsOf } from "./configuration";
import { DataDirectory } from "./data-directory";
import { OwnServer } from "./own-server";
import { Peers } from "./peers";
import type { Local } from "./server/local";
import { Rounds } from "./server/rounds";

export function contextOf(member: Member<AgentPart>, network: Network) {
    const { pod, plan, name } = member;
    const dataBy = (tools: typeof pod.tools) =>
        new DataDirectory(
            { tools },
            dataDirectoryOn(plan.disk),
            () => member.record.major || member.record.wantedMajor,
        );
    const [server, peers] = [new OwnServer(network, plan.own.sockets), new Peers(member, network)];
    const local: Local = {
        ...{ name, clock: pod.clock, log: pod.log, server, home: plan.own.home },
        // A round may outlast its container. It must start no server in the next one, before that is admitted.
        data: dataBy(async () => {
            const tools = await pod.tools();
            if (!member.isStarted) throw new Error("the server's container has ended");
            return tools;
        }),
        access: `${pod.paths.configuration}/${FILES.access}`,
        settings: () => settingsOf(member),
        members: () => union(member.record.members, member.record.planned),
        conninfo: (other, user) => conninfoOf(member, other, user),
        ask: (other, text) => peers.ask(other, text),
        hears: (other) => peers.hears(other),
        hasEnded: (term) => {
            const leadership = leadershipOf(member.record);
            return leadership.term > term || leadership.votes !== undefined;
        },
    };
    return {
        ...{ member, clock: pod.clock, network, server, local },
        data: dataBy(pod.tools),
        rounds: new Rounds(local),
        /** Runs work between two rounds. */
        exclusively: serially(),
        members: new Members(pod, network),
        pooler: new Pooler(pod, network),
        /** When this replica was last seen to have replayed all WAL. */
        replay: { caughtUpAt: -Infinity },
    };
}

export type Context = Readonly<ReturnType<typeof contextOf>>;
