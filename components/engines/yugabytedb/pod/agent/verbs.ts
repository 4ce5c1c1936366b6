// The verbs of YugabyteDB's agent.

import { every } from "../../../../pod/agent/loops";
import type { Member } from "../../../../pod/agent/member";
import type { AgentVerbs, TurnVerbs } from "../../../../pod/agent/verbs";
import { CommandError } from "../../../../pod/runner";
import type { Network } from "../network";
import type { AgentPart } from "../plans";
import { Universe } from "../universe";
import { Observations } from "./observations";
import { awaitCommand, certificatesOf } from "./start";
import { CHECK_SECONDS, watchdog } from "./watchdog";

export function agentVerbs(member: Member<AgentPart>, network: Network): AgentVerbs {
    const universe = new Universe(member.pod, network, {
        masters: member.plan.own.masters,
        certificates: certificatesOf(member),
        // One look at the consoles and one tool fit into the time limit of a probe.
        seconds: { admin: 4, console: 3 },
    });
    const observations = new Observations(member, universe);
    return {
        start: () => {
            observations.forgetProcess();
            return awaitCommand(member, universe, network);
        },
        observe: () => observations.observe(),
        turns: turnVerbs(member.name, universe),
        run: () => {
            every(member.pod, CHECK_SECONDS, watchdog(member, universe));
        },
    };
}

/** A member that has restarted is ready when it has replayed its logs. Its copies may still lag, so a stop could take the second of three. */
/** The masters' refusal (src/yb/master/tablet_health_manager.cc). The sentence after this part differs between releases. */
const UNSAFE = /Illegal state.*Unable to check if nodes are safe to take down/;

function turnVerbs(name: string, universe: Universe): TurnVerbs {
    const checkSafety = async () => {
        const listed = await universe.find(name);
        if (listed) await universe.admin(["are_nodes_safe_to_take_down", listed.uuid]);
    };
    return {
        // Masters wait only for other masters: they have a tablet of their own, the catalogue.
        peers: ({ members }) => (universe.masters.includes(name) ? universe.masters : members),
        takingPart: (peers) => universe.running(peers),
        // Other errors are no reason to wait: the masters have no leader, or the release lacks the command (2025.1.0 to 2025.1.3).
        isSpared: () =>
            checkSafety().then(
                () => true,
                (error: unknown) =>
                    !(error instanceof CommandError) || !UNSAFE.test(error.errors + error.output),
            ),
    };
}
