// MySQL cannot keep users apart where a log is applied: on replicas, in restores and in migrations. The applier has the rights of all of
// them, and a user can make it read a statement in another way than the server that checked it (SECURITY.md).

import { allowance, allowedBy } from "../../specification/allowances";
import type { Problem } from "../../specification/problems";
import type { CompleteSpec } from "../../specification/spec";

/** Refuses users with different rights, until the stack says that they trust each other. */
export function trustProblems(spec: CompleteSpec): Problem[] {
    const { replicas, addons, origin, database, users = {}, allowChanges } = spec;
    if (replicas === 1 && !addons.includes("backup") && !origin?.server) return [];
    const [unequal] =
        Object.entries(users).find(
            ([, { access, rights }]) =>
                rights.length > 0 ||
                Object.keys(access).length !== 1 ||
                access[database] !== "owner",
        ) ?? [];
    const refusal = (who: string, path: string, value: unknown, what: string): Problem[] => {
        const reason =
            `${what}, and on MySQL's replicas and in its restores one user can gain the rights of all others (SECURITY.md). ` +
            `Use separate clusters. If they trust each other, keep this entry: quorum:allowChanges ["${allowance("trust", who)}"]`;
        return allowedBy("trust", allowChanges).includes(who) ? [] : [{ path, value, reason }];
    };
    return [
        ...(unequal === undefined
            ? []
            : refusal(
                  "users",
                  `users.${unequal}`,
                  users[unequal],
                  `has other rights than ${database}`,
              )),
        ...(addons.includes("kine")
            ? refusal("kine", "addons", addons, `Kine shares the cluster with the user ${database}`)
            : []),
    ];
}
