// The image of Node.js, in place of the official image `node`, for MySQL's agents and for clients that must run in a pod.

import type { ImageRecipe } from "./recipe.js";
import { NODE_ROOT } from "./simulator.js";

export const NODE_IMAGE = "localhost/node:sid";

export const node: ImageRecipe = {
    name: "node",
    tags: [
        {
            reference: NODE_IMAGE,
            config: { Env: ["PATH=/usr/local/bin:/usr/bin:/bin"], Cmd: ["node"] },
        },
    ],
    root: NODE_ROOT,
    usually: 60,
};
