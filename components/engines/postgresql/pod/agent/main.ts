// PostgreSQL's agent, and one further command:
//
//   node agent.js rebuild   lets this replica copy the primary's data again

import { openMember, runAgent } from "../../../../pod/agent/main";
import { Refused } from "../../../../pod/log";
import type { Pod } from "../../../../pod/pod";
import { writeShared } from "../../../../pod/shared-files";
import { NETWORK } from "../network";
import type { AgentPart } from "../plans";
import { loginVerbs } from "./logins";
import { copyRequestIn } from "./server/local";
import { agentVerbs } from "./verbs";

async function rebuild(pod: Pod): Promise<void> {
    const member = openMember<AgentPart>(pod);
    const { primary, address } = await member.readRecord();
    if (primary === member.name)
        throw new Refused(
            `${primary} is the primary. Let another member lead first (quorum:primary)`,
        );
    if (address === "")
        throw new Refused(
            "no primary takes writes, so there is no data to copy. quorum status says why",
        );
    writeShared(copyRequestIn(member.plan.own.home), "");
    console.log(
        `${member.name} copies the data of ${primary} again. It keeps its own for as long as a failover could need it.`,
    );
}

runAgent({
    verbs: (member) => agentVerbs(member, NETWORK),
    logins: loginVerbs,
    commands: { rebuild },
});
