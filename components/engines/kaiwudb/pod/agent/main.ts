// The agent beside each member of KaiwuDB.

import { runAgent } from "../../../../pod/agent/main";
import { agentVerbs } from "../../../cockroachdb/pod/agent/verbs";

runAgent({ verbs: agentVerbs });
