// A server outside of Quorum whose database is brought along (`origin.server`), and what an engine must know to do that.

import type { Cluster } from "./cluster";
import type { Opened } from "./database";
import { readSecret } from "./kubernetes";
import { Refused } from "./log";
import type { ServerOrigin, Task } from "./task";

export interface Source extends Pick<
    ServerOrigin,
    "host" | "port" | "tls" | "cutover" | "memberIds"
> {
    readonly username: string;
    readonly password: string;
    /** The name of what Quorum creates on the source, if the engine needs something there. */
    readonly label: string;
}

export async function sourceOf({ cluster, origin }: Task): Promise<Source> {
    const { secret, ...server } = origin as ServerOrigin;
    const { username, password } = await readSecret(secret);
    if (!username || !password) {
        throw new Refused(
            `Secret ${secret.namespace}/${secret.name} needs the keys username and password`,
        );
    }
    // `echo` leaves a line break in a Secret.
    const [user, word] = [username, password].map((value) => value.replace(/\r?\n$/, ""));
    const label = `quorum_${cluster.namespace}_${cluster.name}`.replaceAll("-", "_").slice(0, 63);
    return { ...server, username: user!, password: word!, label };
}

/** Refuses a source with everything that stands in the way. Each obstacle is a clause with its remedy. */
export function refuseObstacles(
    { host }: Source,
    found: readonly (string | false | undefined)[],
): void {
    const obstacles = found.filter((obstacle) => typeof obstacle === "string");
    if (obstacles.length === 0) return;
    const numbered = obstacles.map((obstacle, at) => `(${at + 1}) ${obstacle}`);
    throw new Refused(`nothing was copied from ${host}, because ${numbered.join("; ")}`);
}

/** The most names that a message lists. Kubernetes passes on only the last 2048 bytes of a job's log. */
const MOST_NAMES = 5;

/** An obstacle that names objects; `undefined` if there are none. */
export function about(
    names: readonly string[],
    text: (list: string) => string,
): string | undefined {
    const more = names.length > MOST_NAMES ? ` and ${names.length - MOST_NAMES} more` : "";
    return names.length === 0 ? undefined : text(names.slice(0, MOST_NAMES).join(", ") + more);
}

/** The state of the replication from a source. */
export interface Following {
    /** How far the cluster is behind, with a unit; `undefined` when it has everything. */
    readonly lag: string | undefined;
    /** Whether the source is set to refuse writes. */
    readonly isClosed: boolean;
    /** What must be done before the cutover, as a clause; `undefined` when nothing is left. */
    readonly blocker: string | undefined;
}

export interface Migration {
    /**
     * Copies the application's database and the accounts into a new data directory.
     *
     * @throws Refused before anything is copied.
     */
    readonly copy: (
        source: Source,
        data: string,
        passwordOf: (account: string) => string,
    ) => Promise<Opened>;
    /** Keeps the replication running. Resolves to `undefined` after the cutover. */
    readonly follow: (source: Source, cluster: Cluster) => Promise<Following | undefined>;
    /** Ends the replication. After an interruption it may be called again. */
    readonly cutOver: (source: Source, cluster: Cluster) => Promise<void>;
}
