// PostgreSQL's agent.

import { runAgent } from "../../../../pod/agent/main";
import { networkOf } from "../network";
import { loginVerbs } from "./logins";
import { agentVerbs } from "./verbs";

runAgent({ verbs: (member) => agentVerbs(member, networkOf(member.pod)), logins: loginVerbs });
