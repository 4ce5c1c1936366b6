// The image of PostgreSQL 18 from Debian. It also has PostgreSQL 17, where micromamba can install that. Only 17 has the extension vector,
// so that a test can see an upgrade refused. Patroni is for the benchmarks, and for the clusters of earlier releases.

import { hasMicromamba, installCommand } from "../conda.js";
import { DATABASE_USER_ID, databaseRoot } from "./debian.js";
import { withRebuild, type ImageRecipe } from "./recipe.js";
import { asEnv, vendorFacts, withBash, withoutLacking } from "./vendor.js";

const VENDOR = vendorFacts("postgresql");
/** That of Spilo, the default image of the earlier releases. */
const PATRONI = "4.1.0";
const PYTHON = '"$1"/usr/lib/python3/dist-packages';
const OLDER = "/usr/lib/postgresql/17";
const WITH_OLDER = [
    `${installCommand(`"$1"${OLDER}`, ["postgresql=17.10", "pgvector=0.8.0"]).join(" ")} --relocate-prefix ${OLDER}`,
    `rm -rf "$1"${OLDER}/{include,man,share/{doc,man,terminfo},lib/*.a,lib/lib*san.*,bin/openssl}`,
];

export const postgresql: ImageRecipe = {
    name: "postgresql",
    tags: ["18", "17"].flatMap((major) =>
        withRebuild(`localhost/postgresql:${major}`, {
            User: `${DATABASE_USER_ID}:${DATABASE_USER_ID}`,
            Env: asEnv(VENDOR.environment),
            Cmd: ["postgres"],
        }),
    ),
    root: databaseRoot({
        user: "postgres",
        home: "/var/lib/postgresql",
        // curl is for `make bench`, which runs Patroni without Quorum. Quorum's own scripts bring their own curl.
        packages: ["postgresql-18", "postgresql-client-18", "patroni", "curl", "locales"],
        before: [
            // Otherwise Debian would create a database cluster inside the image.
            'mkdir -p "$1"/etc/postgresql-common && echo create_main_cluster=false > "$1"/etc/postgresql-common/createcluster.conf',
        ],
        after: [
            ...withoutLacking(VENDOR),
            ...withBash(VENDOR),
            ...(hasMicromamba() ? WITH_OLDER : []),
            'chroot "$1" localedef --inputfile=en_US --charmap=UTF-8 en_US.UTF-8',
            // Debian's package brings the dependencies and the commands.
            `pip3 install --quiet --no-deps --no-compile --target "$1"/tmp/pip patroni==${PATRONI}`,
            `rm -r ${PYTHON}/patroni`,
            `mv "$1"/tmp/pip/patroni ${PYTHON}`,
            'chroot "$1" /usr/bin/python3 -m compileall -q /usr/lib/python3/dist-packages/patroni',
            'install -d -o 999 -g 999 "$1"/var/lib/postgresql "$1"/run/postgresql',
        ],
    }),
    usually: 90,
};
