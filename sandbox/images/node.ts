// The image of Node.js, in place of the official image `node`, for Quorum's agents and jobs, and for clients that must run in a pod.

import type { ImageRecipe } from "./recipe.js";
import { NODE_ROOT } from "./simulator.js";
import { asEnv, vendorFacts } from "./vendor.js";

export const NODE_IMAGE = "localhost/node:26";

export const node: ImageRecipe = {
    name: "node",
    tags: [
        {
            reference: NODE_IMAGE,
            config: { Env: asEnv(vendorFacts("node").environment), Cmd: ["node"] },
        },
    ],
    root: NODE_ROOT,
    usually: 60,
};
