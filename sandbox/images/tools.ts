// The image from which pods take curl and openssl, in place of the default of quorum:toolsImage. Its Debian release differs from that of
// the databases' images, so that their C libraries differ, as they do outside of the sandbox.

import { SLIM } from "./debian.js";
import type { ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts } from "./vendor.js";

export const TOOLS_IMAGE = "localhost/tools:bookworm";

export const tools: ImageRecipe = {
    name: "tools",
    tags: [
        {
            reference: TOOLS_IMAGE,
            config: {
                Env: asEnv(vendorFacts("tools").environment),
                Cmd: ["bash"],
            },
        },
    ],
    root: {
        kind: "debian",
        suite: "bookworm",
        packages: ["curl", "openssl"],
        before: [],
        after: [
            ...SLIM,
            'rm -rf "$1"/usr/bin/perl* "$1"/usr/lib/*/perl-base "$1"/usr/share/perl5 "$1"/usr/share/zoneinfo',
        ],
    },
    usually: 40,
};
