// PostgreSQL's agent.
//
//   node agent.js pooler-users FILE   writes PgBouncer's list of users, in the pooler's pod

import { writeFile } from "node:fs/promises";
import { runAgent } from "../../../../pod/agent/main";
import { networkOf } from "../network";
import { poolerUsers } from "../pooler";
import { agentVerbs } from "./verbs";

runAgent({
    verbs: (member) => agentVerbs(member, networkOf(member.pod)),
    commands: { "pooler-users": (pod, [file = ""]) => writeFile(file, poolerUsers(pod)) },
});
