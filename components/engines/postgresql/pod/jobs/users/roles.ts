// The roles through which users get their access. Each database has one for each level, so a user's access is one membership.

import { type AccessLevel, OWN_PREFIX } from "../../../../../specification/rights";
import type { Pod } from "../../../../../pod/pod";

/** The application's database belongs to the application's user. */
export const roleOf = ({ cluster }: Pod, database: string, level: AccessLevel): string =>
    level === "owner" && database === cluster.database
        ? database
        : `${OWN_PREFIX}${database}_${level}`;
