// Where Quorum's own files are. It reads the pods' scripts at run time, and `@quorum-db/quorum/automation` runs the program beside them.

import { dirname, join, resolve } from "path";
import { Refusal } from "./specification/refusal";

/**
 * The folder with Quorum's program and components.
 *
 * @throws Refusal if a bundler has moved this code. The files around a bundle belong to another program.
 */
export function installedFolder(): string {
    const folder = resolve(dirname(__filename), "..");
    if (resolve(__filename).replace(/\.[jt]s$/, "") !== join(folder, "components", "installed")) {
        throw new Refusal(
            `Quorum cannot run from a bundle (${__filename}), because it reads files of its package. Keep it out of the bundle, and install it beside it: for example esbuild --external:@quorum-db/quorum.`,
        );
    }
    return folder;
}
