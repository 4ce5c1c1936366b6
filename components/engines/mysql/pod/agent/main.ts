// The agent of MySQL. It has two commands beside those of every agent:
//
//   node agent.js copy-anew    requests a new copy of this member's data
//   node agent.js keep-data    takes that request back

import { openMember, runAgent } from "../../../../pod/agent/main";
import { Refused } from "../../../../pod/log";
import type { Pod } from "../../../../pod/pod";
import { NETWORK } from "../connection";
import { copyAnew, keepData } from "./commands";
import { loginVerbs } from "./logins";
import { OwnServer } from "./own-server";
import { agentVerbs } from "./verbs";

const command = (work: (own: OwnServer) => Promise<string>) => async (pod: Pod, args: string[]) => {
    if (args.length > 0) throw new Refused("the command has no arguments");
    console.log(await work(new OwnServer(openMember(pod), NETWORK)));
};

runAgent({
    verbs: (member) => agentVerbs(new OwnServer(member, NETWORK)),
    logins: loginVerbs,
    commands: { "copy-anew": command(copyAnew), "keep-data": command(keepData) },
});
