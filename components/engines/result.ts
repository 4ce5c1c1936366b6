// The plan of the last job of an update (pod/jobs/result.ts).

import { at } from "../specification/input";
import type { JobFacts } from "../plan/facts";
import { mainDatabase, usersOf } from "../plan/users";
import type { ResultPlan } from "../pod/plans";
import { jobContainers } from "./containers";
import type { ContainerPlan, Engine } from "./engine";

/** The settings as the engine's membership job gets them. */
export const settingsOf = (engine: Engine, facts: JobFacts): unknown =>
    Object.keys(facts.spec.settings ?? {}).length > 0 || facts.spec.logicalDecoding
        ? (at(engine.membership(facts).own, ["settings"]) ?? facts.spec.settings)
        : undefined;

/** The containers of the job, for an engine that has users. */
export function resultContainers(
    engine: Engine,
    facts: JobFacts,
    managesUsers: boolean,
): ContainerPlan[] {
    const { spec } = facts;
    const isOpen = spec.origin?.server === undefined;
    // The pooler takes the passwords of all users together, so one stands for the others.
    const user = usersOf(spec).find(mainDatabase);
    const pooled = {
        [spec.database]: spec.database,
        ...(user && { [user.name]: mainDatabase(user)! }),
    };
    const plan: Omit<ResultPlan, "own"> = {
        timeout: spec.membershipTimeout,
        settings: settingsOf(engine, facts),
        managesUsers,
        hasUsers: usersOf(spec).length > 0,
        isOpen,
        pooled: spec.pooler && isOpen ? pooled : {},
    };
    return jobContainers(engine, facts, "result", engine.choices.users!.job(facts), plan);
}
