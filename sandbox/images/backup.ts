// The image of rclone, from Debian, in place of the default of quorum:rcloneImage. Pods copy its binary into the container of Node.js. The
// official binary is linked statically. Debian's needs the C library, which is the same in both images here.

import { SLIM } from "./debian.js";
import type { ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts, withoutLacking } from "./vendor.js";

export const RCLONE_IMAGE = "localhost/rclone:sid";

export const backup: ImageRecipe = {
    name: "backup",
    tags: [
        {
            reference: RCLONE_IMAGE,
            config: { Env: asEnv(vendorFacts("backup").environment), Entrypoint: ["rclone"] },
        },
    ],
    root: {
        kind: "debian",
        suite: "sid",
        packages: ["rclone", "ca-certificates"],
        before: [],
        after: [...SLIM, ...withoutLacking(vendorFacts("backup"))],
    },
    usually: 40,
};
