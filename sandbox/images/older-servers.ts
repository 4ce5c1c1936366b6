// Older releases of PostgreSQL and MySQL, from which tests bring databases along. Debian has none of them, so they are conda-forge's
// builds. The image needs micromamba on the machine, so it is built only when it is asked for.

import { installCommand } from "../conda.js";
import { databaseRoot } from "./debian.js";
import type { ImageRecipe } from "./recipe.js";

export const OLDER_SERVERS_IMAGE = "localhost/older-servers:1";

/** Release -> its packages. Its programs are in /opt/RELEASE/bin. */
const RELEASES = {
    "postgresql-14": ["postgresql=14.23"],
    "postgresql-16": ["postgresql=16.14"],
    "mysql-8.0": ["mysql-server=8.0.33", "mysql-client=8.0.33"],
};
export type OlderRelease = keyof typeof RELEASES;

export const olderServers: ImageRecipe = {
    name: "older-servers",
    tags: [
        {
            reference: OLDER_SERVERS_IMAGE,
            config: { User: "999:999", Env: ["PATH=/usr/bin:/bin", "LANG=C.UTF-8"] },
        },
    ],
    root: databaseRoot({
        user: "database",
        home: "/tmp",
        packages: ["tzdata"],
        after: Object.entries(RELEASES).flatMap(([release, packages]) => [
            // The programs contain the path at which they will be.
            `${installCommand(`"$1"/opt/${release}`, packages).join(" ")} --relocate-prefix /opt/${release}`,
            `rm -rf "$1"/opt/${release}/{include,man,share/doc,lib/*.a}`,
        ]),
    }),
    usually: 120,
    isOnRequest: true,
    needsMicromamba: true,
};
