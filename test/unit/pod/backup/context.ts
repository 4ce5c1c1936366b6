// The context of the backup program in a scene's pod.
import type { DatabaseContext } from "../../../../components/pod/backup/context.js";
import { LOCAL_FILES } from "../../../../components/pod/backup/files.js";
import { timeOn } from "../../../../components/pod/backup/time.js";
import type { Scene } from "../scene.js";

/** `parts` has whatever else the test needs. */
export const contextOf = (
    { pod }: Scene,
    parts: Partial<Record<keyof DatabaseContext, unknown>> = {},
) =>
    ({
        pod,
        task: { cluster: pod.cluster },
        now: () => timeOn(pod.clock),
        files: LOCAL_FILES,
        ...parts,
    }) as DatabaseContext;
