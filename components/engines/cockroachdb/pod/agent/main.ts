// The agent beside each member of CockroachDB.

import { runAgent } from "../../../../pod/agent/main";
import { agentVerbs } from "./verbs";

runAgent({ verbs: agentVerbs });
