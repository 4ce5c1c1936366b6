// An image with `rclone serve s3`, which the vendor's rclone has and Debian's lacks. The steps of the public workflow keep their backups there.

import { installCommand } from "../conda.js";
import { SLIM } from "./debian.js";
import type { ImageRecipe } from "./recipe.js";

export const S3_SERVER_IMAGE = "localhost/s3-server:1";

export const s3Server: ImageRecipe = {
    name: "s3-server",
    tags: [{ reference: S3_SERVER_IMAGE, config: { Env: ["PATH=/opt/rclone/bin:/usr/bin:/bin"] } }],
    root: {
        kind: "debian",
        suite: "sid",
        packages: ["ca-certificates"],
        before: [],
        after: [installCommand('"$1"/opt/rclone', ["rclone=1.73.3"]).join(" "), ...SLIM],
    },
    usually: 40,
    isOnRequest: true,
    needsMicromamba: true,
};
