// The files that a cluster's pods mount, and the hashes that decide whether an update restarts a member.

import type { JobFacts } from "../plan/facts";
import type { Member } from "../plan/topology";
import { hashOf } from "../engines/bundle";
import type { ContainerPlan, Engine } from "../engines/engine";
import { type FileSets, fileSetsOf } from "../engines/files";
import { podTemplate } from "./member-pod";

export interface Files {
    readonly sets: FileSets;
    /** Member -> hash of its pod. Another value restarts that member. */
    readonly pods: Readonly<Record<string, string>>;
    /**
     * Hash of one pod of each role. Another value restarts the members, and runs the check before that. It stays the same when members join
     * or leave, or when another member leads.
     */
    readonly roles: string;
}

/** Hash of a pod or of a job's plan, for annotations. */
export const planHash = (plan: unknown): string => hashOf(JSON.stringify(plan)).slice(0, 16);

/** Hash of what the program of a job gets: its variables and its plan. */
export const inputHash = ([program]: readonly ContainerPlan[]): string =>
    planHash([program!.env, program!.plan]);

/** An example of a member, for the hash of a role's pods. */
const ANY_MEMBER = { name: "member", zone: "zone", index: 0, id: 1 };

export function filesOf(engine: Engine, facts: JobFacts): Files {
    const sets = fileSetsOf(engine, facts);
    const templateOf = (member: Member) => podTemplate({ engine, facts, files: { sets }, member });
    return {
        sets,
        pods: Object.fromEntries(
            facts.members.map((each) => [each.name, planHash(templateOf(each))]),
        ),
        roles: planHash(engine.roles.map(({ name: role }) => templateOf({ ...ANY_MEMBER, role }))),
    };
}
