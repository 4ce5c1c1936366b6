// Whether another release of Quorum has made the cluster. Pure.

import { formatOfReached, REACHED } from "../../components/pod/reached";
import type { Snapshot } from "./snapshot";
import type { Problem } from "./status";

/** `undefined` if the last completed update has stored this release's format, or if there was none. */
export function otherRelease({ reached }: Pick<Snapshot, "reached">): Problem | undefined {
    const format = reached ? formatOfReached(reached.data ?? {}) : REACHED.current;
    if (format < REACHED.current) {
        return {
            what: "The cluster was made by an older Quorum",
            remedy: "Follow the upgrade steps in CHANGELOG.md, and run pulumi up",
        };
    }
    if (format > REACHED.current) {
        return {
            what: "The cluster's state was written by a newer Quorum, so this command may misread it",
            remedy: "Use the command quorum of that release",
        };
    }
    return undefined;
}
