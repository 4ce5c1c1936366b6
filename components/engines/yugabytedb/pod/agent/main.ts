// The agent beside each master and tserver.

import { runAgent } from "../../../../pod/agent/main";
import { NETWORK } from "../network";
import { agentVerbs } from "./verbs";

runAgent({ verbs: (member) => agentVerbs(member, NETWORK) });
