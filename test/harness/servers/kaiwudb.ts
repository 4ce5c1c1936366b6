// KaiwuDB's real server, for those who have it. KAIWUDB names a folder like /kaiwudb of the vendor's image, with bin/kwbase and lib. It
// takes the place of the simulator in that one's image.
import { kaiwudb } from "../../../sandbox/images/kaiwudb.js";
import type { ImageRecipe } from "../../../sandbox/images/recipe.js";

const FOLDER = process.env["KAIWUDB"];

export const NO_KAIWUDB = FOLDER ? undefined : "needs KaiwuDB's program: KAIWUDB=FOLDER";

const ZONES = "/quorum/zoneinfo";

/** The further mounts and variables of a container. */
export const realKaiwudbIn = (image: ImageRecipe) =>
    FOLDER && image === kaiwudb
        ? {
              mounts: { "/kaiwudb": FOLDER, [ZONES]: "/usr/share/zoneinfo" },
              env: { ZONEINFO: ZONES },
          }
        : undefined;
