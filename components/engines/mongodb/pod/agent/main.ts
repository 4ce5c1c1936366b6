// The agent beside each MongoDB server.

import { runAgent } from "../../../../pod/agent/main";
import { markersIn } from "../../../../pod/agent/markers";
import { sender } from "../connections";
import { PRIVATE } from "../plans";
import { ReplicaSet } from "../replica-set";
import { trustedBy } from "./certificates";
import { loginVerbs } from "./logins";
import { agentVerbs } from "./verbs";

runAgent({
    verbs: (member) => {
        const { pod } = member;
        const files = markersIn(PRIVATE);
        const send = sender(pod, () => trustedBy(pod, files));
        return agentVerbs({ member, files, set: new ReplicaSet(pod, send) });
    },
    logins: loginVerbs,
});
