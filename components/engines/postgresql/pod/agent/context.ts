// What the parts of PostgreSQL's agent work with.

import type { Member } from "../../../../pod/agent/member";
import { Dcs } from "../dcs";
import { Members } from "../members";
import type { Network } from "../network";
import { type AgentPart, dataDirectoryOn } from "../plans";
import { Pooler } from "../pooler";
import { DataDirectory } from "./data-directory";
import { History } from "./history";
import { OwnServer } from "./own-server";

export function contextOf(member: Member<AgentPart>, network: Network) {
    const { pod, plan } = member;
    const data = new DataDirectory(
        pod,
        dataDirectoryOn(plan.disk),
        () => member.record.major || member.record.wantedMajor,
    );
    return {
        member,
        clock: pod.clock,
        network,
        data,
        history: new History(data),
        server: new OwnServer(network, plan.own.sockets),
        members: new Members(pod, network, member.name),
        dcs: new Dcs(pod),
        pooler: new Pooler(pod, network),
        /** When this replica was last seen to have replayed all WAL. */
        replay: { caughtUpAt: -Infinity },
    };
}

export type Context = Readonly<ReturnType<typeof contextOf>>;
