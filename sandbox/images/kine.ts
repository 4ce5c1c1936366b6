// The image of Kine, with the binary that the sandbox builds.

import { binary, toolVersion } from "../tools.js";
import { withRebuild, type ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts } from "./vendor.js";

export const kine: ImageRecipe = {
    name: "kine",
    tags: withRebuild(`localhost/kine:${toolVersion("kine")}`, {
        User: "65532:65532",
        Env: asEnv(vendorFacts("kine").environment),
        Entrypoint: ["/bin/kine"],
    }),
    root: {
        kind: "files",
        files: { "/bin/kine": binary("kine") },
        programs: ["busybox", "curl"],
        folders: ["/tmp", "/etc", "/proc", "/sys", "/dev", "/var", "/run"],
        links: { "/bin/sh": "busybox", "/bin/cp": "busybox" },
    },
    usually: 2,
};
