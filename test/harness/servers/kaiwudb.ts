// KaiwuDB's real server, for those who have it. KAIWUDB names a folder like /kaiwudb of the vendor's image, with bin/kwbase and lib. It
// takes the place of the simulator in that one's image.
import { kaiwudb } from "../../../sandbox/images/kaiwudb.js";
import type { ContainerPlan } from "./container.js";

const FOLDER = process.env["KAIWUDB"];

export const NO_KAIWUDB = FOLDER ? undefined : "needs KaiwuDB's program: KAIWUDB=FOLDER";

const ZONES = "/quorum/zoneinfo";

export const withRealKaiwudb = (plan: ContainerPlan): ContainerPlan =>
    FOLDER && plan.image === kaiwudb
        ? {
              ...plan,
              mounts: { ...plan.mounts, "/kaiwudb": FOLDER, [ZONES]: "/usr/share/zoneinfo" },
              env: { ...plan.env, ZONEINFO: ZONES },
          }
        : plan;
