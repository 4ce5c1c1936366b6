// MySQL cannot keep users apart where a log is applied: on replicas, in restores and in migrations. The applier has the rights of all of
// them, and a user can make it read a statement in another way than the server that checked it (SECURITY.md).

import { allowance, allowedBy } from "../../specification/allowances";
import type { Problem } from "../../specification/problems";
import { compareSeries, seriesOf } from "../../specification/series";
import type { CompleteSpec } from "../../specification/spec";

const SHARED =
    "and on MySQL's replicas and in its restores one user can gain the rights of all others (SECURITY.md). Use separate clusters. If they trust each other";
const UNLIMITED =
    "lets every user gain all rights on replicas and in restores (SECURITY.md). Use MySQL 9.7 or newer. If you trust your users with the server";

/** Whether replicas and restores apply the log with few privileges (pod/applier.ts). */
const hasLimitedApplier = ({ version, settings }: CompleteSpec): boolean =>
    compareSeries(seriesOf(version), "9.7") >= 0 ||
    /^(on|1|true)$/i.test(settings?.["partial_revokes"] ?? "");

/** Refuses users that could gain rights, until the stack says that they are trusted with these. */
export function trustProblems(spec: CompleteSpec): Problem[] {
    const { replicas, addons, origin, database, version, users = {}, allowChanges } = spec;
    if (replicas === 1 && !addons.includes("backup") && !origin?.server) return [];
    const [unequal] =
        Object.entries(users).find(
            ([, { access, rights }]) =>
                rights.length > 0 ||
                Object.keys(access).length !== 1 ||
                access[database] !== "owner",
        ) ?? [];
    const refusal = (who: string, path: string, value: unknown, why: string): Problem[] => {
        const reason = `${why}, keep this entry: quorum:allowChanges ["${allowance("trust", who)}"]`;
        return allowedBy("trust", allowChanges).includes(who) ? [] : [{ path, value, reason }];
    };
    return [
        ...(unequal === undefined
            ? []
            : refusal(
                  "users",
                  `users.${unequal}`,
                  users[unequal],
                  `has other rights than ${database}, ${SHARED}`,
              )),
        ...(addons.includes("kine")
            ? refusal(
                  "kine",
                  "addons",
                  addons,
                  `Kine shares the cluster with the user ${database}, ${SHARED}`,
              )
            : []),
        ...(hasLimitedApplier(spec) ? [] : refusal("server", "version", version, UNLIMITED)),
    ];
}
