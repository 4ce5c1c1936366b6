// What the program needs of an engine that is backed up by dumps. Each such engine has it in its own folder `pod/backup`.

import type { Cluster } from "../cluster";
import type { Code } from "../../owners";
import type { Runner } from "../../runner";
import type { Login } from "../store";
import type { DataKind, Reference } from "../task";
import type { Clock } from "../../wait";

/** One dump, and the cluster that makes, checks or loads it. */
export interface Dump {
    /** The pod's clock. */
    readonly clock: Clock;
    readonly runner: Pick<Runner, "run" | "start" | "file">;
    readonly cluster: Reference & DataKind & Pick<Cluster, "writeHost" | "passwords" | "authority">;
    /** The dump's folder on the scratch disk. The tool may make further folders beside it. */
    readonly folder: string;
    /** The dump's own folder in the store, for a database that writes there by itself. */
    readonly files: () => Promise<Login>;
}

export interface Dumper {
    /** Whether only the release that made a dump can load it, and later ones of its series. Default: the whole series can. */
    readonly needsOwnRelease?: true;

    /** Dumps all databases and users into an empty folder. The dump has every write that was acknowledged before the call. */
    readonly make: (dump: Dump) => Promise<void>;
    /** Checks a dump as far as the engine allows. Resolves to what was done, as a past participle: "restored on a private server". */
    readonly check: (dump: Dump) => Promise<string>;
    /** The code of other roles that {@link load} could run as the superuser. Left out if it runs none. */
    readonly code?: (dump: Dump) => Code[];
    /**
     * Loads a dump into a new cluster. Quorum's accounts and the application's user keep the new cluster's passwords. After an
     * interruption it is called again, and replaces what it has loaded. Resolves to a clause for each object that differs from the original's,
     * although all rows are loaded.
     */
    readonly load: (dump: Dump) => Promise<readonly string[]>;
}
