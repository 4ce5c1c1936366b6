// The image of rclone, from Debian, in place of the default of quorum:rcloneImage. Pods copy its binary into the container of Node.js. The
// official binary is linked statically. Debian's needs the C library, which is the same in both images here.

import { SLIM } from "./debian.js";
import type { ImageRecipe } from "./recipe.js";

export const RCLONE_IMAGE = "localhost/rclone:sid";

export const backup: ImageRecipe = {
    name: "backup",
    tags: [
        {
            reference: RCLONE_IMAGE,
            config: { Env: ["PATH=/usr/local/bin:/usr/bin:/bin"], Entrypoint: ["rclone"] },
        },
    ],
    root: {
        kind: "debian",
        suite: "sid",
        packages: ["rclone", "ca-certificates"],
        before: [],
        after: SLIM,
    },
    usually: 40,
};
