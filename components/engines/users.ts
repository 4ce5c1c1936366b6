// The plan of the jobs for users and databases (pod/jobs/users.ts).

import type { JobFacts } from "../plan/facts";
import { databasesOf, usersOf } from "../plan/users";
import type { UsersPlan } from "../pod/plans";
import { jobContainers } from "./containers";
import type { ContainerPlan, Engine } from "./engine";

/** The containers of one of the two jobs, for an engine that has users. Both have the same plan. */
export function usersContainers(
    engine: Engine,
    facts: JobFacts,
    command: "users" | "user-passwords",
): [ContainerPlan, ...ContainerPlan[]] {
    const { spec } = facts;
    const plan: Omit<UsersPlan, "own"> = {
        timeout: spec.membershipTimeout,
        users: usersOf(spec).map(({ name, access, rights }) => ({ name, access, rights })),
        databases: databasesOf(spec),
        hasKine: spec.addons.includes("kine"),
    };
    const part = engine.choices.users!.job(facts);
    const [program, ...tools] = jobContainers(engine, facts, command, part, plan);
    return [{ ...program!, ...(plan.databases.length > 0 && { planIn: "users" }) }, ...tools];
}
