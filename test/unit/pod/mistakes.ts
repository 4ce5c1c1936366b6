// Mistakes that must not compile. The type check fails if one of them does.
import type { AgentVerbs } from "../../../components/pod/agent/verbs.js";
import type { Jobs, MembershipVerbs } from "../../../components/pod/jobs/verbs.js";
import type { Changes, ClusterRecord } from "../../../components/pod/record.js";

// @ts-expect-error -- a misspelt field is read
export const misread = (record: ClusterRecord): unknown => record.retird;
// @ts-expect-error -- a misspelt field is written
export const miswritten: Changes = { retird: [] };
// @ts-expect-error -- a list is no text
export const mistyped: Changes = { members: "a,b" };
// @ts-expect-error -- only Pulumi writes the plan
export const replanned: Changes = { plan: "0f1e" };

// @ts-expect-error -- a verb of the membership job is missing
export const membership = (verbs: Omit<MembershipVerbs, "isOut">): MembershipVerbs => verbs;
// @ts-expect-error -- a verb of the agent is missing
export const agent = (verbs: Omit<AgentVerbs, "observe">): AgentVerbs => verbs;
// @ts-expect-error -- a job is missing
export const jobs = (some: Omit<Jobs, "upgradeCheck">): Jobs => some;
