// The code that the model runs. The test also bundles this file with one changed line.
export { awaitAdmission } from "../../../../components/pod/agent/admission.js";
export { Member } from "../../../../components/pod/agent/member.js";
export { awaitTurn } from "../../../../components/pod/agent/turns.js";
export { Job } from "../../../../components/pod/jobs/job.js";
export { runMembership } from "../../../../components/pod/jobs/procedure.js";
export { Pod } from "../../../../components/pod/pod.js";
