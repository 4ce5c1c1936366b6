// The server outside of Quorum whose database is brought along (`origin.server`): its login, and refusals of it.

import { Refused } from "../../log";
import type { ServerOrigin } from "../task";

export interface Source extends Omit<ServerOrigin, "from" | "secret" | "cutover"> {
    readonly username: string;
    readonly password: string;
    /** The certificate of the CA by which the server is verified. Left out if `tls` does not verify it. */
    readonly authority?: string | undefined;
    /** The name of what Quorum creates on the old server. No other cluster has it, also not one of the same name. */
    readonly label: string;
}

/** Refuses a source with everything that stands in the way. Each obstacle is a clause with its remedy. */
export function refuseObstacles(
    { host }: Source,
    found: readonly (string | false | undefined)[],
): void {
    const obstacles = found.filter((obstacle) => typeof obstacle === "string");
    if (obstacles.length === 0) return;
    throw new Refused(`nothing was copied from ${host}, because ${numbered(obstacles)}`);
}

export const numbered = (clauses: readonly string[]): string =>
    clauses.map((clause, at) => `(${at + 1}) ${clause}`).join("; ");

/** The most names that a message lists. Kubernetes passes on only the last 2048 bytes of a job's log. */
export const MOST_NAMES = 5;

/** An obstacle that names objects; `undefined` if there are none. */
export function about(
    names: readonly string[],
    text: (list: string) => string,
): string | undefined {
    const more = names.length > MOST_NAMES ? ` and ${names.length - MOST_NAMES} more` : "";
    return names.length === 0 ? undefined : text(names.slice(0, MOST_NAMES).join(", ") + more);
}
