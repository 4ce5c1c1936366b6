// Images of simulated databases: the simulator, bundled into one file, and etcd, on a root with Node.js that all simulators share.
// simulators/shared/index.ts says how to write a simulator.

import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { binary } from "../tools.js";
import type { DebianRoot, ImageRecipe } from "./recipe.js";
import { withRebuild } from "./recipe.js";
import { asEnv, vendorFacts, withBash } from "./vendor.js";

const SIMULATORS = join(dirname(dirname(fileURLToPath(import.meta.url))), "simulators");

const BUNDLE = "/usr/local/lib/simulator.mjs";

/** The user IDs in the vendors' images. Each gets a name, for shells. */
const USERS = [999, 1000, 10001].map(
    (id) =>
        `echo simulator${id}:x:${id}: >> "$1"/etc/group && ` +
        `echo simulator${id}:x:${id}:${id}::/tmp:/bin/bash >> "$1"/etc/passwd`,
);

/**
 * Node.js, and otherwise only what every vendor's image has: bash and coreutils, but no curl, openssl, Python or jq. Debian has no Node.js
 * 26, so it is the program of this machine. That must be a build from nodejs.org, as in the official image.
 */
export const NODE_ROOT: DebianRoot = {
    kind: "debian",
    suite: "sid",
    packages: ["libatomic1", "libstdc++6", "openssl"],
    before: USERS,
    after: [
        `cp "${process.execPath}" "$1"/usr/local/bin/node`,
        // With the version in the recipe, another Node.js builds the image again.
        `test "$(chroot "$1" /usr/local/bin/node --version)" = ${process.version}`,
        'rm -rf "$1"/usr/share/{doc,man,info,locale,lintian,bug,i18n,zoneinfo,perl}',
        'rm -rf "$1"/var/lib/apt "$1"/var/cache/* "$1"/var/log/*',
        'rm -rf "$1"/var/lib/dpkg/info',
        // Outside of PATH, because some vendors' images lack it.
        'mv "$1"/usr/bin/openssl "$1"/usr/local/lib/openssl',
    ],
};

/** The differences between simulators' images. */
export interface SimulatorImage {
    /** Folder below simulators/, with a main.ts. */
    readonly engine: string;
    /** Folders of other simulators that it uses. */
    readonly alsoOf?: readonly string[];
    /** Versions, each with a tag. The first is the engine's default, and also has a tag `-r1`, for upgrades of the image. */
    readonly versions: readonly string[];
    /**
     * Path in the image -> first arguments of main.ts. For example `/cockroach/cockroach` -> `["cockroach"]`: then
     * `/cockroach/cockroach init` runs main.ts with `cockroach init`.
     */
    readonly commands: Readonly<Record<string, readonly string[]>>;
    /** User ID in the vendor's image. */
    readonly user: number;
    readonly workingDirectory?: string;
}

/** The recipe of a simulator's image: `localhost/<engine>-simulator:<version>`. */
export function simulatorImage(image: SimulatorImage): ImageRecipe {
    const vendor = vendorFacts(image.engine);
    const config = (version: string) => ({
        User: `${image.user}:${image.user}`,
        Env: [
            ...asEnv(vendor.environment),
            // The only difference between two versions.
            `SIMULATED_VERSION=${version}`,
        ],
        ...(image.workingDirectory !== undefined && { WorkingDir: image.workingDirectory }),
        Labels: { "quorum.dev/simulator": image.engine },
    });
    const [first, ...others] = image.versions.map((version) => ({
        reference: `localhost/${image.engine}-simulator:${version}`,
        config: config(version),
    }));
    return {
        name: `${image.engine}-simulator`,
        tags: [...withRebuild(first!.reference, first!.config), ...others],
        root: {
            kind: "program",
            base: { ...NODE_ROOT, after: [...NODE_ROOT.after, ...withBash(vendor)] },
            entry: join(SIMULATORS, image.engine, "main.ts"),
            sources: sourcesHash(["shared", ...(image.alsoOf ?? []), image.engine]),
            bundle: BUNDLE,
            files: { "/usr/local/bin/etcd": binary("etcd") },
            scripts: Object.fromEntries(
                Object.entries(image.commands).map(([path, words]) => [
                    path,
                    `#!/bin/sh\nexec node ${BUNDLE} ${words.join(" ")} "$@"\n`,
                ]),
            ),
        },
        usually: 60,
    };
}

function sourcesHash(folders: readonly string[]): string {
    const hash = createHash("sha256");
    for (const folder of folders) {
        for (const file of readdirSync(join(SIMULATORS, folder)).sort()) {
            hash.update(file).update(readFileSync(join(SIMULATORS, folder, file)));
        }
    }
    return hash.digest("hex").slice(0, 16);
}
